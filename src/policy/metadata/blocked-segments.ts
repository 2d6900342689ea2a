/*
 * If too few replicas of an active segment run for a failover, its range refuses writes. An operator can then seal the
 * segment at the end of the longest running copy. That discards the records that only the other replicas have.
 */
import { larger, MAX_U64 } from '../../basics/bigints.js';
import { hasMajority } from '../../basics/majority.js';
import { intersectRanges, mergeRanges, type OffsetRange } from '../../basics/offset-ranges.js';
import { canSeal } from '../common/failover.js';
import type { ComparedFacts } from '../segment/assess/copy-state.js';
import { intactOffsetsOf } from '../segment/model/copy-holding.js';

export interface BlockedSegment {
  readonly segment: string;
  /** The replicas that have the records, and are down. */
  readonly nodes: readonly string[];
  /** The records that an operator's seal would discard. */
  readonly offsets: readonly OffsetRange[];
}

export interface Outage {
  /** The nodes that are stopped while others run, or that stopped before the others did. */
  readonly down: readonly string[];
  /** The voters of each Raft group. */
  readonly groups: readonly (readonly string[])[];
}

/**
 * Returns the segment if it is blocked, and the volumes have records that a seal would discard; otherwise `null`.
 *
 * Example: s1 is on n1, n2 and n5 of five nodes. n2 and n5 acknowledged offsets 6 to 10 while n1 was down, and then
 * failed. n1 alone cannot fail over, and a seal at its end discards those 5 records.
 */
export function blockedSegmentOf(
  { segment, control, copies, notSupplied }: ComparedFacts,
  { down, groups }: Outage,
): BlockedSegment | null {
  if (control?.state !== 'active' || notSupplied.length > 0) return null;

  // The seal is a Raft command, so it is impossible after the loss of two nodes of three.
  const isUp = (node: string): boolean => !down.includes(node);
  if (!groups.every((voters) => hasMajority(voters.filter(isUp), voters))) return null;

  const survivors = [...copies].filter(([node]) => isUp(node));
  if (survivors.length === 0 || canSeal(survivors.length, copies.size)) return null;
  if (survivors.some(([, { status }]) => status === 'unreadable')) return null;

  const end = survivors
    .map(([, { nextOffset }]) => nextOffset ?? control.startOffset)
    .reduce(larger);
  const holders = [...copies]
    .filter(([node]) => !isUp(node))
    .map(([node, copy]) => ({
      node,
      offsets: intersectRanges(intactOffsetsOf(copy), { first: end, last: MAX_U64 }),
    }))
    .filter(({ offsets }) => offsets.length > 0);
  if (holders.length === 0) return null;

  return {
    segment,
    nodes: holders.map(({ node }) => node),
    offsets: mergeRanges(holders.flatMap(({ offsets }) => offsets)),
  };
}
