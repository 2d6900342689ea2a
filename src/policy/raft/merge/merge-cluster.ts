/*
 * Merges every Raft group of a cluster, and describes the result without any of its entries.
 * `histories.ts` has the first step, and `merge-group.ts` the merge itself.
 *
 * 1. Members share a history if they have an entry or a snapshot position in common, and nowhere differ at the same
 *    index and term or at entry 1. Histories without commands are dropped. The operator chooses among the rest.
 * 2. The merge starts at the highest term and index, and walks back to the newest valid snapshot or to entry 1.
 * 3. A gap, a lost or replaced applied entry, or a deleted group stops the rebuild. A shorter log is never written,
 *    because the nodes would delete the segments that it omits.
 * 4. One member must show that the log is complete, by its `meta.dets` or an undamaged end of its log. It needs both
 *    if another member is lost. Otherwise the operator must accept the log.
 */
import { sentenceList } from '../../../basics/counting.js';
import { itemAt } from '../../../basics/lists.js';
import { InvalidInputError } from '../../../errors.js';
import { hasCompleteLog } from '../../common/log-end.js';
import type { PlannedGroup } from '../../advice/plan/plan.js';
import { DATA_LOSS } from '../../../basics/next-command.js';
import {
  SALVAGE,
  nameOf,
  chooseRaftHistory,
  countCommands,
  hasCommands,
  historiesOf,
  isNamedBy,
  nodesOf,
  refuseRebuild,
  relationOf,
  type History,
  type Survivor,
  type SurvivingMember,
} from './histories.js';
import { mergeGroup, type MergedGroup } from './merge-group.js';
import { usualVoters } from './configs.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';

export interface MergeRequest {
  readonly members: readonly SurvivingMember[];
  /** The nodes whose volumes were read, and those that the operator has declared lost. */
  readonly nodes: readonly string[];
  readonly without: readonly string[];
  /** The nodes that have started, but have no member. Only a node that waits for its admission is in that state. */
  readonly waiting?: readonly string[];
  /** The values of `--raft-history`. */
  readonly choices: readonly string[];
}

export interface RebuiltGroup extends MergedGroup {
  readonly summary: PlannedGroup;
}

/** The histories of a group, and the one to keep. */
export interface ChosenGroup {
  readonly group: string;
  readonly histories: readonly History[];
  readonly chosen: History;
}

/** @throws RefusedError `ERAFT`; InvalidInputError for a choice that names no member. */
export function mergeCluster(request: MergeRequest): RebuiltGroup[] {
  const candidates = chooseHistories(request);
  if (candidates.length === 0)
    throw refuseRebuild(
      `no node has a Raft member. Check the mounts, or restore the Raft directories from a backup. ${BACKUP_LACKS}`,
      { remedies: [SALVAGE] },
    );
  const voters = usualVoters(request.members);
  const names = candidates.map(({ group }) => group);
  const groups = candidates.map((group) => {
    const merged = mergeGroup(group.chosen, group.histories, voters, names);
    if (!hasKnownEnd(merged, request.choices)) throw unknownEnd(merged);
    return withSummary(merged, group);
  });
  requireAllVolumes(groups, request);
  return groups;
}

/** @throws RefusedError `ERAFT` if the operator must choose; InvalidInputError for a choice that names no member. */
export function chooseHistories({ choices, ...request }: MergeRequest): ChosenGroup[] {
  const members = namedMembers(request.members);
  const typo = choices.find((choice) => !members.some((one) => isNamedBy(choice, one)));
  if (typo !== undefined)
    throw new InvalidInputError(
      `--raft-history ${typo}: expected NODE or NODE/UID of a Raft member`,
    );
  const groups = [...Map.groupBy(members, ({ group }) => group)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([group, own]) => ({ group, histories: historiesOf(own) }))
    .map((group) => ({ ...group, chosen: chooseRaftHistory(group.histories, choices) }));
  const undecided = groups.flatMap(({ chosen, histories }) =>
    chosen ? [] : [histories.filter(hasCommands)],
  );
  if (undecided.length > 0)
    throw refuseRebuild(undecided.map(question).join('. Also, '), { undecided });
  return groups.flatMap(({ chosen, ...group }) => (chosen ? { ...group, chosen } : []));
}

