/* What a diagnosis tells the operator to do. The steps and the next commands are decided in policy/. */
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { offer } from '../../policy/commands/candidate.js';
import { WITH_SUDO } from '../../policy/advice/next/after-diagnosis.js';
import { keepsServing } from '../../policy/advice/next/after-rejoin.js';
import { does, takesInventory, type Choice, type Step } from '../../policy/advice/steps/step.js';
import type { Advice, Note, Runbook, ShownStep } from '../../report-viewer/data/diagnosis-model.js';
import { nextNotes, noteOf } from '../next.js';
import { note, warning } from '../notes.js';
import { sentenceList } from '../words.js';
import { CHECK_AFTER_START } from './rejoin-text.js';
import { healthyStartSentences, startBan } from './start-text.js';
import { shownStep, stepNote, stepsTitle } from './step-text.js';
import { nextWithTemplates, stepsWithTemplates } from './template-text.js';

/** @param showsSteps lists every recovery step instead of the next commands. */
export function adviceOf(diagnosis: Diagnosis, showsSteps: boolean): Advice {
  if (keepsServing(diagnosis)) return rejoinAdvice(diagnosis, showsSteps);

  const { steps, next, operatorSteps = [] } = diagnosis;
  const start = healthyStartSentences(diagnosis).join(' ');
  const notes = [...sudoNotes(diagnosis, showsSteps), ...(start === '' ? [] : [note(start)])];
  if (showsSteps || !next || steps.some(does('wait')))
    return { notes, runbook: runbookOf(stepsWithTemplates(diagnosis)), next: [] };

  // The steps beside the next commands are findings, unless they say how to start the nodes.
  const areSteps =
    next.length === 0 ||
    operatorSteps.some((step) => step.kind === 'start' || takesInventory(step));
  const findings = areSteps ? [] : operatorSteps.flatMap((step) => asFinding(step, operatorSteps));
  return {
    notes: [...notes, ...findings, ...stagedStartHints(diagnosis)],
    runbook: areSteps ? runbookOf(operatorSteps) : null,
    next: nextNotes(nextWithTemplates(diagnosis), operatorSteps.some(does('rejoin'))),
  };
}

/** The steps that `adviceOf` lists with `showsSteps`. */
export function listedSteps(diagnosis: Diagnosis): readonly Step[] {
  const { steps, operatorSteps = steps } = diagnosis;
  if (!keepsServing(diagnosis)) return steps;
  return startNote(diagnosis) ? [] : operatorSteps;
}

/** The next command with its undo, or the steps if the operator has more to do than to run it. */
function rejoinAdvice(diagnosis: Diagnosis, showsSteps: boolean): Advice {
  const { steps, operatorSteps = steps, next = [] } = diagnosis;
  const start = startNote(diagnosis);
  if (start) return { notes: [start], runbook: null, next: [] };
  if (showsSteps || next.length === 0)
    return { notes: [], runbook: runbookOf(operatorSteps), next: [] };

  const isCommand = does('set_aside', 'settle', 'reindex', 'observe_nodes', 'diagnose');
  const corrections = operatorSteps.filter((step) => !isCommand(step)).map(stepNote);
  const undos = operatorSteps.flatMap((step) => shownStep(step).choices);
  return { notes: corrections, runbook: null, next: [...nextNotes(next), ...undos] };
}

/** For stopped nodes that need only a start; otherwise `null`. */
function startNote({ steps, operatorSteps = steps, finalCheck, rejoin }: Diagnosis): Note | null {
  if (!finalCheck || !rejoin || !operatorSteps.every(does('start', 'check'))) return null;
  return noteOf(offer(`Start ${sentenceList(rejoin.stopped)}. ${CHECK_AFTER_START}:`, finalCheck));
}

/** Empty if that command is among the steps or the next ones. */
function sudoNotes({ sudoCheck, steps, next = [] }: Diagnosis, showsSteps: boolean): Note[] {
  if (!sudoCheck || (showsSteps ? steps : next).length > 0) return [];
  return [noteOf(offer(WITH_SUDO, sudoCheck))];
}

/** A rebuild makes the staged start unnecessary, so the advice leaves its steps out. */
function stagedStartHints({ start, steps, operatorSteps = [] }: Diagnosis): Note[] {
  const hasStart = (list: readonly Step[]): boolean => list.some(({ kind }) => kind === 'start');
  return start?.order.kind === 'staged' && hasStart(steps) && !hasStart(operatorSteps)
    ? [note('To start the nodes in stages without a rebuild, diagnose with --steps.')]
    : [];
}

function asFinding(step: Step, steps: readonly Step[]): Note[] {
  if (step.action === 'keep_stopped') return [warning(startBan(step))];
  const { choices, ...instruction } = withoutReview({ ...step, after: [] }, steps, false);
  return [instruction, ...choices];
}

/** The offer of a rebuild replaces the steps, so it is kept apart from them. */
function runbookOf(steps: readonly Step[]): Runbook | null {
  if (steps.length === 0) return null;

  const isOffer = ({ rebuildsRaft }: Choice): boolean => rebuildsRaft === true;
  const shown = steps.map(({ choices = [], ...step }) => {
    const own = choices.filter((choice) => !isOffer(choice));
    return withoutReview({ ...step, choices: own }, steps, steps.length > 1);
  });
  const offers = steps.flatMap(
    ({ choices = [], ...step }) =>
      shownStep({ ...step, host: null, choices: choices.filter(isOffer) }).choices,
  );
  return { title: stepsTitle(steps), steps: shown, offers };
}

/** `apply --apply` shows the review itself, so the command that only reviews is left out. */
function withoutReview(step: Step, steps: readonly Step[], isNumbered: boolean): ShownStep {
  const shown =
    step.action === 'apply_plan' ? { ...step, commands: step.commands.slice(-1) } : step;
  return shownStep(shown, steps, isNumbered);
}
