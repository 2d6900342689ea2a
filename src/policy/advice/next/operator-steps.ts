/* Decides what remains for the operator beside the next commands. */
import { does, type Choice, type Step } from '../steps/step.js';
import {
  isFetch,
  isForbidden,
  isUnreachable,
  offersOf,
  usedRaftState,
  type NextFacts,
} from './next-facts.js';
import { correctionOf } from './corrections.js';

interface Coverage extends NextFacts {
  /** A next command fetches the metadata and diagnoses again. */
  readonly isFetched: boolean;
  /** The operator has applied a plan without a rebuild, and has thereby chosen the staged start. */
  readonly isStaged: boolean;
  /** A next command plans a rebuild or a salvage. */
  readonly isRebuilt: boolean;
}

/** Keeps the findings and the operator's own work, without the commands that are now next commands. */
export function uncoveredSteps(facts: NextFacts, isFetched: boolean): readonly Step[] {
  const { steps, after, inventoried } = facts;
  if (inventoried.length > 0) return steps;

  const isStaged = after === 'apply' && steps.some(({ kind }) => kind === 'start');
  const isRebuilt = offersOf(steps).length > 0 && !isStaged;
  const coverage = { ...facts, isFetched, isStaged, isRebuilt };

  const remaining = steps.filter((step) => !isCovered(step, coverage));
  return remaining.map((step) => withoutNextCommands(step, coverage));
}

/** Whether the next commands make the whole step unnecessary. */
function isCovered(step: Step, coverage: Coverage): boolean {
  if (does('create_plan', 'apply_plan')(step)) return true;
  if (isNeedlessFetch(step, coverage)) return true;
  if (coverage.isRebuilt && isReplacedByRebuild(step, coverage)) return true;

  if (step.kind === 'check') return !coverage.isStaged;
  if (step.kind === 'diagnose') return !isDiagnosisNeeded(step, coverage);
  return false;
}

/** The plan after a stop reads the Raft state, which is newer than a snapshot from before the stop. */
function isNeedlessFetch(step: Step, { hasProvenMetadata }: Coverage): boolean {
  const precedesStop = does('refresh_metadata')(step) && step.cause === 'running';
  return precedesStop && usedRaftState(step) && hasProvenMetadata === true;
}

/** A rebuild backs up and replaces the Raft state, and its own diagnosis says how to start the nodes. */
function isReplacedByRebuild({ kind, action }: Step, { steps }: Coverage): boolean {
  if (action === 'back_up_raft' || action === 'move_raft_aside') return true;
  if (['start', 'seal', 'check', 'diagnose'].includes(kind)) return true;

  // While no node may start, none can supply newer metadata.
  return isForbidden(steps) && ['metadata', 'retake'].includes(kind);
}

/** Whether the closing diagnosis says something that no next command does. */
function isDiagnosisNeeded({ choices }: Step, { steps, after, running }: Coverage): boolean {
  // It is the retry for a failed host, and `next` never repeats the command that has just run.
  if (isUnreachable(steps)) return after === 'plan' && running.length === 0;

  // Its choices say how to start nodes for their metadata.
  return choices !== undefined;
}

/** Keeps the step's text, but drops the commands and choices that the next commands have. */
function withoutNextCommands(step: Step, { steps, isFetched }: Coverage): Step {
  const fetchesAsNext = ({ commands }: Step | Choice): boolean =>
    isFetched && commands.some(isFetch);

  const isNext =
    fetchesAsNext(step) ||
    correctionOf(step) !== undefined ||
    (isFetched && step.kind === 'diagnose');
  const commands = isNext ? [] : step.commands;

  const keepsChoices =
    does('keep_stopped', 'rename_saved_copy')(step) ||
    (step.kind === 'diagnose' && !isUnreachable(steps));
  const keptChoices = keepsChoices ? (step.choices ?? []) : [];
  const choices = keptChoices.map((one) => (fetchesAsNext(one) ? { ...one, commands: [] } : one));

  return { ...step, commands, choices, ...(fetchesAsNext(step) && { isFetchNext: true }) };
}
