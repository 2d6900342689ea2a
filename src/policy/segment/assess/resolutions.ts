/* States the cost of each way to resolve a conflict. */
import { addTo, itemAt } from '../../../basics/lists.js';
import { MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import {
  countOffsets,
  edgesOf,
  mergeRanges,
  subtractFromRange,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import {
  offsetsOf,
  type ChosenSpan,
  type KnownSpan,
  type Span,
  type VersionOutline,
} from '../model/choice.js';
import type { SizeBounds } from '../model/evidence.js';
import type { RunOutline } from '../model/outline.js';
import type { Seal } from '../../../control-plane/seal.js';

export interface Resolution {
  /** The values of `--prefer` that give this result. Empty for `--discard-unproven`. */
  readonly nodes: readonly string[];
  /** Records that this history lacks. They need placeholders. */
  readonly lostRecords: bigint;
  /** The intact records that are discarded. An offset can have several versions, and each counts. */
  readonly discardedRecords: bigint;
  readonly discarded: readonly OffsetRange[];
}

/** The result of assessing the segment with one choice. */
export interface Alternative<V> {
  /** The preferred node; `null` to discard the unproven records. */
  readonly node: string | null;
  readonly spans: readonly ChosenSpan<V>[];
}

/**
 * Lists the distinct results that have no conflict and can fit the seal.
 *
 * @param versions every version of the records, before any choice.
 */
export function resolutionsOf<V extends VersionOutline>(
  alternatives: readonly Alternative<V>[],
  versions: readonly Span<V>[],
  seal: Seal | null,
  sizeOf: (spans: readonly KnownSpan<V>[]) => SizeBounds,
): Resolution[] {
  const results = alternatives.flatMap(({ node, spans }) => {
    const knownSpans = spans.filter((span) => span.kind === 'known');
    const lostRecords = countOffsets(offsetsOf(spans.filter(({ kind }) => kind === 'missing')));
    if (spans.some(({ kind }) => kind === 'conflict')) return [];
    if (seal && knownSpans.length > 0 && !fitsSeal(sizeOf(knownSpans), lostRecords, seal))
      return [];
    return { node, lostRecords, byVersion: discardedOf(versions, knownSpans) };
  });
  const groups = Map.groupBy(results, ({ node, lostRecords, byVersion }) =>
    [node === null, lostRecords, ...byVersion.map((ranges) => ranges.flatMap(edgesOf))].join(';'),
  );
  return [...groups.values()].map((group) => {
    const { lostRecords, byVersion } = itemAt(group, 0);
    const ranges = byVersion.flat();
    const nodes = group.flatMap(({ node }) => node ?? []);
    return {
      nodes,
      lostRecords,
      discardedRecords: countOffsets(ranges),
      discarded: mergeRanges(ranges),
    };
  });
}

function fitsSeal({ least, most }: SizeBounds, lostRecords: bigint, { byteSize }: Seal): boolean {
  return (
    least + Number(lostRecords) * MIN_FRAME_BYTES <= byteSize &&
    (lostRecords > 0n || byteSize <= most)
  );
}

/** For each version, the offsets at which it is not among the chosen records. */
function discardedOf<V extends VersionOutline>(
  spans: readonly Span<V>[],
  chosenSpans: readonly KnownSpan<V>[],
): OffsetRange[][] {
  const keptOf = new Map<RunOutline, KnownSpan<V>[]>();
  for (const span of chosenSpans)
    for (const { run } of span.version.holders) addTo(keptOf, run, span);
  const offsetsByRun = new Map([...keptOf].map(([run, kept]) => [run, offsetsOf(kept)]));
  return spans.flatMap(({ first, end, versions }) =>
    versions.map(({ holders, isFilled }) => {
      const kept = mergeRanges(holders.flatMap(({ run }) => offsetsByRun.get(run) ?? []));
      return isFilled ? [] : subtractFromRange({ first, last: end - 1n }, kept);
    }),
  );
}
