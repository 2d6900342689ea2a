/*
 * A failover seals a segment at the end of its longest copy. If that copy is a leftover of a deleted segment, the seal
 * covers offsets that the live segment never assigned. They need placeholders, but no record is lost.
 *
 * Example: n3 still has the 24 expired records of an earlier s0. The new s0 has 10 records on n1 and n2 when its
 * primary fails, and the failover seals it at 24. Offsets 10 to 23 were never written. Healing then appends the
 * expired records at those offsets to n1 and n2.
 */
import { larger } from '../../../basics/bigints.js';
import { sumOf, itemAt } from '../../../basics/lists.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { isDamage } from '../../../format/scan/tail.js';
import { endOfRecords } from '../../common/file-offsets.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import { filesOf, type NamedFile, type Outline } from '../model/outline.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { sourcesOf } from './histories.js';

type Request = Pick<AssessmentRequest, 'seal' | 'primary'>;

/** Returns nothing if a replica that is missing, unread or corrupt may have had later records. */
export function unwrittenOffsets(
  { sources, files }: Pick<Outline, 'sources' | 'files'>,
  copies: readonly Pick<CopyToAssess, 'source'>[],
  request: Request & Pick<AssessmentRequest, 'absent' | 'lost'>,
): OffsetRange[] {
  const { seal, absent, lost = [] } = request;
  if (!seal || absent.length + lost.length > 0) return [];

  const leftovers = sources.flatMap(({ isLeftover }, source) => (isLeftover ? source : []));
  if (findSealedLeftover({ sources, files }, leftovers, request) === undefined) return [];

  const liveEndOf = (source: number | null): bigint | null => {
    const last = filesOf(files, source).at(-1);
    if (!last) return null;
    const end = endOfRecords(last);
    const { hasExpiredTail, rejectedFrom } = itemAt(sources, last.source);
    // Corruption within an expired tail hides no live record.
    if (hasExpiredTail && rejectedFrom !== undefined && rejectedFrom <= end) return rejectedFrom;
    return isDamage(last.verdict) || last.namedEnd !== null ? null : end;
  };
  const ends = copies
    .filter(({ source }) => source === null || !leftovers.includes(source))
    .map(({ source }) => liveEndOf(source));
  if (!ends.every((end) => end !== null)) return [];

  const first = ends.reduce(larger, seal.startOffset);
  return first < seal.endOffset ? [{ first, last: seal.endOffset - 1n }] : [];
}

/**
 * Finds the sources that end in the records of the leftover which was sealed, and the offset of the first such record.
 *
 * Healing also copies the other way: if a leftover has 6 records and the live segment 24, it appends the live records
 * 6 to 23 to the leftover. Those are shared too, but they are newer than the seal of the deleted segment.
 */
export function* findExpiredTails<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'timestampOf'>,
  leftovers: ReadonlySet<number>,
  request: Request & Pick<AssessmentRequest, 'earlier'>,
): Interruptible<Map<number, bigint>> {
  const { outline } = evidence;
  const { seal, earlier = [] } = request;
  const tails = new Map<number, bigint>();
  const leftover = findSealedLeftover(outline, [...leftovers], request);
  if (!seal || leftover === undefined) return tails;

  const deleted = earlier.findLast(
    ({ endOffset, byteSize }) => endOffset === seal.endOffset && byteSize === seal.byteSize,
  );
  if (deleted?.sealedAt === undefined) return tails;

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  for (const { first, end, versions } of spans) {
    const own = versions.find((version) => sourcesOf(outline, version).includes(leftover));
    // Where the leftover is corrupt, the records on either side decide.
    if (!own) continue;

    // An inventory has no times. Only a repair, which has the files, changes a copy.
    const time = evidence.timestampOf?.(own, end - 1n) ?? null;
    const isExpired = time === null || time <= deleted.sealedAt;
    for (const version of versions) {
      for (const source of sourcesOf(outline, version).filter((one) => !leftovers.has(one))) {
        // A live record after a shared one shows that healing did not write the shared one.
        if (isExpired && version === own) tails.getOrInsert(source, first);
        else tails.delete(source);
      }
    }
  }
  return tails;
}

/** A failover makes the copy that it seals the primary. After a roll, a leftover can have the sealed size by chance. */
function findSealedLeftover(
  { sources, files }: Pick<Outline, 'sources' | 'files'>,
  leftovers: readonly number[],
  { seal, primary }: Request,
): number | undefined {
  const hasSealedSize = (own: readonly NamedFile[]): boolean =>
    [sumOf(own, ({ validBytes }) => validBytes), sumOf(own, ({ sizeBytes }) => sizeBytes)].some(
      (bytes) => BigInt(bytes) === seal?.byteSize,
    );
  return leftovers.find(
    (source) => itemAt(sources, source).name === primary && hasSealedSize(filesOf(files, source)),
  );
}
