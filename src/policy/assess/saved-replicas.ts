/*
 * Decides whether a corrupt saved copy of an active segment gets its name back. Without a seal, a donor ends at its
 * corruption, whereas the rules for a replica reconstruct the record or count its loss.
 * Example: s0.corrupt is the only copy, and record 3 of 20 has a flipped bit. As a donor, it restores 3 records.
 */
import { compareBigints } from '../../basics/bigints.js';
import { groupBy, sumOf } from '../../basics/lists.js';
import { fitsDeletedSegment, predates } from '../membership/reused-names.js';
import type { SegmentTarget } from '../model/assessment-request.js';
import { hasIntactLogs, intactEndOf, isCorrupt, type CopyHolding } from '../model/copy-holding.js';

/** `doubtful`: only the operator can rule out that the records belong to an expired segment. */
type Role = 'replica' | 'donor' | 'doubtful_replica' | 'doubtful_donor';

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

/** Chooses at most one copy on each node. It is the longest, because the others lose their corrupt tails as donors. */
export function savedReplicasOf(
  segment: string,
  { target, replicas, saved }: CopiesOfSegment,
): SavedReplica[] {
  const { activeFrom } = target;
  if (activeFrom === null) return [];
  const endOf = ({ holding }: ProbedCopy): bigint => intactEndOf(holding) ?? activeFrom;
  const sizeOf = ({ holding }: ProbedCopy): number => sumOf(holding.files, ({ size }) => size);
  const candidates = saved
    .toSorted((a, b) => compareBigints(endOf(b), endOf(a)) || sizeOf(b) - sizeOf(a))
    .map((copy) => ({ ...copy, role: roleOfSavedCopy(copy, replicas, target) }));
  return [...groupBy(candidates, ({ node }) => node)].flatMap(([node, copies]) => {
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
  const { node, holding, probe } = saved;
  if (holding.firstOffset !== target.activeFrom) return 'donor';
  const live = replicas.find((copy) => copy.node === node)?.holding;
  const canRename = live !== undefined && canReplace(saved, live);
  const role = canRename && isCorrupt(holding) ? 'replica' : 'donor';
  // The live records either are a prefix, or will contradict a donor from another segment.
  if (live?.records) return role;
  const peerTimes = replicas.flatMap((copy) => copy.probe.firstTimestamp() ?? []);
  const ownTime = probe.firstTimestamp();
  if (ownTime !== null && peerTimes.length > 0) return peerTimes.includes(ownTime) ? role : 'donor';
  // Its first record is corrupt, so only the Raft log can tie it to the history of its peers.
  const isUntied = role === 'replica' && peerTimes.length > 0 && !target.earlier;
  if (!isUntied && !mayBeExpired(saved, target, role)) return role;
  return canRename ? 'doubtful_replica' : 'doubtful_donor';
}

/** The live copy must have no newer record, and no fence on which a failover relies. A nested backup would no longer be found. */
function canReplace(
  { holding, extendsLive, hasNestedCopy }: ProbedCopy,
  live: CopyHolding,
): boolean {
  if (hasNestedCopy === true || (live.fenced && !holding.fenced)) return false;
  return extendsLive ?? (live.status === 'missing' || (hasIntactLogs(live) && live.records === 0));
}

/**
 * A range that has expired begins again with s0 at offset 0, and no node deletes the old s0.bak. If the new s0 has no
 * record to compare, a repair would make the expired ones live. Producers set timestamps, so these signs only raise a question.
 */
function mayBeExpired({ holding, probe }: ProbedCopy, target: SegmentTarget, role: Role): boolean {
  const time = probe.firstIntactTimestamp();
  const { earlier, openedAt = null } = target;
  if (fitsDeletedSegment(time, target)) return true;
  const isRecent = time !== null && openedAt !== null && time > openedAt;
  // `findSuspects` checks the age of a donor, but not that of a sole replica, so the latter is checked here.
  // A snapshot lists no deleted segments. There, a fence suggests that the copy was sealed and has since expired.
  const looksSealed = !earlier && holding.fenced === true && !isRecent;
  return role === 'replica' && (predates(time, openedAt) || looksSealed);
}
