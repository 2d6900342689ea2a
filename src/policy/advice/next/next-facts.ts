/* The input of the decision about the next command, and what its steps say. */
import type { Candidate } from '../../commands/candidate.js';
import { hasOption, isCall, type Command, type CommandCall } from '../../commands/command-call.js';
import type { Remedy } from '../../commands/remedy.js';
import type { PlanCommands } from '../plan/plan-steps.js';
import { offeredBan } from '../steps/rebuild-offer.js';
import { does, type Choice, type Step } from '../steps/step.js';
import type { GuessedTargets } from './missing-nodes.js';

export interface NextFacts {
  /** As `stepsWithPlan` returns them. */
  readonly steps: readonly Step[];
  readonly commands: PlanCommands;
  /** What has just run: a diagnosis, one that was asked for a plan, or the verification of a plan. */
  readonly after: 'diagnose' | 'plan' | 'apply';
  /** The commands that apply the plan that was just written, or write one that keeps other records. */
  readonly planned: readonly Candidate[];
  /** The plan that was just written saves records that a start would lose. */
  readonly preventsLoss?: boolean;
  /** What the last plan could not resolve. If there are any, planning again without one would change nothing. */
  readonly decisions: readonly Remedy[];
  readonly running: readonly string[];
  /** The same diagnosis with `--sudo`, if that would show which nodes run. */
  readonly sudoCheck?: CommandCall | undefined;
  /** More privileges would show whether the nodes run. */
  readonly hasHiddenNodes?: boolean;
  /** The Raft state is intact, and proves the metadata of every segment. */
  readonly hasProvenMetadata?: boolean;
  readonly without: readonly string[];
  /** The nodes that are known only from inventory files. */
  readonly inventoried: readonly string[];
  readonly targetsOf: (nodes: readonly string[]) => GuessedTargets;
  /** Turns a command for a node's host into one that the operator can run here. */
  readonly onHost: (node: string, command: Command) => Command;
}

export function runnable(
  { host, commands }: Pick<Step, 'host' | 'commands'>,
  { onHost }: Pick<NextFacts, 'onHost'>,
) {
  return commands.map((command) => (host === null ? command : onHost(host, command)));
}

export function usedRaftState(step: Step): boolean {
  return does('refresh_metadata', 'fetch_metadata')(step) && step.raftState === 'used';
}

export function isFetch(command: Command): command is CommandCall {
  return isCall(command, 'metadata') && hasOption(command, '--url');
}

export const candidateOf = ({ commands, loss, when }: Choice): Candidate => ({
  commands,
  dataLoss: loss !== undefined,
  reason: `${when}.`,
});

export const choicesOf = (steps: readonly Step[]): Choice[] =>
  steps.flatMap((step) => step.choices ?? []);

export const offersOf = (steps: readonly Step[]): Choice[] =>
  choicesOf(steps).filter(({ rebuildsRaft }) => rebuildsRaft);

export function isForbidden(steps: readonly Step[]): boolean {
  return offeredBan(steps) !== null || steps.some(does('keep_stopped'));
}

/** Whether a rebuild or salvage is required before any node can start. A salvage is never optional. */
export function needsOffer(steps: readonly Step[]): boolean {
  const offers = offersOf(steps);
  return offers.length > 0 && (isForbidden(steps) || offers.every(({ loss }) => loss));
}

export function isUnreachable(steps: readonly Step[]): boolean {
  return steps.some(does('reach_hosts'));
}
