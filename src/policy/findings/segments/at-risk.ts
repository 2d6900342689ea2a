import { readableRangesOf, type CopyHolding } from '../../model/copy-holding.js';
import { mergeRanges, subtractFromRange, type OffsetRange } from '../../common/offset-ranges.js';
import { offsetRangesText } from '../../../basics/counting.js';
import type { SegmentFacts, SegmentFinding } from '../segment-facts.js';

export const recordsAtRisk: SegmentFinding = {
  term: 'at_risk',
  summary: 'records that the primary of an active segment lacks',
  what: 'Only followers have these records. Starting the nodes before a resync loses them.',
  node: 'The primary reuses their offsets for new records.',
  next: 'Resync the copies before starting any node. Run the repair that "malachi diagnose" prints.',
  describe: (segments) => segments.filter(({ atRisk }) => atRisk.length > 0).map(riskSentence),
};

/** Offsets readable on other replicas but absent on `node`. Empty if its copy was not read. */
export function offsetsMissingOn(
  node: string,
  copies: ReadonlyMap<string, CopyHolding>,
): OffsetRange[] {
  const copy = copies.get(node);
  if (!copy || copy.status === 'unreadable') return [];
  const survivors = copy.behindDamage?.filter(({ discarded }) => !discarded) ?? [];
  const ownOffsets = mergeRanges([...readableRangesOf(copy), ...survivors]);
  return mergeRanges([...copies.values()].flatMap(readableRangesOf)).flatMap((range) =>
    subtractFromRange(range, ownOffsets),
  );
}

/** Whether the primary has no copy. It would restart the segment empty and never backfill it. */
export function lacksPrimary({ copies, primary, atRisk }: SegmentFacts): boolean {
  return (
    atRisk.length > 0 &&
    copies.some(
      ({ node, status }) => node === primary && (status === 'missing' || status === 'empty'),
    )
  );
}

function riskSentence(diagnosis: SegmentFacts): string {
  const { segment, primary, atRisk } = diagnosis;
  return lacksPrimary(diagnosis)
    ? `DO NOT START ${primary} yet: it is the primary of ${segment} and has no copy. It would recreate the segment empty, and consumers would lose ${offsetRangesText(atRisk)}.`
    : `At risk until the copies are in sync: ${offsetRangesText(atRisk)} of ${segment}, missing on the primary, ${primary}.`;
}
