import type { SealedSegment } from '../../control-plane/listed-segment.js';
import type { SealContext } from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, segmentName } from '../../format/layout/names.js';
import type { Seal } from '../seal/seal-decision.js';
import type { StalenessReason } from './staleness.js';

/** Facts about one copy, read on demand. `null` means unknown. */
export interface CopyProbe {
  readonly node: string;
  readonly baseOffset: () => bigint | null;
  readonly firstTimestamp: () => bigint | null;
  /** The size that a node compares with the sealed size. */
  readonly logicalBytes: () => bigint | null;
}

const CLOCK_SKEW_MS = 60_000n;

export function sealContextOf(
  { name, sealedAt = null }: SealedSegment,
  { unowned, byName, isCurrent, isExcerpt }: Snapshot,
): SealContext {
  // An excerpt omits segments, so there only a gap before the direct successor counts.
  const gapFollows = unowned?.has(name) === true && (!isExcerpt || byName.has(successorOf(name)));
  return { segment: name, sealedAt: isCurrent ? null : sealedAt, gapFollows };
}

/** Checks whether it is safe to truncate or rewrite the copies of a segment to fit this seal. */
export function checkSeal(
  { endOffset, byteSize }: Seal,
  { segment, sealedAt, gapFollows }: SealContext,
  copiesOf: (segment: string) => readonly CopyProbe[],
): StalenessReason | null {
  const copies = copiesOf(segment);
  if (gapFollows && copies.some((copy) => exceeds(copy.logicalBytes(), byteSize))) return 'unowned';
  if (sealedAt === null) return null;
  const newer = copies.filter((copy) => exceeds(copy.firstTimestamp(), sealedAt + CLOCK_SKEW_MS));
  if (newer.length === 0) return null;
  // Producers set timestamps, so files that confirm the seal take precedence.
  const successors = copiesOf(successorOf(segment)).filter(
    (copy) => copy.baseOffset() === endOffset,
  );
  const isConfirmed = newer.some(
    (copy) => successors.some(({ node }) => node === copy.node) || copy.logicalBytes() === byteSize,
  );
  return isConfirmed ? null : 'reused';
}

function exceeds(value: bigint | null, limit: bigint): boolean {
  return value !== null && value > limit;
}

function successorOf(segment: string): string {
  const id = parseSegmentName(segment);
  if (!id) throw new RangeError(`invalid segment name: ${segment}`);
  return segmentName({ ...id, segment: id.segment + 1n });
}
