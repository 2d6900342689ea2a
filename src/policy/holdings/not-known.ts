import type { Seal } from '../seal-decision.js';
import type { NotKnown } from './apart.js';
import type { Holdings } from './holdings.js';
import type { Stretch } from './stretches.js';
import { joined, overlapping } from './stretches.js';

type Ranged = Pick<Holdings, 'ranges'>;

/** Tells what the ranges of a segment's copies leave open. */
export function notKnownOf(copies: readonly Ranged[], seal: Seal | null): NotKnown[] {
  const unchecked = joined(copies.flatMap((copy) => uncheckedIn(copy, copies)));
  const due = seal
    ? overlapping(unchecked, { first: seal.startOffset, last: seal.endOffset - 1n })
    : unchecked;
  const records = due.map((stretch): NotKnown => ({ what: 'same_records', ...stretch }));
  if (!seal) return records;
  const last = seal.endOffset - 1n;
  const atEnd = copies.flatMap(({ ranges }) =>
    ranges.filter((range) => range.first <= last && last <= range.last),
  );
  const [some] = atEnd;
  if (!some || atEnd.some((range) => range.last === last)) return records;
  return [...records, { what: 'byte_size', first: some.first, last }];
}

/** The ranges of a copy that another one has digested together with more records. */
export function uncheckedIn({ ranges }: Ranged, copies: readonly Ranged[]): Stretch[] {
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
