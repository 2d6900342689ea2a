/* Merges the surviving entries of one history into a complete log, or refuses. */
import { itemAt } from '../../../basics/lists.js';
import { lastOf, type Membership, type Run } from '../../../control-plane/raft/surviving-log.js';
import {
  floorOf,
  hasCommands,
  refuseRebuild,
  relationOf,
  salvageIfPossible,
  type History,
  type Survivor,
  type SurvivingSnapshot,
} from './histories.js';
import { agreedConfig, derivedConfig, type ConfigModel } from './configs.js';
import { majorityOf } from '../../../basics/majority.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';

/** The entries from `first` to `last` of a member's run. */
export interface Piece {
  readonly member: Survivor;
  readonly run: Run;
  readonly first: number;
  readonly last: number;
}

export interface MergedGroup extends Membership {
  readonly group: string;
  readonly members: History;
  readonly snapshot: SurvivingSnapshot | null;
  /** In order, from the entry after the snapshot. */
  readonly pieces: readonly Piece[];
  readonly lastIndex: number;
  readonly applied: number;
  /** The entries after this one were not known to be committed. */
  readonly committed: number;
  /** Above every recorded term, so that forgotten votes cannot matter. */
  readonly term: number;
  /** The voters whose logs survive to their end. */
  readonly survivors: readonly string[];
  readonly model: ConfigModel;
  /** Only for a salvaged group, whose pieces may have gaps. */
  readonly rewrite?: LogRewrite;
  /** Only for renamed nodes: the atoms to replace in every entry. */
  readonly newNames?: ReadonlyMap<string, string>;
}

/** How to turn surviving entries into a new log. It is numbered from 1, and each election starts a term. */
export interface LogRewrite {
  readonly firstTerm: number;
  /** In order. Each precedes the first survivor whose index is at least `index`. */
  readonly insertions: readonly {
    readonly index: number;
    readonly bytes: Buffer;
    readonly isElection: boolean;
  }[];
  readonly omitted: ReadonlySet<number>;
}

const RESTORE = `Restore the Raft directories from a backup, or add the volume of another member. ${BACKUP_LACKS}`;

/**
 * @param histories all histories of the group, including `members`.
 * @param usualVoters the members of the other groups, from which a lost configuration is derived.
 * @param groups the names of the cluster's groups.
 * @throws RefusedError `ERAFT`
 */
export function mergeGroup(
  members: History,
  histories: readonly History[],
  usualVoters: readonly string[] = [],
  groups: readonly string[] = [],
): MergedGroup {
  const { group } = itemAt(members, 0);
  const refuse = (reason: string) =>
    refuseRebuild(`in group ${group}, ${reason}. ${RESTORE}`, salvageIfPossible(groups, members));
  const [snapshot = null] = members
    .flatMap((one) => one.snapshot ?? [])
    .sort((a, b) => b.index - a.index);
  const floor = floorOf(snapshot);
  const pieces = walkBack(members, snapshot ?? { index: 0, term: 0 }, refuse);
  const lastIndex = pieces.at(-1)?.last ?? floor;
  const applied = Math.max(floor, ...members.map((one) => one.applied));
  const claimed = Math.max(floor, claimedIndex(members, histories));
  if (claimed > lastIndex)
    throw refuse(
      `entries ${lastIndex + 1} to ${claimed} were applied, but are intact on no member`,
    );
  const overruled = members.find(
    (one) => !one.log.isDamaged && firstDifference(one, pieces) <= one.applied,
  );
  if (overruled) throw refuse(`${overruled.node} applied entries that the other members replaced`);
  if (deletesGroup(pieces)) throw refuse('the last entry deletes the group');
  const membership = lastMembership(pieces);
  const changed = membership?.voters ?? snapshot?.voters;
  const isConfigLost = members.every(({ config }) => !config);
  const model = isConfigLost
    ? derivedConfig(group, changed ?? usualVoters)
    : agreedConfig(members, changed === undefined);
  if (!model)
    throw refuse(
      isConfigLost
        ? 'no member has a readable config file'
        : 'no majority of the readable config files agree',
    );
  const voters = [...(changed ?? model.config.voters)].sort();
  const voting = members.filter(({ node }) => voters.includes(node));
  const complete = voting.filter(
    ({ log, snapshot: own }) => (own ?? log.runs[0]) && !log.endsInDamage,
  );
  const terms = [...histories.flat(), ...(snapshot ? [snapshot] : [])].map(({ term }) => term);
  return {
    group,
    members,
    snapshot,
    pieces,
    lastIndex,
    applied,
    committed: Math.max(applied, quorumIndex(voting, pieces, voters.length)),
    term: 1 + Math.max(...pieces.slice(-1).map(({ run }) => run.term), ...terms),
    voters,
    admitted: membership?.admitted ?? new Map(),
    survivors: [...new Set(complete.map(({ node }) => node))].sort(),
    model,
  };
}

/** The entries that change the members or delete the group, in order. */
export function changesIn(pieces: readonly Piece[]) {
  return pieces.flatMap(({ run: { change, first: index }, first }) =>
    change && first === index ? { index, change } : [],
  );
}

