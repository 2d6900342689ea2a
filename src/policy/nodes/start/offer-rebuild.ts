/*
 * Decides whether a diagnosis offers a rebuild or a salvage of the Raft state. A diagnosis reads each log only up
 * to its first fault, so it cannot always tell whether the logs merge.
 */
import { basename } from 'node:path';
import { itemAt } from '../../../basics/lists.js';
import { FEATURE_VERSIONS } from '../../../control-plane/raft/command-shapes.js';
import type { MemberState, RaftNode } from '../../../control-plane/raft/node-state.js';
import { RING_GROUP, areGroupsSharded, storesTopics } from '../../../format/raft/groups.js';
import { hasCompleteLog } from '../../common/log-end.js';
import type { NodeVolume } from './assess-volumes.js';
import { combineLogFacts } from './boot-checks.js';
import { nodesIn, type StartDecision } from './decide-start.js';
import { hasNothingToRebuild } from './first-boot.js';
import { overlapsEveryMajority } from '../../../basics/majority.js';
import { isLogDirectoryName } from '../../../format/layout/volume-names.js';

/** Why a plain rebuild would be refused, or would not help. */
export type SalvageReason =
  | 'no_state'
  | 'no_metadata_group'
  | 'no_ring'
  | 'lost_entries'
  | 'unknown_end'
  | 'unlisted'
  | 'doubted_seal';

export type RebuildOffer =
  | { readonly kind: 'none' }
  | { readonly kind: 'rebuild' }
  | { readonly kind: 'salvage'; readonly reason: SalvageReason };

/** What the volumes have of the Raft state. */
export interface RaftRemains {
  readonly directories: readonly RaftNode[];
  readonly volumes: readonly (Pick<
    NodeVolume,
    'node' | 'rootName' | 'log' | 'raft' | 'clusterName' | 'hasSegments' | 'hasShards' | 'otherLog'
  > & {
    /** The node's Raft directory does not exist until the plan is applied. */
    readonly awaitsRaft?: boolean;
  })[];
}

export interface OfferFacts extends RaftRemains {
  readonly start: StartDecision;
  /** Every node was given and is stopped, and a plan can reach its files. */
  readonly canPlan: boolean;
  readonly hasMetadata: boolean;
  /** The Raft state does not list some segments on disk, and their deletion is not evident. */
  readonly hasUnlisted: boolean;
  /** The files question a seal that the Raft state has. */
  readonly hasDoubtedSeals?: boolean;
  /** The metadata of some segment depends on entries that are not known to be committed. */
  readonly hasUncertainSeals: boolean;
  /** Decide even if the nodes could start as they are. */
  readonly isRequested: boolean;
}

const NONE: RebuildOffer = { kind: 'none' };

export function decideRebuild(facts: OfferFacts): RebuildOffer {
  const { start, directories, volumes } = facts;
  if (!facts.canPlan || start.omittedGroups.length > 0 || hasNothingToRebuild(facts)) return NONE;
  const isSharded = hasShardedState(facts);
  const salvage = (reason: SalvageReason): RebuildOffer =>
    isSharded ? NONE : { kind: 'salvage', reason };
  if (directories.every(isEmpty)) return hasLostAllState(facts) ? salvage('no_state') : NONE;
  // A plan reads only the state on the volumes, and needs all of it.
  const isElsewhere = ({ node }: RaftNode): boolean =>
    volumes.some((volume) => volume.node === node && volume.raft === 'absent');
  if (nodesIn(start, 'unchecked').length > 0 || directories.some(isElsewhere)) return NONE;
  const startsWithoutRebuild = start.order.kind === 'readmit' || awaitsNewNodes(facts);
  const needsRebuild =
    facts.isRequested ||
    (start.order.kind !== 'together' && !startsWithoutRebuild) ||
    facts.hasUncertainSeals ||
    volumes.some(({ log }) => log === 'absent');
  const mismatch = facts.hasUnlisted ? 'unlisted' : facts.hasDoubtedSeals ? 'doubted_seal' : null;
  if (!needsRebuild && !mismatch) return NONE;

  const groups = groupsOf(directories);
  const missing = missingGroup(groups, facts);
  if (missing) return salvage(missing);
  if (failsOtherBootCheck(facts)) return NONE;
  const lost = groups.filter(({ outlook }) => outlook === 'lost');
  if (lost.length > 0) return lost.every(isRewritable) ? salvage('lost_entries') : NONE;
  const canInfer =
    !isSharded && groups.filter(({ name }) => storesTopics(name)).every(isRewritable);
  // The metadata came from one side of a conflict, and a rebuild may choose the other.
  const hasConflict = start.order.kind === 'forbidden' && start.order.conflicts.length > 0;
  if (mismatch && !hasConflict) {
    if (canInfer) return salvage(mismatch);
    // A minority that does not list a segment is refused.
    if (!needsRebuild || (facts.hasUnlisted && groups.some(isMinority))) return NONE;
  }
  // Such a log is kept as it is, which also works for a sharded cluster.
  if (groups.some(({ outlook }) => outlook === 'open'))
    return { kind: 'salvage', reason: 'unknown_end' };
  return { kind: 'rebuild' };
}

/** The pairs of node names, if volumes were also started under exactly one other name each. */
export function renamesOf({ leftovers }: StartDecision): { from: string; to: string }[] {
  if (leftovers.some(({ otherNames }) => otherNames.length > 1)) return [];
  const renames = leftovers.flatMap(({ node, otherNames }) =>
    otherNames.map((path) => ({ from: node, to: basename(path) })),
  );
  const names = leftovers.map(({ node }) => renames.find(({ from }) => from === node)?.to ?? node);
  return new Set(names).size === names.length ? renames : [];
}

