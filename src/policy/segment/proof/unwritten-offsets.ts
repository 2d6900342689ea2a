/*
 * A failover seals a segment at the end of its longest copy. If that copy is a leftover of a deleted segment, the seal
 * covers offsets that the live segment never assigned. They need placeholders, but no record is lost.
 *
 * Example: n3 still has the 24 expired records of an earlier s0. The new s0 has 10 records on n1 and n2 when its
 * primary fails, and the failover seals it at 24. Offsets 10 to 23 were never written.
 */
import { larger } from '../../../basics/bigints.js';
import { sumOf } from '../../../basics/lists.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { isDamage } from '../../../format/scan/tail.js';
import { endOfRecords } from '../../common/file-offsets.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import { filesOf, type NamedFile, type Outline } from '../model/outline.js';

/** Returns nothing if a replica that is missing, unread or corrupt may have had later records. */
export function unwrittenOffsets(
  { sources, files }: Pick<Outline, 'sources' | 'files'>,
  copies: readonly Pick<CopyToAssess, 'source'>[],
  { seal, absent, lost = [] }: Pick<AssessmentRequest, 'seal' | 'absent' | 'lost'>,
): OffsetRange[] {
  if (!seal || absent.length + lost.length > 0) return [];

  const isLeftover = ({ source }: Pick<CopyToAssess, 'source'>): boolean =>
    source !== null && sources[source]?.isLeftover === true;
  const leftovers = copies.filter(isLeftover).map(({ source }) => filesOf(files, source));
  const others = copies
    .filter((copy) => !isLeftover(copy))
    .map(({ source }) => filesOf(files, source));

  const hasSealedSize = (own: readonly NamedFile[]): boolean =>
    BigInt(sumOf(own, ({ validBytes }) => validBytes)) === seal.byteSize;
  if (!leftovers.some(hasSealedSize) || !others.every(hasKnownEnd)) return [];

  const first = others.flat().map(endOfRecords).reduce(larger, seal.startOffset);
  return first < seal.endOffset ? [{ first, last: seal.endOffset - 1n }] : [];
}

function hasKnownEnd(files: readonly NamedFile[]): boolean {
  const last = files.at(-1);
  return last !== undefined && !isDamage(last.verdict) && last.namedEnd === null;
}
