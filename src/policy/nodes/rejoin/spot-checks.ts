/*
 * Two doubts arise in most outages, and comparing a few bytes removes them without reading a whole segment
 * again. If the bytes differ, the doubt stays.
 */
import type { SegmentReading } from '../../segment/assess/running-copies.js';
import type { ByteRange } from '../../segment/model/digested-range.js';
import {
  allCopiesOf,
  endOfLongest,
  isSound,
  peersIn,
  questionsAbout,
  type LiveSegment,
} from './live-segment.js';

/** Passes if both copies have the same bytes in the range. */
export interface SpotCheck extends ByteRange {
  readonly segment: string;
  readonly nodes: readonly [string, string];
}

/**
 * The checks that show that each stopped or lagging copy matches the others where the digests could not. Example: n3
 * has 7 of the 10 records of a digest's range, so those 7 are compared. Empty if no such check can show that.
 */
export function prefixChecks(reading: SegmentReading, live: LiveSegment): SpotCheck[] {
  const { segment, control } = reading.facts;
  const copies = allCopiesOf(reading.facts);
  // Blank space in an earlier file would shift the positions.
  const isContiguous = copies.every(([, { files }]) =>
    files.slice(0, -1).every(({ size, valid }) => size === valid),
  );
  // The checks answer every question about the segment, so they must also cover a peer that lags.
  const peersEnd = endOfLongest(peersIn(live));
  const uncompared = live.copies.filter(
    ({ isCompared, isRunning, end }) => !isCompared && (!isRunning || end < peersEnd),
  );

  const doubtful = copies.filter(([node]) => uncompared.some((copy) => copy.node === node));
  const questions = doubtful.flatMap(([, copy]) => questionsAbout(copy, reading));
  if (
    !isContiguous ||
    !live.copies.every(isSound) ||
    questions.some(({ what }) => what !== 'same_records')
  )
    return [];
  const sealedSize = Number(control?.byteSize ?? Infinity);
  return doubtful.flatMap(([node, own]) =>
    (reading.preview.copies.get(node)?.uncompared ?? []).flatMap(({ from, to }) =>
      copies.flatMap(([other, { bytes }]): SpotCheck[] => {
        if (other === node || bytes === null) return [];
        const end = Math.min(to, Number(own.bytes), bytes, sealedSize);
        // A copy that ends before this range shares only earlier records, which are compared too.
        return end > from ? [{ segment, nodes: [node, other], from, to: end }] : [];
      }),
    ),
  );
}

/** The checks that show that a running primary only seems to lag, because it was read before its followers. */
export function primaryChecks({ facts }: SegmentReading, { copies }: LiveSegment): SpotCheck[] {
  const primary = copies.find(({ role, isRunning }) => role === 'primary' && isRunning);
  if (!primary) return [];
  const bytesOn = (node: string): number => Number(facts.copies.get(node)?.bytes);
  return copies
    .filter(({ role, isRunning, end }) => role === 'follower' && isRunning && end > primary.end)
    .map(({ node }) => ({
      segment: facts.segment,
      nodes: [primary.node, node],
      from: bytesOn(primary.node),
      to: bytesOn(node),
    }));
}
