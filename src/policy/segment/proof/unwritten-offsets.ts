/*
 * A failover seals a segment at the end of its longest copy. If that copy is a leftover of a deleted segment, the seal
 * covers offsets that the live segment never assigned. They need placeholders, but no record is lost.
 *
 * Example: n3 still has the 24 expired records of an earlier s0. The new s0 has 10 records on n1 and n2 when its
 * primary fails, and the failover seals it at 24. Offsets 10 to 23 were never written. Healing then appends the
 * expired records at those offsets to n1 and n2.
 */
import { larger, smaller } from '../../../basics/bigints.js';
import { sumOf, itemAt } from '../../../basics/lists.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { isDamage } from '../../../format/scan/tail.js';
import { endOfRecords } from '../../common/file-offsets.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import { filesOf, type NamedFile, type Outline } from '../model/outline.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import type { Seal } from '../../../control-plane/seal.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { sourcesOf } from './histories.js';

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

  const isSealOfLeftover = leftovers.some((own) => hasSealedSize(own, seal));
  if (!isSealOfLeftover || !others.every(hasKnownEnd)) return [];

  const liveEndOf = (file: NamedFile): bigint => {
    const { hasExpiredTail, rejectedFrom } = itemAt(sources, file.source);
    const end = endOfRecords(file);
    return hasExpiredTail && rejectedFrom !== undefined ? smaller(end, rejectedFrom) : end;
  };
  const first = others.flat().map(liveEndOf).reduce(larger, seal.startOffset);
  return first < seal.endOffset ? [{ first, last: seal.endOffset - 1n }] : [];
}

/** Finds the sources that end in the records of the leftover which was sealed, and the offset of the first such record. */
export function* findExpiredTails<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions'>,
  leftovers: ReadonlySet<number>,
  seal: Seal | null,
): Interruptible<Map<number, bigint>> {
  const { outline } = evidence;
  const tails = new Map<number, bigint>();
  if (!seal) return tails;
  const sealed = [...leftovers].filter((one) => hasSealedSize(filesOf(outline.files, one), seal));
  if (sealed.length === 0) return tails;

  for (const { first, versions } of yield* evidence.versions(
    seal.startOffset,
    seal.endOffset,
    [],
  )) {
    for (const version of versions) {
      const holders = sourcesOf(outline, version);
      const isExpired = holders.some((source) => sealed.includes(source));
      for (const source of holders.filter((one) => !leftovers.has(one))) {
        // A live record after a shared one shows that healing did not write the shared one.
        if (isExpired) tails.getOrInsert(source, first);
        else tails.delete(source);
      }
    }
  }
  return tails;
}

function hasSealedSize(files: readonly NamedFile[], { byteSize }: Seal): boolean {
  return BigInt(sumOf(files, ({ validBytes }) => validBytes)) === byteSize;
}

function hasKnownEnd(files: readonly NamedFile[]): boolean {
  const last = files.at(-1);
  return last !== undefined && !isDamage(last.verdict) && last.namedEnd === null;
}
