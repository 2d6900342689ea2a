import { itemAt } from '../../../basics/lists.js';
import type { NotKnown } from '../findings/segment-facts.js';
import { minorityOf } from '../../common/minority.js';
import type { Seal } from '../../../control-plane/seal.js';
import { comparableRanges } from './differ-by-ranges.js';
import { ambiguousIn, possiblyEmbeddedIn, chainOf, type DigestedCopy } from './digested-copy.js';
import type { Digests } from './digests.js';
import {
  subtractRanges,
  edgesOf,
  mergeRanges,
  intersectRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { checksumsAgree } from './tail-checksums.js';

/** A range in which a node's records differ from another node's. */
export interface DivergentRange extends OffsetRange {
  readonly node: string;
  /** The node to compare with. */
  readonly from: string;
}

/**
 * Compares the digests of copies. A digest covers an entire range, so it is only comparable between
 * copies with the same offsets in that range, and it does not identify the differing record.
 *
 * @returns the ranges that certainly differ, and those in which a relevant record may differ.
 */
export function compareDigests(
  copies: readonly DigestedCopy[],
  seal: Seal | null,
): { readonly disputes: DivergentRange[]; readonly openQuestions: NotKnown[] } {
  const disputes: DivergentRange[] = [];
  const uncertainties = copies
    .flatMap((copy) => incomparableRangesOf(copy, copies))
    .filter((offsets) => seal !== null || !checksumsAgree(copies, offsets));
  // Single-record ranges, which `--exact` cannot refine.
  const singles: OffsetRange[] = [];
  const holders = copies.map((copy) => {
    const { node, ranges, holding } = copy;
    const { filled = [] } = holding;
    const suspects = mergeRanges([...possiblyEmbeddedIn(copy), ...ambiguousIn(copy)]);
    const chain = subtractRanges(chainOf(copy), mergeRanges([...filled, ...suspects]));
    return {
      node,
      offsets: mergeRanges(ranges),
      suspects,
      filled,
      chain,
    };
  });
  for (const range of comparableRanges(copies)) {
    const keyOf = (offsets: readonly OffsetRange[]): string =>
      intersectRanges(offsets, range).flatMap(edgesOf).join();
    const dissenters = (group: typeof holders): string[] =>
      minorityOf(
        new Map([...range.digests].filter(([name]) => group.some(({ node }) => node === name))),
      );
    for (const peers of Map.groupBy(holders, ({ offsets }) => keyOf(offsets)).values()) {
      if (dissenters(peers).length === 0) continue;
      const parts = intersectRanges(itemAt(peers, 0).offsets, range);
      // Differences in an overrun do not matter.
      const isDue = !seal || parts.every(({ last }) => last < seal.endOffset);
      if (!isDue || peers.some(({ chain }) => subtractRanges(parts, chain).length > 0))
        (range.first === range.last ? singles : uncertainties).push(...parts);
      const parties = isDue ? peers.filter(({ suspects }) => keyOf(suspects) === '') : [];
      for (const rivals of Map.groupBy(parties, ({ filled }) => keyOf(filled)).values()) {
        const nodes = dissenters(rivals);
        // On a tie, use the first copy as the source.
        const { node: from } =
          rivals.find(({ node }) => !nodes.includes(node)) ?? itemAt(rivals, 0);
        for (const node of nodes)
          if (node !== from) disputes.push(...parts.map((part) => ({ node, from, ...part })));
      }
    }
  }
  const notKnown = (what: NotKnown['what'], ranges: readonly OffsetRange[]): NotKnown[] => {
    const offsets = mergeRanges(ranges);
    const dueOffsets = seal
      ? intersectRanges(offsets, { first: seal.startOffset, last: seal.endOffset - 1n })
      : offsets;
    return dueOffsets.map((range) => ({ what, ...range }));
  };
  const pairs = [...Map.groupBy(disputes, ({ node, from }) => `${node} ${from}`).values()];
  return {
    disputes: pairs.flatMap((pair) =>
      mergeRanges(pair).map((part) => ({ ...itemAt(pair, 0), ...part })),
    ),
    openQuestions: [
      ...notKnown('same_records', uncertainties),
      ...notKnown('true_record', singles),
    ],
  };
}

/** The ranges of a copy that cannot be compared because another copy's range extends past them. */
export function incomparableRangesOf(
  { ranges }: Digests,
  copies: readonly Digests[],
): OffsetRange[] {
  return mergeRanges(
    copies.flatMap(({ ranges: others }) => {
      let at = 0;
      const spans = (offset: bigint): boolean => {
        while ((others[at]?.last ?? offset) < offset) at++;
        return (others[at]?.first ?? offset) < offset;
      };
      return ranges.filter(({ first, last }) => spans(first) || spans(last + 1n));
    }),
  );
}
