import type { Snapshot } from '../../../control-plane/snapshot.js';
import {
  hasOption,
  isCall,
  optionsOf,
  valuesOf,
  withOptions,
  withoutOptions,
  type Command,
  type CommandCall,
} from '../../commands/command-call.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import type { StepInputs } from './step-inputs.js';
import type { Step } from './step.js';
import {
  TRUST_FLAG,
  dependsOnUnknownRules,
  isMajorityReason,
  type StalenessReason,
} from '../../metadata/staleness.js';

export const TRUST_CONDITION = 'Only if you have confirmed that the metadata is correct';

/**
 * Returns the segments for which the commands of a step need `--trust-metadata`, with the reasons.
 *
 * If a majority exceeds a seal, resuming a command needs the option only if the interrupted copy is in that majority.
 * Example: n2 and n3 exceed the seal. Resuming a repair on n1 removes no record. Resuming a repair on n2 needs the
 * option even if the diagnosis has it, because the repair runs outside any plan.
 */
export function doubtsFor(
  step: Step,
  diagnoses: readonly SegmentDiagnosis[],
  { staleness, majorities }: Pick<StepInputs, 'staleness' | 'majorities'>,
): ReadonlyMap<string, StalenessReason> {
  if (step.action !== 'resume') return staleness;

  const doubts = new Map([...staleness].filter(([, reason]) => !isMajorityReason(reason)));
  for (const { segment, copies } of diagnoses) {
    const majority = majorities.get(segment);
    const interrupted = copies.filter(({ unfinished }) => unfinished !== null);
    if (majority && interrupted.some(({ node }) => majority.nodes.includes(node)))
      doubts.set(segment, majority.reason);
  }
  return doubts;
}

/** Turns the commands that change a segment with doubtful metadata into a choice for the operator. */
export function guardStep(step: Step, staleness: ReadonlyMap<string, StalenessReason>): Step {
  const staleSegments = step.segments.filter((segment) => staleness.has(segment));
  if (staleSegments.length === 0) return step;
  const isStale = (segment: string): boolean => staleness.has(segment);
  // A repair fills an empty log directory only once all the seals that wait for it are confirmed.
  const awaitingMount = [...staleness].flatMap(([segment, reason]) =>
    reason === 'unmounted_majority' ? segment : [],
  );
  const trusting = (command: Command): Command => {
    if (!isCall(command, 'repair', 'settle')) return command;

    const trusted = targetsOf(command, step).filter(isStale);
    const isRefill =
      command.name === 'repair' && trusted.some((one) => awaitingMount.includes(one));
    return withOptions(
      command,
      optionsOf(TRUST_FLAG, isRefill ? [...new Set([...trusted, ...awaitingMount])] : trusted),
    );
  };

  const commands: Command[] = [];
  const guarded: Command[] = [];
  for (const command of step.commands) {
    if (!isChange(command) || !targetsOf(command, step).some(isStale)) {
      commands.push(trusting(command));
      continue;
    }
    const targets = targetsOf(command, step);
    const others = targets.filter((name) => !isStale(name));
    if (others.length > 0) commands.push(restrictTo(others, command));
    guarded.push(trusting(restrictTo(targets.filter(isStale), command)));
  }
  const choices = (step.choices ?? []).map((choice) => ({
    ...choice,
    commands: choice.commands.map(trusting),
  }));
  // The records that a majority has beyond a seal are lost even if the metadata is correct.
  const isExceeded = staleSegments.some((segment) => isMajorityReason(staleness.get(segment)));
  const loss = isExceeded ? 'certain' : 'possible';
  if (guarded.length > 0)
    choices.push({ when: TRUST_CONDITION, loss, host: step.host, commands: guarded });
  return { ...step, commands, ...(choices.length > 0 && { choices }) };
}

/** Marks a request for metadata that no Raft directory can satisfy. */
export function markUnknownRules(step: Step, snapshot: Snapshot | null): Step {
  return step.action === 'refresh_metadata' && dependsOnUnknownRules(step.segments, snapshot)
    ? { ...step, unknownRules: true }
    : step;
}

/** Whether a command repairs or settles copies, as opposed to previewing that. */
export function isChange(command: Command): command is CommandCall {
  return isCall(command, 'repair', 'settle') && hasOption(command, '--apply');
}

/** The segments that a call of the step affects. */
export function targetsOf(call: CommandCall, step: Step): readonly string[] {
  const named = valuesOf(call, '--segment');
  return named.length > 0 ? named : step.segments;
}

function restrictTo(segments: readonly string[], call: CommandCall): CommandCall {
  return withOptions(withoutOptions(call, ['--segment']), optionsOf('--segment', segments));
}
