/*
 * After a failover has sealed a leftover (sealed-leftover.ts), healing appends its expired records to the live copies.
 * Healing also appends live records to a short leftover, and the files then have the same shape. Only timestamps
 * differ, and producers set those. So they raise the question, and the operator answers it.
 *
 * Example: n3 differs from n1 at offsets 0 to 5, and both have the same old records at 6 to 23. Either n1 got 18
 * expired records from n3, or n3 got 18 backdated live records from n1.
 */
import { larger, smaller } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt } from '../../../basics/lists.js';
import type { CopyToAssess } from '../model/assessment-request.js';
import type { Span, SpanBounds, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import type { Outline } from '../model/outline.js';
import { sourcesOf } from './histories.js';
import {
  deletedAtSealedSize,
  hasSealedSize,
  reachesSeal,
  type SealedTarget,
} from './sealed-leftover.js';

/** For each source that ends in records that may have expired, the offset of the first one. */
export type DoubtfulTails = ReadonlyMap<number, bigint>;

type TailEvidence<V extends VersionOutline> = Pick<
  Evidence<V>,
  'outline' | 'versions' | 'firstTimestamp' | 'lastNewerOffset' | 'hasPlaceholder'
>;

/** The records of a segment, and their age relative to the deleted segment's seal. */
interface Records {
  readonly outline: Outline;
  readonly spans: readonly Span<VersionOutline>[];
  /** The offset after a source's last newer record within the bounds, or their first offset. */
  readonly oldFrom: (source: number, bounds: SpanBounds) => bigint;
}

/** An inventory proves neither that records are equal nor that they are old, so it yields no tails. */
export function* findDoubtfulTails<V extends VersionOutline>(
  evidence: TailEvidence<V>,
  copies: readonly Pick<CopyToAssess, 'source'>[],
  leftovers: ReadonlySet<number>,
  target: SealedTarget,
): Interruptible<DoubtfulTails> {
  const { outline } = evidence;
  const { seal } = target;
  const sealedAt = deletedAtSealedSize(target)?.sealedAt;
  if (!seal || sealedAt === undefined || !evidence.lastNewerOffset) return new Map();

  const primary = outline.sources.findIndex(({ name }) => name === target.primary);
  const firstTime = primary < 0 ? null : evidence.firstTimestamp(primary);
  const isUnrepaired = firstTime !== null && !evidence.hasPlaceholder(primary, seal.endOffset - 1n);
  const mayBeLeftover = isUnrepaired && firstTime <= sealedAt;
  const hasEnd = reachesSeal(outline, primary, seal) || hasSealedSize(outline, primary, seal);
  // The usual case: the primary starts with live records and is complete, so no leftover was sealed.
  if (isUnrepaired && !mayBeLeftover && hasEnd) return new Map();

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  const oldFrom = (source: number, bounds: SpanBounds): bigint => {
    const newer = evidence.lastNewerOffset?.(source, sealedAt, bounds) ?? null;
    return newer === null ? bounds.first : newer + 1n;
  };
  const records = { outline, spans, oldFrom };
  if (mayBeLeftover) return tailsSharedWith(primary, records, leftovers);

  const tails = tailsBeyond(primary, records, leftovers);
  return tails.values().some((from) => differFrom(from, copies, records)) ? tails : new Map();
}

/** Whether the given copies differ from this offset on. If they agree, a repair copies nothing there. */
function differFrom(
  offset: bigint,
  copies: readonly Pick<CopyToAssess, 'source'>[],
  { outline, spans }: Records,
): boolean {
  const isOnAll = (version: VersionOutline): boolean =>
    copies.every(({ source }) => source !== null && sourcesOf(outline, version).includes(source));
  return spans.some(({ end, versions }) => end > offset && !versions.every(isOnAll));
}

/**
 * Finds the tails that other sources share with a primary that may be the leftover. If the primary is a known leftover,
 * only its shared tail is in doubt. Otherwise its entire copy is.
 */
function tailsSharedWith(
  primary: number,
  records: Records,
  leftovers: ReadonlySet<number>,
): DoubtfulTails {
  const { spans, oldFrom } = records;
  const endings = findEndings(records, primary, leftovers);
  const isLeftover = leftovers.has(primary);
  // A healthy replica equals its primary throughout, and a diverged one shares nothing with its end.
  const wasHealed = ({ followsOwn, isShared }: Ending): boolean => followsOwn && isShared;
  const startsOld = ({ source, from }: Ending): boolean =>
    oldFrom(source, { first: from, end: from + 1n }) === from;
  if (!endings.some((ending) => (isLeftover || wasHealed(ending)) && startsOld(ending)))
    return new Map();

  const tails = new Map(endings.map(({ source, from }) => [source, from]));
  const shared = endings.flatMap(({ from, isShared }) => (isShared ? from : []));
  if (shared.length === 0) return tails;
  return tails.set(primary, isLeftover ? shared.reduce(smaller) : itemAt(spans, 0).first);
}

/**
 * Finds the old records that a source has beyond the primary's last record. This applies if the primary's copy is lost,
 * was not given, or has been repaired. A tail must follow a newer record, or a record of the primary.
 */
function tailsBeyond(
  primary: number,
  { outline, spans, oldFrom }: Records,
  leftovers: ReadonlySet<number>,
): DoubtfulTails {
  const realEndOf = (source: number): bigint | undefined =>
    spans.findLast(({ versions }) =>
      versions.some((one) => !one.isFilled && sourcesOf(outline, one).includes(source)),
    )?.end;
  const primaryEnd = realEndOf(primary);
  const tails = new Map<number, bigint>();
  for (const source of outline.sources.keys()) {
    const end = realEndOf(source);
    if (end === undefined || leftovers.has(source)) continue;
    const { first } = itemAt(spans, 0);
    const from = larger(oldFrom(source, { first, end }), primaryEnd ?? first);
    if (first < from && from < end) tails.set(source, from);
  }
  return tails;
}

/** The last records of a source, which may have come from the primary. */
interface Ending {
  readonly source: number;
  readonly from: bigint;
  /** An earlier record differs from the primary's. */
  readonly followsOwn: boolean;
  /** At least one record is known to equal the primary's. */
  readonly isShared: boolean;
}

/** An ending begins with a record that equals the primary's, or with an old one where the primary has none intact. */
function findEndings(
  { outline, spans, oldFrom }: Records,
  primary: number,
  leftovers: ReadonlySet<number>,
): Ending[] {
  const endings = new Map<number, Ending>();
  const differing = new Set<number>();
  for (const span of spans) {
    const versions = span.versions.filter(({ isFilled }) => !isFilled);
    const ofPrimary = versions.find((one) => sourcesOf(outline, one).includes(primary));
    for (const version of versions) {
      for (const source of sourcesOf(outline, version)) {
        if (source === primary || leftovers.has(source)) continue;
        const isShared = version === ofPrimary;
        if (ofPrimary && !isShared) {
          // A record of its own shows that healing did not append the earlier ones.
          endings.delete(source);
          differing.add(source);
          continue;
        }
        const known = endings.get(source);
        const from = known?.from ?? (isShared ? span.first : oldFrom(source, span));
        if (from === span.end) continue;
        const followsOwn = differing.has(source);
        endings.set(source, { source, from, followsOwn, isShared: isShared || !!known?.isShared });
      }
    }
  }
  return [...endings.values()];
}
