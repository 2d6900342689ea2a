import { readIn, type CopyHolding } from '../../model/copy-holding.js';
import { joined, without, type Stretch } from '../../common/offset-ranges.js';
import { stretchesText } from '../../../basics/counting.js';
import type { SegmentFacts, SegmentFinding } from '../segment-facts.js';

export const recordsAtRisk: SegmentFinding = {
  term: 'at_risk',
  summary: 'records that the primary of an active segment lacks',
  what: 'Other replicas have them. A start costs them unless the copies are levelled.',
  node: 'The primary gives their offsets to new records.',
  next: 'Level the copies before any node starts, with the repair that "malachi diagnose" names.',
  tell: (segments) => segments.filter(({ atRisk }) => atRisk.length > 0).map(riskSentence),
};

/** Records that other replicas read, and that are nowhere in a copy; none if that is not known. */
export function lackedBy(node: string, copies: ReadonlyMap<string, CopyHolding>): Stretch[] {
  const copy = copies.get(node);
  if (!copy || copy.status === 'unreadable') return [];
  const survivors = copy.behindDamage?.filter(({ discarded }) => !discarded) ?? [];
  const ownOffsets = joined([...readIn(copy), ...survivors]);
  return joined([...copies.values()].flatMap(readIn)).flatMap((stretch) =>
    without(stretch, ownOffsets),
  );
}

/** The worst of all cases: the primary begins the segment anew, and no other node fills it. */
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
    ? `DO NOT START ${primary} yet: it is the primary of ${segment} and has no copy. It would begin the segment anew, and readers would lose ${stretchesText(atRisk)}.`
    : `At risk until the copies are level: ${stretchesText(atRisk)} of ${segment}, which its primary, ${primary}, lacks.`;
}
