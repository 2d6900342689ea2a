import { groupBy, itemAt } from '../../basics/lists.js';
import type { NotKnown } from '../findings/segment-facts.js';
import { minorityOf } from '../common/minority.js';
import type { Seal } from '../seal/seal-decision.js';
import { comparableStretches } from './differ-by-ranges.js';
import { ambiguousIn, doubtfulIn, chainOf, type DigestedCopy } from './digested-copy.js';
import type { Digests } from './digests.js';
import { allWithout, edgesOf, joined, overlapping, type Stretch } from '../common/offset-ranges.js';
import { checksumsAgree } from './tail-checksums.js';

/** Records of which a copy has other versions than another one. */
export interface OtherVersions extends Stretch {
  readonly node: string;
  /** Whose are to be held against them. */
  readonly from: string;
}

/**
 * Holds the digests of copies against each other. A digest is over all records of a range together, so it tells of other
 * versions only between copies that hold the same offsets there, and not which record it is that differs.
 *
 * @returns where copies certainly differ, and where it is open whether they do in a record that counts.
 */
export function compareDigests(
  copies: readonly DigestedCopy[],
  seal: Seal | null,
): { readonly disputes: OtherVersions[]; readonly doubts: NotKnown[] } {
  const disputes: OtherVersions[] = [];
  const doubts = copies
    .flatMap((copy) => uncheckedIn(copy, copies))
    .filter((offsets) => seal !== null || !checksumsAgree(copies, offsets));
  // No finer digest tells more of these.
  const singles: Stretch[] = [];
  const holders = copies.map((copy) => {
    const { node, ranges, holding } = copy;
    const { filled = [] } = holding;
    const suspects = joined([...doubtfulIn(copy), ...ambiguousIn(copy)]);
    const chain = allWithout(chainOf(copy), joined([...filled, ...suspects]));
    return {
      node,
      offsets: joined(ranges),
      suspects,
      filled,
      chain,
    };
  });
  for (const stretch of comparableStretches(copies)) {
    const keyOf = (offsets: readonly Stretch[]): string =>
      overlapping(offsets, stretch).flatMap(edgesOf).join();
    const dissenters = (group: typeof holders): string[] =>
      minorityOf(
        new Map([...stretch.digests].filter(([name]) => group.some(({ node }) => node === name))),
      );
    for (const peers of groupBy(holders, ({ offsets }) => keyOf(offsets)).values()) {
      if (dissenters(peers).length === 0) continue;
      const parts = overlapping(itemAt(peers, 0).offsets, stretch);
      // What stands behind a seal may differ as it likes.
      const isDue = !seal || parts.every(({ last }) => last < seal.endOffset);
      if (!isDue || peers.some(({ chain }) => allWithout(parts, chain).length > 0))
        (stretch.first === stretch.last ? singles : doubts).push(...parts);
      const parties = isDue ? peers.filter(({ suspects }) => keyOf(suspects) === '') : [];
      for (const rivals of groupBy(parties, ({ filled }) => keyOf(filled)).values()) {
        const nodes = dissenters(rivals);
        // On a tie the first copy is as good as the others, and gives.
        const { node: from } =
          rivals.find(({ node }) => !nodes.includes(node)) ?? itemAt(rivals, 0);
        for (const node of nodes)
          if (node !== from) disputes.push(...parts.map((part) => ({ node, from, ...part })));
      }
    }
  }
  const notKnown = (what: NotKnown['what'], stretches: readonly Stretch[]): NotKnown[] => {
    const offsets = joined(stretches);
    const dueOffsets = seal
      ? overlapping(offsets, { first: seal.startOffset, last: seal.endOffset - 1n })
      : offsets;
    return dueOffsets.map((stretch) => ({ what, ...stretch }));
  };
  const pairs = [...groupBy(disputes, ({ node, from }) => `${node} ${from}`).values()];
  return {
    disputes: pairs.flatMap((pair) =>
      joined(pair).map((part) => ({ ...itemAt(pair, 0), ...part })),
    ),
    doubts: [...notKnown('same_records', doubts), ...notKnown('true_record', singles)],
  };
}

/** The ranges of a copy that another one has digested together with more records. */
export function uncheckedIn({ ranges }: Digests, copies: readonly Digests[]): Stretch[] {
  return joined(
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
