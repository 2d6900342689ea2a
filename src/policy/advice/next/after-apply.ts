/* Decides the next command after a plan was written, refused or checked, or its `apply` stopped. */
import { count, offsetRangesText, sentenceList } from '../../../basics/counting.js';
import type { NextCommand } from '../../../basics/next-command.js';
import { IGNORED_FORMAT_RISK, type Candidate } from '../../commands/candidate.js';
import { withoutOptions, type CommandCall } from '../../commands/command-call.js';
import { countOffsets } from '../../../basics/offset-ranges.js';
import { losesData } from '../plan/copy-files.js';
import type { ClusterPlan, KeepingChoice, PlanChoices } from '../plan/plan.js';
import { WAIT_FOR_LOCK, rank } from './candidates.js';

/** @param call applies the plan. */
export function applying(plan: ClusterPlan, call: CommandCall): Candidate {
  const reason = `${applyReason(plan)} To review it first, omit --apply.`;
  if (plan.options.ignoreFormat)
    return { commands: [call], dataLoss: true, reason: `${IGNORED_FORMAT_RISK} ${reason}` };
  return { commands: [call], dataLoss: losesData(plan), reason };
}

function applyReason(plan: ClusterPlan): string {
  const losses = losesData(plan) ? ', with the losses that its dry run lists' : '';
  // The command confirms the volumes, and a program that follows it sees no other warning.
  const verb = plan.nodes.some(({ volumeDoubt }) => volumeDoubt === 'swapped')
    ? 'The log directories look swapped. Only if the mounts and the node names are correct, apply'
    : 'Apply';
  return `${verb} the plan before any node starts${losses}.`;
}

/** @param call writes the plan that keeps records which the current plan drops. */
export function keeping(choice: KeepingChoice, call: CommandCall): Candidate {
  return { commands: [call], dataLoss: true, reason: keepingReason(choice) };
}

export function keepingReason({
  segment,
  nodes,
  offsets,
  needsPlaceholders,
}: KeepingChoice): string {
  const records = `${count(countOffsets(offsets), 'record')} of ${segment} on ${sentenceList(nodes)} (${offsetRangesText(offsets)})`;
  const cost = needsPlaceholders ? ', with placeholders for the missing records' : '';
  return `To keep ${records}${cost}, write this plan.`;
}

export interface RunFacts {
  readonly plan: ClusterPlan;
  /** The codes of the errors. */
  readonly codes: readonly string[];
  /** Some host may have been changed in this run. */
  readonly isBegun: boolean;
  readonly hasPendingChanges: boolean;
  /** The command of this run, with `--apply`. */
  readonly apply: CommandCall;
  /** Writes the plan again. */
  readonly replan: CommandCall;
  /** Diagnoses the repaired cluster; `null` if an interrupted run must first be completed. */
  readonly check: CommandCall | null;
}

/** For a run that ended without a diagnosis. */
export function adviseAfterRun(facts: RunFacts): NextCommand[] {
  return rank([candidateAfter(facts)], null);
}

function candidateAfter(facts: RunFacts): Candidate {
  const { plan, codes, isBegun, hasPendingChanges, apply, replan, check } = facts;
  const candidate = applying(plan, apply);
  const replanning = { commands: [replan], dataLoss: hasLossyChoices(choicesOfPlan(plan)) };
  if (codes.includes('ELOCKED'))
    return {
      commands: [withoutOptions(apply, ['--apply', '--yes'])],
      dataLoss: false,
      reason: `${WAIT_FOR_LOCK} Then check the plan again.`,
    };
  if (codes.includes('EOUTDATED') && !isBegun)
    return { ...replanning, reason: 'The cluster no longer matches the plan. Create a new plan.' };
  if (codes.includes('ESOURCE'))
    return {
      ...replanning,
      // No plan is written beside one that has begun to change the Raft state.
      commands: [...(plan.raftGroups ? [undoing(apply)] : []), replan],
      reason:
        'A replica that the plan copies from is unreadable. Before you start a stopped node, ' +
        `${plan.raftGroups ? 'undo the plan and ' : ''}create a new plan from the other replicas.`,
    };
  if (codes.length === 0 && hasPendingChanges) return { ...candidate, reason: applyReason(plan) };
  if (codes.length === 0)
    return {
      commands: [check ?? apply],
      dataLoss: false,
      reason: check
        ? 'Nothing is left to apply. Check whether the nodes may start.'
        : 'Every change was made, but the run may have been interrupted. Complete it before any node starts.',
    };
  const reason = codes.every((code) => code === 'EWANTSYES')
    ? 'Check that the right volumes are mounted, and then apply the plan.'
    : 'Before you start a stopped node, fix the errors. Then apply the plan again, which resumes any interrupted change.';
  return { ...candidate, reason };
}

function undoing(apply: CommandCall): CommandCall {
  return {
    ...withoutOptions(apply, ['--confirm-volume', '--copies', '--metadata']),
    name: 'restore',
  };
}

/** The choices that would write the same plan again, as far as it records them. */
export function choicesOfPlan({ options, raftGroups, renamedNodes }: ClusterPlan): PlanChoices {
  return {
    ...options,
    healBits: true,
    splice: true,
    rebuildRaft: raftGroups !== undefined,
    salvageRaft: raftGroups?.some(({ salvage }) => salvage) === true,
    renameNodes: renamedNodes ?? [],
  };
}

function hasLossyChoices(choices: PlanChoices): boolean {
  const { prefer, fillLost, discardUnproven = [], trustMetadata, salvageRaft } = choices;
  const lists = [prefer, fillLost, discardUnproven, trustMetadata];
  return lists.some(({ length }) => length > 0) || salvageRaft === true;
}