export function deletesGroup(pieces: readonly Piece[]): boolean {
  return changesIn(pieces).some(({ change }) => change === 'deleted');
}

export function lastMembership(pieces: readonly Piece[]): Membership | undefined {
  return changesIn(pieces)
    .map(({ change }) => change)
    .findLast((change) => change !== 'deleted');
}

/** The nodes that store a group. One that is still being admitted needs its member too: without the ring, a node with segments does not boot. */
export function memberNodes({ voters, admitted }: Membership): string[] {
  return [...new Set([...voters, ...admitted.keys()])].sort();
}

/** The last entry that is known to have been applied. A member that has lost its entries still knows their number. */
export function claimedIndex(members: History, histories: readonly History[]): number {
  const witnesses = histories
    .filter((history) => history !== members && !hasCommands(history))
    .flat()
    .filter((one) => members.every((other) => relationOf(one, other) !== 'contradictory'));
  return Math.max(0, ...[...members, ...witnesses].map(({ applied }) => applied));
}

/** The entry with the highest term and index, unless `base` is later. */
export function newestEntry(members: History, base: Pick<SurvivingSnapshot, 'index' | 'term'>) {
  let { index, term } = base;
  for (const run of members.flatMap(({ log }) => log.runs))
    if (lastOf(run) > base.index && (run.term - term || lastOf(run) - index) > 0)
      [index, term] = [lastOf(run), run.term];
  return { index, term };
}

/**
 * Starts at the highest term and index. This keeps the newest tail, which may have been acknowledged,
 * and drops the tails that it replaced.
 */
function walkBack(
  members: History,
  base: Pick<SurvivingSnapshot, 'index' | 'term'>,
  refuse: (reason: string) => Error,
): Piece[] {
  let { index, term } = newestEntry(members, base);
  const pieces: Piece[] = [];
  while (index > base.index) {
    const member = members.find(({ log }) => log.runAt(index)?.term === term);
    const run = member?.log.runAt(index);
    if (!member || !run) throw refuse(`entry ${index} is intact on no member`);
    const first = Math.max(run.first, base.index + 1);
    pieces.push({ member, run, first, last: index });
    index = first - 1;
    if (!run.isElection || first !== run.first) continue;
    const [previous, other] = index === base.index ? [base.term] : termsBefore(members, run);
    if (previous === undefined || other !== undefined)
      throw refuse(`entry ${index} is intact on no member, or cannot be identified`);
    term = previous;
  }
  if (term !== base.term) throw refuse('the log does not continue its snapshot or its start');
  return pieces.reverse();
}

/** The term before an election is known from a member that has both entries, or applied the first. */
function termsBefore(members: History, election: Run): number[] {
  const terms = members.flatMap(({ log, applied }) => {
    const [previous, next] = [log.runAt(election.first - 1), log.runAt(election.first)];
    const hasBoth = next?.term === election.term && next.epoch === previous?.epoch;
    return previous && (hasBoth || applied >= election.first - 1) ? previous.term : [];
  });
  return [...new Set(terms)];
}

/** The first index at which a member has another entry than the merged log; `Infinity` if none. */
function firstDifference({ log }: Survivor, pieces: readonly Piece[]): number {
  let at = 0;
  for (const { run, first, last } of pieces) {
    for (let own; (own = log.runs[at]) && own.first <= last; at++) {
      if (lastOf(own) >= first && own.term !== run.term) return Math.max(first, own.first);
      if (lastOf(own) > last) break;
    }
  }
  return Infinity;
}

/** The highest entry of the last term that a majority stores; 0 if there is none. */
function quorumIndex(members: History, pieces: readonly Piece[], voters: number): number {
  const ends = members.map(({ log }) => {
    const run = log.runs.findLast(({ term }) => term === pieces.at(-1)?.run.term);
    return run ? lastOf(run) : 0;
  });
  const quorum = majorityOf(voters);
  return ends.length < quorum
    ? 0
    : itemAt(
        ends.sort((a, b) => b - a),
        quorum - 1,
      );
}

/**
 * Whether the member votes, or will once it has caught up. An admitted member votes only if the log promotes its own uid.
 * Example: n1 has a copy of n2's `config`. Its peers count it as a voter, so nothing ever promotes it.
 */
function canVote({ node, uid, config }: Survivor, { admitted }: MergedGroup): boolean {
  return !config?.isAdmitted || admitted.get(node) === uid;
}

/** Whether `ra` would resume this member with exactly the merged log, and in the role that this log gives it. */
export function hasMergedLog(member: Survivor, merged: MergedGroup): boolean {
  const { log, snapshot, config, isRegistered } = member;
  const floor = floorOf(snapshot);
  const hasGap = log.runs.some((run, at) => {
    const previous = log.runs[at - 1];
    return run.first > Math.max(floor, previous ? lastOf(previous) : 0) + 1;
  });
  return (
    !merged.rewrite &&
    isRegistered &&
    !log.isDamaged &&
    !hasGap &&
    canVote(member, merged) &&
    config?.settings === merged.model.config.settings &&
    Math.max(floor, log.lastIndex) === merged.lastIndex &&
    firstDifference(member, merged.pieces) === Infinity
  );
}
