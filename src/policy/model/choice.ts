import { compareBigints } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import { joined, type Stretch } from '../common/offset-ranges.js';
import { endOf, ownerOf, sourceOf, type Outline, type RunOutline, type Source } from './outline.js';

/** One reading of the records of a span: all its holders have the same. */
export interface VersionOutline {
  readonly holders: readonly { readonly run: RunOutline }[];
}

/** Offsets, the end excluded. */
export interface SpanBounds {
  readonly first: bigint;
  readonly end: bigint;
}

/** Offsets that the same runs hold in the same versions; without any version their records are whole nowhere. */
export interface Span<V> extends SpanBounds {
  readonly versions: readonly V[];
}

/** Offsets of which one version is known to be the right one. */
export interface KnownSpan<V> extends SpanBounds {
  readonly kind: 'known';
  readonly version: V;
  /** The other versions, which give way to it; absent if there are none. */
  readonly rivals?: readonly V[];
}

/**
 * What is to be at the offsets of a span: `known`; `missing`, whole in no copy and no donor; or `conflict`,
 * in versions of which none outweighs the others.
 */
export type ChosenSpan<V> =
  | KnownSpan<V>
  | (SpanBounds & { readonly kind: 'missing' })
  | (Span<V> & { readonly kind: 'conflict' });

export function versionsOf<V>(span: ChosenSpan<V>): readonly V[] {
  return span.kind === 'known' ? [span.version] : span.kind === 'conflict' ? span.versions : [];
}

export function offsetsOf(spans: readonly SpanBounds[]): Stretch[] {
  return joined(spans.map(({ first, end }) => ({ first, last: end - 1n })));
}

/**
 * Chooses what each offset is to hold. The preferred source's word counts first. A frame from a chain outweighs those
 * that were only found, unless as many nodes hold another version whole as hold this one: how many do never decides what
 * is written, but it can keep anything from being written.
 *
 * @param prefer a node, or a donor as it was given; `null` for none.
 * @param goesOn the log's copies are never held against each other by the system: nodes may hold two histories, of which one
 *   is behind a damage. However many have the other in their chains, only a person can tell which is right.
 */
export function chooseVersions<V extends VersionOutline>(
  spans: readonly Span<V>[],
  outline: Outline,
  prefer: string | null,
  goesOn: boolean,
): ChosenSpan<V>[] {
  const nodesAmong = (holders: VersionOutline['holders']): Set<Source> =>
    new Set(holders.map(({ run }) => ownerOf(outline, run)).filter(({ role }) => role !== 'donor'));
  const fromChain = (versions: readonly V[]): V | null => {
    const version = onlyWith(versions, (run) => run.chain);
    if (!version) return null;
    // A copy holds what its chain has: what is found behind it is older.
    const backers = new Set(
      version.holders.flatMap(({ run }) => (run.chain ? sourceOf(outline, run) : [])),
    );
    const weight = goesOn ? 1 : nodesAmong(version.holders).size;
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

/** The version that stands in such a run, if no other does. */
function onlyWith<V extends VersionOutline>(
  versions: readonly V[],
  test: (run: RunOutline) => boolean,
): V | null {
  const matches = versions.filter(({ holders }) => holders.some(({ run }) => test(run)));
  return matches.length === 1 ? itemAt(matches, 0) : null;
}

/** Goes from `start` to `end` in spans in which the same runs hold each offset. @param cuts where one is to end in any case. */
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
