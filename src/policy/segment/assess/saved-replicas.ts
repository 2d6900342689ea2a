/*
 * Decides whether a corrupt saved copy of an active segment gets its name back. Without a seal, a repair takes no
 * intact record that follows a donor's corruption, whereas the rules for a replica reconstruct the record or count its loss.
 * Example: s0.corrupt is the only copy, and record 3 of 20 has a flipped bit. As a donor, it restores 3 records.
 */
import { compareBigints } from '../../../basics/bigints.js';
import { sumOf } from '../../../basics/lists.js';
import { fitsDeletedSegment, predates } from '../proof/reused-names.js';
import type { SegmentTarget } from '../model/assessment-request.js';
import { hasIntactLogs, intactEndOf, isCorrupt, type CopyHolding } from '../model/copy-holding.js';

/**
 * How to restore the records of a saved copy:
 *
 * - `replica`: the copy gets its name back
 * - `donor`: a repair takes records from the copy
 * - `doubtful_replica`: the copy may belong to an expired segment. The operator restores its name or sets it aside
 * - `doubtful_donor`: the same doubt, but the name cannot be restored
 */
type Role = 'replica' | 'donor' | 'doubtful_replica' | 'doubtful_donor';

/**
 * How the first record of a saved copy compares with those of its peers, by timestamp:
 *
 * - `same`: at least one peer starts with that record
 * - `different`: every peer that has a first record starts with another
 * - `no_peer_record`: no peer has a readable first record
 * - `no_saved_record`: a peer has a readable first record, but the saved copy does not
 */
type PeerComparison = 'same' | 'different' | 'no_peer_record' | 'no_saved_record';

/** A needed saved copy that does not simply become a donor. */
export interface SavedReplica {
  readonly node: string;
  readonly segment: string;
  readonly directory: string;
  /** The live copy that must make room, if there is one. */
  readonly live: string | null;
  readonly role: Role;
}

export interface ProbedCopy {
  readonly node: string;
  readonly directory: string;
  readonly holding: CopyHolding;
  readonly probe: Record<'firstTimestamp' | 'firstIntactTimestamp', () => bigint | null>;
  /** Only for a saved copy: the live copy beside it is a prefix of it. */
  readonly extendsLive?: true;
  readonly hasNestedCopy?: boolean;
}

export interface CopiesOfSegment {
  readonly target: SegmentTarget;
  readonly replicas: readonly ProbedCopy[];
  /** The saved copies that may have records which the replicas lack. */
  readonly saved: ProbedCopy[];
}

/** Chooses at most one copy on each node. It is the longest that is not a plain donor, because the others lose their corrupt tails as donors. */
export function savedReplicasOf(
  segment: string,
  { target, replicas, saved }: CopiesOfSegment,
): SavedReplica[] {
  const { activeFrom } = target;
  if (activeFrom === null) return [];

  const endOffsetOf = ({ holding }: ProbedCopy): bigint => intactEndOf(holding) ?? activeFrom;
  const sizeOf = ({ holding }: ProbedCopy): number => sumOf(holding.files, ({ size }) => size);
  const candidates = saved
    .toSorted((a, b) => compareBigints(endOffsetOf(b), endOffsetOf(a)) || sizeOf(b) - sizeOf(a))
    .map((copy) => ({ ...copy, role: roleOfSavedCopy(copy, replicas, target) }));

  return [...Map.groupBy(candidates, ({ node }) => node)].flatMap(([node, copies]) => {
    const chosen = copies.find(({ role }) => role !== 'donor');
    if (!chosen) return [];
    const live = replicas.find((one) => one.node === node && one.holding.status !== 'missing');
    return {
      node,
      segment,
      directory: chosen.directory,
      live: live?.directory ?? null,
      role: chosen.role,
    };
  });
}