interface Group {
  readonly name: string;
  readonly members: readonly MemberState[];
  /** `open`: the entries merge, but nothing shows that the log ends with them. */
  readonly outlook: 'merges' | 'open' | 'lost' | 'unknown';
}

function isEmpty({ members, absentMembers, faults }: RaftNode): boolean {
  return members.length + absentMembers.length + faults.length === 0;
}

/** A log directory without `ra/` beside it may be a copy, which is no finding if its metadata is given. */
function hasLostAllState({ start, volumes, hasMetadata }: OfferFacts): boolean {
  if (!combineLogFacts(volumes).hasSegments) return false;
  return (
    nodesIn(start, 'unchecked').length === 0 ||
    (!hasMetadata && volumes.every(({ rootName }) => isLogDirectoryName(rootName)))
  );
}

function hasShardedState({ directories, volumes }: RaftRemains): boolean {
  return volumes.some(({ hasShards }) => hasShards) || usesVnodes(directories);
}

/** Whether the metadata is divided among vnode groups. Data shards are a separate feature. */
export function usesVnodes(directories: readonly RaftNode[]): boolean {
  const members = directories.flatMap((directory) => directory.members);
  return areGroupsSharded(
    members.map(({ group, log }) => ({ group, hasCommands: log.hasCommands })),
  );
}

/** Whether the node may have entries of members that it does not list, because their group is not known. */
function hidesMembers({ faults }: RaftNode): boolean {
  return faults.some(({ path }) => basename(path) === 'config');
}

function groupsOf(directories: readonly RaftNode[]): Group[] {
  const present = Map.groupBy(
    directories.flatMap(({ members }) => members),
    ({ group }) => group,
  );
  const absent = directories.flatMap(({ absentMembers }) =>
    absentMembers.map(({ group }) => group),
  );
  return [...new Set([...present.keys(), ...absent])].map((name) => {
    const members = present.get(name) ?? [];
    const outlook = outlookOf(members);
    const mayHaveMore = directories.some(
      (home) => hidesMembers(home) && home.members.every(({ group }) => group !== name),
    );
    return { name, members, outlook: outlook !== 'merges' && mayHaveMore ? 'unknown' : outlook };
  });
}

function outlookOf(members: readonly MemberState[]): Group['outlook'] {
  if (members.length === 0) return 'lost';
  const end = Math.max(...members.map(({ log }) => log.lastIndex));
  const isCut = ({ readUntil }: MemberState): boolean =>
    readUntil === 'gap' || readUntil === 'corrupt_wal';
  const isComplete =
    members.every(({ applied }) => applied <= end) &&
    members.some((member) => member.log.lastIndex === end && !isCut(member));
  if (isComplete) return hasKnownEnd(members) ? 'merges' : 'open';
  // An entry that follows a fault may be intact.
  const mayHaveNext = ({ readUntil, log }: MemberState): boolean =>
    readUntil === 'corrupt_wal' || (readUntil === 'gap' && log.lastIndex < end);
  return members.length > 1 && members.some(mayHaveNext) ? 'unknown' : 'lost';
}

function hasKnownEnd(members: readonly MemberState[]): boolean {
  const signs = members.map((one) => ({ ...one, hasIntactEnd: one.readUntil !== 'lost_wal' }));
  return hasCompleteLog(signs, itemAt(members, 0).voters);
}

function isMinority({ members }: Group): boolean {
  return members.some(({ voters }) => !overlapsEveryMajority(members.length, voters.length));
}

/** A log with a snapshot cannot be renumbered. */
function isRewritable({ members }: Group): boolean {
  return members.every(({ log }) => itemAt(log.terms, 0).index === 0);
}

/**
 * Whether the only nodes without Raft state have yet to join. A rebuild would write nothing for them, and their peers
 * admit them after a start. Before 0.30, no node waits for that with a Raft directory that has no member.
 */
function awaitsNewNodes({ start: { order }, directories, volumes }: OfferFacts): boolean {
  const members = directories.flatMap((directory) => directory.members);
  const admitsNodes =
    directories.some(isEmpty) ||
    members.some(({ machineVersion }) => machineVersion >= FEATURE_VERSIONS.retirement);
  const isNew = (node: string): boolean =>
    members.every((member) => member.node !== node && !member.voters.includes(node)) &&
    volumes.every((volume) => volume.node !== node || !volume.hasSegments);
  return order.kind === 'staged' && admitsNodes && order.later.every(isNew);
}

/** A rebuild cannot create a group. */
function missingGroup(
  groups: readonly Group[],
  { directories, volumes }: RaftRemains,
): SalvageReason | null {
  if (directories.some(hidesMembers)) return null;
  if (!groups.some(({ name }) => storesTopics(name))) return 'no_metadata_group';
  const needsRing = combineLogFacts(volumes).clusterName !== null;
  return needsRing && groups.every(({ name }) => name !== RING_GROUP) ? 'no_ring' : null;
}

/** A node that has all its groups and still refuses to boot would do the same after a rebuild. */
function failsOtherBootCheck({ start: { order }, directories }: OfferFacts): boolean {
  const refusing = order.kind === 'forbidden' ? order.refusing : [];
  return directories.some(
    ({ node, members }) =>
      refusing.includes(node) &&
      members.some(({ group, isRegistered }) => group === RING_GROUP && isRegistered),
  );
}
