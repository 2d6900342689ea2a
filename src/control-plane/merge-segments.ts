/*
 * Combines two snapshots' entries for one segment. Each optional key is merged on its own, and the safer value wins,
 * so the order of the snapshots never matters.
 */
import { smaller } from '../basics/bigints.js';
import type { ListedSegment, RaftFacts, SealedSegment } from './listed-segment.js';

/** The caller must have checked the entries with `isSameSegment`. */
export function mergeSegments(a: ListedSegment, b: ListedSegment): ListedSegment {
  const { topic, range, segment, name, startOffset, primary, replicaSet } = a;
  const facts = {
    topic,
    range,
    segment,
    name,
    startOffset,
    primary,
    replicaSet,
    openedAt: lowest(a.openedAt, b.openedAt),
    ...mergeRaftFacts(a, b),
  };
  if (a.state === 'active' || b.state === 'active') return { ...facts, state: 'active' };

  const { state, length, byteSize } = a;
  const lost = a.lost ?? b.lost;
  return { ...facts, state, length, byteSize, ...(lost && { lost }), ...mergeSealTimes(a, b) };
}

/** A legal hold belongs to the whole topic, so `readSnapshot` adds it afterwards. */
function mergeRaftFacts(a: RaftFacts, b: RaftFacts): RaftFacts {
  // Any reason protects the segment. Sorting only makes the choice independent of the order.
  const uncertain = [a.uncertain ?? [], b.uncertain ?? []].flat().sort().at(-1);
  const logicalStart = lowest(a.logicalStart, b.logicalStart);
  const format = a.format ?? b.format;
  return {
    ...(uncertain !== undefined && { uncertain }),
    ...(logicalStart !== null && { logicalStart }),
    ...(format && { format }),
  };
}

type SealTimes = Pick<SealedSegment, 'sealedAt' | 'sealedBefore' | 'isTimeUnreadable'>;

/**
 * The earliest time wins, because it doubts the most records. Example: one snapshot dates the seal in March, and
 * another in June. Records from May then need a copy that confirms the seal. An exact time that is later than
 * the other snapshot's upper bound is contradicted, so only the bound remains.
 */
function mergeSealTimes(a: SealTimes, b: SealTimes): SealTimes {
  const exact = lowest(a.sealedAt, b.sealedAt);
  const bound = lowest(a.sealedBefore, b.sealedBefore);
  const isBoundEarlier = bound !== null && (exact === null || bound < exact);
  return {
    ...(isBoundEarlier ? { sealedAt: null, sealedBefore: bound } : { sealedAt: exact }),
    ...((a.isTimeUnreadable ?? b.isTimeUnreadable) && { isTimeUnreadable: true }),
  };
}

/** The lowest known value; `null` if neither is known. */
function lowest(a: bigint | null = null, b: bigint | null = null): bigint | null {
  return a === null || b === null ? (a ?? b) : smaller(a, b);
}
