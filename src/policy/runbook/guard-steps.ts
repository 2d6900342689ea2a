import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Step } from './step.js';
import { TRUST_FLAG, dependsOnUnknownRules, type StalenessReason } from '../metadata/staleness.js';

type Command = readonly string[];

export const TRUST_CONDITION = 'Only if refreshed metadata gives the same result';

/** Turns the commands that change a segment with doubtful metadata into a choice for the operator. */
export function guardStep(step: Step, staleness: ReadonlyMap<string, StalenessReason>): Step {
  const staleSegments = step.segments.filter((segment) => staleness.has(segment));
  if (staleSegments.length === 0) return step;
  const targetsOf = (command: Command): readonly string[] => {
    if (command[0] !== 'malachi' || (command[1] !== 'repair' && command[1] !== 'settle')) return [];
    const named = command.filter((_, at) => command[at - 1] === '--segment');
    return named.length > 0 ? named : step.segments;
  };
  const staleTargetsOf = (command: Command) =>
    targetsOf(command).filter((name) => staleness.has(name));
  const trusting = (command: Command): Command => [
    ...command,
    ...staleTargetsOf(command).flatMap((name) => [TRUST_FLAG, name]),
  ];

  const commands: Command[] = [];
  const guarded: Command[] = [];
  for (const command of step.commands) {
    if (!command.includes('--apply') || staleTargetsOf(command).length === 0) {
      commands.push(trusting(command));
      continue;
    }
    const others = targetsOf(command).filter((name) => !staleness.has(name));
    if (others.length > 0) commands.push(restrictTo(others, command));
    guarded.push(trusting(restrictTo(staleTargetsOf(command), command)));
  }
  const choices = (step.choices ?? []).map((choice) => ({
    ...choice,
    commands: choice.commands.map(trusting),
  }));
  if (guarded.length > 0)
    choices.push({ when: TRUST_CONDITION, host: step.host, commands: guarded });
  return { ...step, commands, ...(choices.length > 0 && { choices }) };
}

/** Marks a request for metadata that no Raft directory can satisfy. */
export function markUnknownRules(step: Step, snapshot: Snapshot | null): Step {
  return step.kind === 'retake' && dependsOnUnknownRules(step.segments, snapshot)
    ? { ...step, unknownRules: true }
    : step;
}

function restrictTo(segments: readonly string[], command: Command): Command {
  return [
    ...command.filter((word, at) => word !== '--segment' && command[at - 1] !== '--segment'),
    ...segments.flatMap((name) => ['--segment', name]),
  ];
}
