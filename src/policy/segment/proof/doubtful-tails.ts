/*
 * After a failover has sealed a leftover (sealed-leftover.ts), healing appends its expired records to the live copies.
 * Healing also appends live records to a short leftover, and the files then have the same shape. Only timestamps
 * differ, and producers set those. So they raise the question, and the operator answers it.
 *
 * Example: n3 differs from n1 at offsets 0 to 5, and both have the same old records at 6 to 23. Either n1 got 18
 * expired records from n3, or n3 got 18 backdated live records from n1.
 */
import { smaller } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { itemAt } from '../../../basics/lists.js';
import type { Span, SpanBounds, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import type { Outline } from '../model/outline.js';
import { sourcesOf } from './histories.js';
import { deletedAtSealedSize, primaryAtSealedSize, type SealedTarget } from './sealed-leftover.js';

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
  leftovers: ReadonlySet<number>,
  target: SealedTarget,
): Interruptible<DoubtfulTails> {
  const { outline } = evidence;
  const { seal } = target;
  const sealedAt = deletedAtSealedSize(target)?.sealedAt;
  if (!seal || sealedAt === undefined || !evidence.lastNewerOffset) return new Map();

  const primary = primaryAtSealedSize(outline, target);
  const startsOld = primary !== null && (evidence.firstTimestamp(primary) ?? sealedAt) <= sealedAt;
  const filled = [...outline.sources.keys()].filter((source) =>
    evidence.hasPlaceholder(source, seal.endOffset - 1n),
  );
  if (!startsOld && filled.length === 0) return new Map();

  const spans = yield* evidence.versions(seal.startOffset, seal.endOffset, []);
  const oldFrom = (source: number, bounds: SpanBounds): bigint => {
    const newer = evidence.lastNewerOffset?.(source, sealedAt, bounds) ?? null;
    return newer === null ? bounds.first : newer + 1n;
  };
  if (startsOld) {
    const tails = tailsSharedWith(primary, { outline, spans, oldFrom }, leftovers);
    if (tails.size > 0) return tails;
  }

  // Once a repair has replaced the leftover, a backup or an unrepaired replica can still have its records.
  const lastUnfilled = spans.findLastIndex(({ first }) =>
    filled.every((source) => !evidence.hasPlaceholder(source, first)),
  );
  const filledEnd = { outline, spans: spans.slice(lastUnfilled + 1), oldFrom };
  return new Map(findEndings(filledEnd, null, leftovers).map(({ source, from }) => [source, from]));
}

/** If the primary is a known leftover, only its tail is in doubt. Otherwise all of it is. */
function tailsSharedWith(
  primary: number,
  records: Records,
  leftovers: ReadonlySet<number>,
): DoubtfulTails {
  const { outline, spans, oldFrom } = records;
  const endings = findEndings(records, primary, leftovers);
  const isLeftover = leftovers.has(primary);
  // A healthy replica equals its primary throughout, and a diverged one shares nothing with its end.
  const wasHealed = ({ source, followsOwn, isShared }: Ending): boolean =>
    followsOwn && isShared && itemAt(outline.sources, source).role === 'replica';
  const startsOld = ({ source, from }: Ending): boolean =>
    oldFrom(source, { first: from, end: from + 1n }) === from;
  if (!endings.some((ending) => (isLeftover || wasHealed(ending)) && startsOld(ending)))
    return new Map();

  const tails = new Map(endings.map(({ source, from }) => [source, from]));
  const earliest = tails.values().reduce(smaller);
  return tails.set(primary, isLeftover ? earliest : itemAt(spans, 0).first);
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
  primary: number | null,
  leftovers: ReadonlySet<number>,
): Ending[] {
  const endings = new Map<number, Ending>();
  const differing = new Set<number>();
  for (const span of spans) {
    const versions = span.versions.filter(({ isFilled }) => !isFilled);
    const ofPrimary = versions.find((one) => sourcesOf(outline, one).some((at) => at === primary));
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
