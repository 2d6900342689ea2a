import type { Step, StepAction } from '../../policy/runbook/step.js';

/** Phrases for a step's text. `at` names the nodes unless the step runs on a specific host. */
export type StepPhrases = Readonly<Record<'nodes' | 'segments' | 'at', string>>;

export type StepTexts = {
  readonly [A in StepAction]: (step: Step<A>, words: StepPhrases) => string;
};
