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
import { filesOf, type Outline, endOf, sourceOf, type RunOutline } from '../model/outline.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import type { VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { sourcesOf } from './histories.js';
import type { Seal } from '../../../control-plane/seal.js';
import { predatesSeal } from './reused-names.js';

/**
 * Finds the leftover that a failover has sealed: the primary, if it is the whole of a deleted segment. After a roll, a
 * leftover can have the sealed size by chance, but it is not the primary.
 */
export function findSealedLeftover(
  evidence: Pick<Evidence<VersionOutline>, 'outline' | 'latestTimestamp'>,
  leftovers: ReadonlySet<number>,
  { seal, primary, earlier = [] }: Pick<AssessmentRequest, 'seal' | 'primary' | 'earlier'>,
): number | null {
  const { sources, files } = evidence.outline;
  const source = sources.findIndex(({ name }, at) => name === primary && leftovers.has(at));
  if (!seal || source < 0) return null;

  // The valid bytes of a corrupt copy end early, and the files of an open one include blank space.
  const own = filesOf(files, source);
  const sizes = [
    sumOf(own, ({ validBytes }) => validBytes),
    sumOf(own, ({ sizeBytes }) => sizeBytes),
  ];
  if (!sizes.map(BigInt).includes(seal.byteSize)) return null;

  // A corrupt last record has no known time, and may be a live one.
  const reachesSeal = (run: RunOutline): boolean =>
    sourceOf(evidence.outline, run) === source && endOf(run) === seal.endOffset;
  if (!evidence.outline.runs.some(reachesSeal)) return null;

  const isWhole = earlier.some(
    (entry) => entry.byteSize === seal.byteSize && predatesSeal(evidence, source, entry),
  );
  return isWhole ? source : null;
}

/** Returns nothing if a replica that is missing or unread, or any corrupt source, may have had later records. */
export function unwrittenOffsets(
  { sources, files }: Pick<Outline, 'sources' | 'files'>,
  copies: readonly Pick<CopyToAssess, 'source'>[],
  { seal, absent, lost = [] }: Pick<AssessmentRequest, 'seal' | 'absent' | 'lost'>,
): OffsetRange[] {
  if (!seal || absent.length + lost.length > 0) return [];
  if (!sources.some(({ isSealedLeftover }) => isSealedLeftover)) return [];

  const liveEndOf = (source: number | null): bigint | null => {
    const last = filesOf(files, source).at(-1);
    if (!last) return null;
    const end = endOfRecords(last);
    const { hasExpiredTail, rejectedFrom } = itemAt(sources, last.source);
    // Corruption within an expired tail hides no live record.
    if (hasExpiredTail && rejectedFrom !== undefined && rejectedFrom <= end) return rejectedFrom;
    return isDamage(last.verdict) || last.namedEnd !== null ? null : end;
  };
  // A donor can have later records than the replicas.
  const witnesses = new Set([...copies, ...files].map(({ source }) => source));
  const ends = [...witnesses]
    .filter((source) => source === null || !itemAt(sources, source).isLeftover)
    .map(liveEndOf);
  if (!ends.every((end) => end !== null)) return [];

  const first = ends.reduce(larger, seal.startOffset);
  return first < seal.endOffset ? [{ first, last: seal.endOffset - 1n }] : [];
}

/**
 * Finds the sources that end in the records of the sealed leftover, and the offset of the first such record.
 * An inventory proves neither that records are equal nor that they have expired, so it yields none.
 */
export function* findExpiredTails<V extends VersionOutline>(
  evidence: Pick<Evidence<V>, 'outline' | 'versions' | 'latestTimestamp'>,
  sealedLeftover: number | null,
  seal: Seal | null,
): Interruptible<Map<number, bigint>> {
  const { outline } = evidence;
  const tails = new Map<number, bigint>();
  if (!seal || sealedLeftover === null || !evidence.latestTimestamp) return tails;

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  for (const { first, versions } of spans) {
    const expired = versions.find((one) => sourcesOf(outline, one).includes(sealedLeftover));
    // Where the leftover is corrupt, no tail begins or ends.
    if (!expired) continue;

    for (const version of versions) {
      for (const source of sourcesOf(outline, version)) {
        // A live record after a shared one shows that healing did not write the shared one.
        if (version === expired) tails.getOrInsert(source, first);
        else tails.delete(source);
      }
    }
  }
  return tails;
}
