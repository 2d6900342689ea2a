import type { Catalogue } from './catalogue.js';
import { endOf, fileAt } from './catalogue.js';
import { firstBase, reachOf } from './copy-range.js';
import type { CopyRange } from './layout.js';

/**
 * Up to where every copy of a segment that goes on is to reach: to the end of the longest one. The node that leads is told
 * by the control plane, whatever its copy holds, and a longer one keeps its records without storing new ones: so copies
 * that end alike are the only ones that any node can start on.
 *
 * @param start the segment's first offset.
 * @param replicas numbers of the sources that are copies of its replica set. What another source has counts where it goes
 *   on from there without a gap.
 */
export function levelEnd(catalogue: Catalogue, start: bigint, replicas: readonly number[]): bigint {
  return goOn(catalogue, start, replicas, () => true);
}

/**
 * What a copy of such a segment should hold.
 *
 * @param end by `levelEnd`.
 * @param isBarred a copy that is not at hand may be longer than all others, which then are not levelled: each keeps its
 *   own bounds, but for what donors were brought for.
 */
export function levelRange(
  catalogue: Catalogue,
  source: number | null,
  start: bigint,
  end: bigint,
  isBarred: boolean,
): CopyRange {
  const goesOn = { source, isSeal: false, fence: false, goesOn: true, leavesUnfinished: true };
  if (!isBarred) return { ...goesOn, start, end, isShort: false };
  const own = source === null ? [] : [source];
  const isDonor = (other: number): boolean => catalogue.sources[other]?.node === null;
  const ownStart = firstBase(catalogue, own) ?? start;
  const from = goOn(catalogue, start, [], isDonor) < ownStart ? ownStart : start;
  const to = goOn(catalogue, from, own, isDonor);
  return { ...goesOn, start: from, end: to, isShort: from > start || to < end };
}

/** Where copies end, and from there on what others have without a gap. */
function goOn(
  catalogue: Catalogue,
  start: bigint,
  copies: readonly number[],
  isTaken: (source: number) => boolean,
): bigint {
  const { files, runs } = catalogue;
  const reach = reachOf(catalogue, copies);
  let end = reach > start ? reach : start;
  const chains = runs.filter(({ chain, file }) => chain && isTaken(fileAt(files, file).source));
  chains.sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1));
  for (const run of chains) if (run.firstOffset <= end && endOf(run) > end) end = endOf(run);
  return end;
}
