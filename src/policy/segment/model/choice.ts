import { compareBigints } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import { mergeRanges, type OffsetRange } from '../../../basics/offset-ranges.js';
import { endOf, ownerOf, sourceOf, type Outline, type RunOutline, type Source } from './outline.js';

/** One version of a span's records. All holders have identical bytes. */
export interface VersionOutline {
  readonly holders: readonly { readonly run: RunOutline }[];
  /** The records are placeholders, from this repair or an earlier one. */
  readonly isFilled?: boolean;
}

/** An offset range with an exclusive end. */
export interface SpanBounds {
  readonly first: bigint;
  readonly end: bigint;
}

/** An offset range covered by one set of runs. It has no versions if no source has it intact. */
export interface Span<V> extends SpanBounds {
  readonly versions: readonly V[];
}

/** A span for which one version was chosen. */
export interface KnownSpan<V> extends SpanBounds {
  readonly kind: 'known';
  readonly version: V;
  /** The versions that were not chosen. Absent if there are none. */
  readonly rivals?: readonly V[];
}

/**
 * The decision for a span: `known`, `missing` (not intact in any copy or donor) or `conflict`
 * (several versions, none of which takes precedence).
 */
export type ChosenSpan<V> =
  | KnownSpan<V>
  | (SpanBounds & { readonly kind: 'missing' })
  | (Span<V> & { readonly kind: 'conflict'; readonly cause?: ConflictCause });

/**
 * Why a span with a single version needs a decision, unless its sources may hold an earlier segment:
 * it is `unproven`, it disagrees with a `manifest`, or it may have `expired`. The last can also be one of several.
 */
export type ConflictCause = 'unproven' | 'manifest' | 'expired';

/** Whether only unproven runs have the chosen version. */
export function isUnprovenSpan(
  { unproven }: Outline,
  { version: { holders } }: Pick<KnownSpan<VersionOutline>, 'version'>,
): boolean {
  return holders.length > 0 && holders.every(({ run }) => unproven?.has(run));
}

export function versionsOf<V>(span: ChosenSpan<V>): readonly V[] {
  return span.kind === 'known' ? [span.version] : span.kind === 'conflict' ? span.versions : [];
}

export function offsetsOf(spans: readonly SpanBounds[]): OffsetRange[] {
  return mergeRanges(spans.map(({ first, end }) => ({ first, last: end - 1n })));
}

/**
 * Chooses the version of each span. The preferred source wins. Otherwise a version that a
 * sequential read of its file reaches (`RunOutline.chain`) wins over versions found by searching
 * after corruption, unless at least as many nodes have another version. A majority never selects a
 * version; it can only turn the span into a conflict.
 *
 * @param prefer a node name or a donor argument; `null` for none.
 * @param isActive the Malachi server never compares the copies of an active segment, so records
 *   after corruption may be a divergent history. One dissenting node then makes a conflict.
 */
export function chooseVersions<V extends VersionOutline>(
  spans: readonly Span<V>[],
  outline: Outline,
  prefer: string | null,
  isActive: boolean,
): ChosenSpan<V>[] {
  const nodesAmong = (holders: VersionOutline['holders']): Set<Source> =>
    new Set(holders.map(({ run }) => ownerOf(outline, run)).filter(({ role }) => role !== 'donor'));
  const fromChain = (versions: readonly V[]): V | null => {
    const version = onlyWith(versions, (run) => run.chain && !outline.unproven?.has(run));
    if (!version) return null;
    // A copy does not vote against the records that it serves: if it also has another version
    // after corruption, that version is left over from an earlier write.
    const backers = new Set(
      version.holders.flatMap(({ run }) => (run.chain ? sourceOf(outline, run) : [])),
    );
    const weight = isActive ? 1 : nodesAmong(version.holders).size;
    const isOutweighed = versions.some((other) => {
      const rivals = other.holders.filter(({ run }) => !backers.has(sourceOf(outline, run)));
      return other !== version && rivals.length > 0 && nodesAmong(rivals).size >= weight;
    });
    return isOutweighed ? null : version;
  };
  return spans.map(({ first, end, versions }) => {
    if (versions.length === 0) return { kind: 'missing', first, end };
    const version =
      onlyWith(versions, () => true) ??
      preferredVersion(versions, outline, prefer) ??
      fromChain(versions);
    if (!version) return { kind: 'conflict', first, end, versions };
    const rivals = versions.filter((other) => other !== version);
    return { kind: 'known', first, end, version, ...(rivals.length > 0 && { rivals }) };
  });
}

/** The version of the preferred source. If its files overlap, a node reads the later file. */
export function preferredVersion<V extends VersionOutline>(
  versions: readonly V[],
  outline: Outline,
  prefer: string | null,
): V | null {
  const [best] = versions
    .flatMap((version) => version.holders.map(({ run }) => ({ version, run })))
    .filter(({ run }) => ownerOf(outline, run).name === prefer)
    .sort((a, b) => Number(b.run.chain) - Number(a.run.chain) || b.run.file - a.run.file);
  return best ? best.version : null;
}

/** Returns the version that has a run passing `test`, if there is exactly one. */
function onlyWith<V extends VersionOutline>(
  versions: readonly V[],
  test: (run: RunOutline) => boolean,
): V | null {
  const matches = versions.filter(({ holders }) => holders.some(({ run }) => test(run)));
  return matches.length === 1 ? itemAt(matches, 0) : null;
}

/**
 * Splits `[start, end)` into spans that are each covered by one set of runs.
 *
 * @param cuts additional offsets at which to split.
 */
export function* sweepRuns<R extends RunOutline>(
  runs: readonly R[],
  start: bigint,
  end: bigint,
  cuts: readonly bigint[],
): Generator<SpanBounds & { readonly runs: readonly R[] }> {
  const queue = runs.toSorted(
    (a, b) => compareBigints(a.firstOffset, b.firstOffset) || a.file - b.file,
  );
  const edges = new Set([end, ...cuts, ...runs.flatMap((run) => [run.firstOffset, endOf(run)])]);
  let holders: R[] = [];
  let first = start;
  let at = 0;
  for (const edge of [...edges].filter((one) => one > start && one <= end).sort(compareBigints)) {
    for (let run; (run = queue[at]) && run.firstOffset <= first; at++) holders.push(run);
    holders = holders.filter((run) => endOf(run) > first);
    yield { first, end: edge, runs: [...holders] };
    first = edge;
  }
}