function question(histories: readonly History[]): string {
  const { group } = itemAt(itemAt(histories, 0), 0);
  const options = histories.map((history) => `--raft-history ${nameOf(history)}`).join(' or ');
  return `group ${group} has ${histories.length} unrelated histories. ${DATA_LOSS}keep only one, with ${options}`;
}

/** @throws RefusedError `ERAFT` */
export function requireAllVolumes(
  groups: readonly Pick<MergedGroup, 'voters'>[],
  { nodes, without }: MergeRequest,
): void {
  const absent = [...new Set(groups.flatMap(({ voters }) => voters))].filter(
    (node) => !nodes.includes(node) && !without.includes(node),
  );
  if (absent.length > 0)
    throw refuseRebuild(
      `the volume of ${sentenceList(absent)} was not given, and may have newer entries. Add the volume, even if it is empty. ${DATA_LOSS}only if its disk is permanently lost, add --without NODE`,
      { absent },
    );
}

export function withSummary(merged: MergedGroup, { histories, chosen }: ChosenGroup): RebuiltGroup {
  const dropped = histories
    .filter((history) => history !== chosen && hasCommands(history))
    .map((history) => ({ nodes: nodesOf(history), commands: countCommands(history) }));
  return { ...merged, summary: { ...summaryOf(merged), dropped } };
}

/** A member of an unknown group can be left out only if a named member has the same history. */
function namedMembers(members: readonly SurvivingMember[]): Survivor[] {
  const named = members.filter((one): one is Survivor => one.group !== undefined);
  const orphan = members.find(
    (one) =>
      one.group === undefined &&
      hasCommands([one]) &&
      named.every((other) => relationOf(one, other) !== 'shared'),
  );
  if (orphan)
    throw refuseRebuild(
      `${orphan.node}/${orphan.uid} has entries, but neither its config file nor names.dets gives its group. Restore either file from a backup. ${DATA_LOSS}otherwise move its directory out of ra/, and diagnose again`,
    );
  return named;
}

/** Whether a member's log is complete, or the operator has accepted it with `--raft-history`. */
export function hasKnownEnd(
  { members, voters }: Pick<MergedGroup, 'members' | 'voters'>,
  choices: readonly string[],
): boolean {
  const signs = members.map(({ node, term, log }) => ({
    node,
    hasTerm: term > 0,
    hasIntactEnd: !log.isTorn && !log.endsInDamage,
  }));
  const isAccepted = (member: Survivor): boolean => choices.some((one) => isNamedBy(one, member));
  return hasCompleteLog(signs, voters) || members.some(isAccepted);
}

function unknownEnd({ group, members }: MergedGroup): Error {
  const nodes = nodesOf(members);
  const node = itemAt(nodes, 0);
  const accepting = {
    options: [{ flag: '--raft-history', value: node }],
    dataLoss: true,
    reason: `Accept the log of ${node} as it is, although its newest entries may be lost.`,
  };
  return refuseRebuild(
    `group ${group} may have lost its newest entries: the end of the log or meta.dets is damaged on ${sentenceList(nodes)}, and no other member survives. ` +
      'Find another Raft directory',
    { remedies: [SALVAGE, accepting] },
    `accept the log as it is with --raft-history ${node}`,
  );
}

function summaryOf(merged: MergedGroup): Omit<PlannedGroup, 'dropped'> {
  const { group, members, snapshot, pieces, lastIndex, committed, voters, survivors } = merged;
  const sources = [
    ...pieces.map(({ member }) => member),
    ...members.filter((one) => snapshot && one.snapshot === snapshot),
  ];
  const uncommitted = lastIndex - committed;
  return { group, entries: lastIndex, uncommitted, sources: nodesOf(sources), voters, survivors };
}