/** How to restore the records of a saved copy that the replicas need. */
export function roleOfSavedCopy(
  saved: ProbedCopy,
  replicas: readonly ProbedCopy[],
  target: SegmentTarget,
): Role {
  // A copy that starts at another offset cannot stand in for the segment.
  if (saved.holding.firstOffset !== target.activeFrom) return 'donor';

  // A node outside the replica set has no entry. A replica without a directory has the status `missing`.
  const live = replicas.find(({ node }) => node === saved.node)?.holding;
  const canRename = live !== undefined && canReplace(saved, live);
  // Only a corrupt copy needs its name back: an intact donor supplies all its records.
  const roleIfCurrent = canRename && isCorrupt(saved.holding) ? 'replica' : 'donor';

  // Live records make the checks for an expiry needless. They are a prefix of the copy, or will conflict with a donor
  // from another segment.
  const hasLiveRecords = Boolean(live?.records);
  if (hasLiveRecords) return roleIfCurrent;

  const comparison = compareWithPeers(saved, replicas);
  if (comparison === 'same') return roleIfCurrent;
  // The copy has another history, and a donor never overwrites the records of the peers.
  if (comparison === 'different') return 'donor';

  // No record can be compared, so only indirect signs remain. A doubtful copy is not used as a donor, so the operator
  // needs the rename even if the copy is intact.
  if (!mayBeExpired(saved, target, roleIfCurrent, comparison)) return roleIfCurrent;
  return canRename ? 'doubtful_replica' : 'doubtful_donor';
}

/** Whether the saved copy can take the name of the live copy on its node without losing anything. */
function canReplace(saved: ProbedCopy, live: CopyHolding): boolean {
  // A nested backup, such as s0.bak/s0, would no longer be found after the rename.
  if (saved.hasNestedCopy) return false;
  // A failover may rely on the fence of the live copy.
  if (live.fenced && !saved.holding.fenced) return false;

  if (live.status === 'missing') return true;
  // The saved copy has every record of the live copy.
  if (saved.extendsLive) return true;
  // Any other live record may be newer than the saved copy, even a record that is corrupt or unreadable.
  return hasIntactLogs(live) && live.records === 0;
}

/** Compares the first timestamps of the saved copy and its peers. The probes may read from disk. */
function compareWithPeers(saved: ProbedCopy, replicas: readonly ProbedCopy[]): PeerComparison {
  const peerTimes = replicas.flatMap(({ probe }) => probe.firstTimestamp() ?? []);
  const savedTime = saved.probe.firstTimestamp();

  if (peerTimes.length === 0) return 'no_peer_record';
  if (savedTime === null) return 'no_saved_record';
  return peerTimes.includes(savedTime) ? 'same' : 'different';
}

/**
 * A range that has expired begins again with s0 at offset 0, and no node deletes the old s0.bak. If the new s0 has no
 * record to compare, a repair would make the expired ones live. Producers set timestamps, so the operator must decide.
 */
function mayBeExpired(
  { holding, probe }: ProbedCopy,
  target: SegmentTarget,
  roleIfCurrent: 'replica' | 'donor',
  comparison: 'no_peer_record' | 'no_saved_record',
): boolean {
  // A Raft log can list the deleted segments of this name. A snapshot cannot.
  const knowsDeletions = target.earlier !== undefined;

  // The first record is corrupt, so only the Raft log could tie the copy to the history of its peers.
  if (roleIfCurrent === 'replica' && comparison === 'no_saved_record' && !knowsDeletions)
    return true;

  // This probe can search a corrupt file for an intact frame.
  const time = probe.firstIntactTimestamp();
  if (fitsDeletedSegment(time, target)) return true;

  // `findSuspects` checks the age of a donor, but not that of a sole replica.
  if (roleIfCurrent === 'donor') return false;
  const openedAt = target.openedAt ?? null;
  // Producers set the timestamps, so `predates` tolerates a difference of one day.
  if (predates(time, openedAt)) return true;

  // A fence suggests that the copy was sealed and has since expired, unless its first record is later than the opening.
  const isAfterOpening = time !== null && openedAt !== null && time > openedAt;
  return !knowsDeletions && holding.fenced === true && !isAfterOpening;
}
