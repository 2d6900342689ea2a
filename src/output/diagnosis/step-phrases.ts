import type { Reason } from '../../basics/next-command.js';
import type { Step, StepAction } from '../../policy/advice/steps/step.js';

/** Phrases for a step's text. `at` names the nodes unless the step runs on a specific host. */
export type StepPhrases = Readonly<Record<'nodes' | 'segments' | 'at', string>>;

export type StepTexts = {
  readonly [A in StepAction]: (step: Step<A>, words: StepPhrases) => string | Reason;
};

/** The text of a step that discards records. */
export function lossy(reason: string): Reason {
  return { reason, dataLoss: true };
}
