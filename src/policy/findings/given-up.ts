import { groupBy } from '../../basics/lists.js';
import type { CopyHolding } from '../model/copy-holding.js';
import { joined, countOffsets, type Stretch } from '../common/offset-ranges.js';
import { count, offsetsText, sentenceList } from '../../basics/counting.js';
import type { Explanation } from './finding.js';

export const filledRecords: Explanation = {
  term: 'filled',
  aliases: ['fill-lost', 'given up', 'filled_records'],
  summary: 'a lost record was given up, and an empty one stands in its place',
  what:
    'With --fill-lost the place of a record that is whole nowhere takes one without key and value, which the header ' +
    'malachi-repair pads to the lost size. All records behind it stay readable, and the copy is healthy.',
  node: 'It serves the empty record as any other: code that parses every value may fail on it.',
  next: 'Tell the offsets to whoever parses the values. "malachi repair --donor" puts the real record back; "malachi restore" undoes it.',
};

/** Offsets of a segment that have empty records in the places of lost ones. */
export interface GivenUp extends Stretch {
  readonly segment: string;
}

export function givenUpIn({
  segment,
  copies,
}: {
  readonly segment: string;
  readonly copies: ReadonlyMap<string, CopyHolding>;
}): GivenUp[] {
  return joined([...copies.values()].flatMap(({ filled = [] }) => filled)).map((stretch) => ({
    segment,
    ...stretch,
  }));
}

const SHOWN = 10;

/** One sentence on what was given up, however many copies tell of it; none if nothing was. */
export function givenUpLines(givenUp: readonly GivenUp[]): string[] {
  const parts = [...groupBy(givenUp, ({ segment }) => segment)].flatMap(([segment, stretches]) =>
    joined(stretches).map((stretch) => ({ segment, ...stretch })),
  );
  if (parts.length === 0) return [];
  const places = parts.slice(0, SHOWN).map((place) => `${offsetsText(place)} of ${place.segment}`);
  if (parts.length > SHOWN) places.push('more that --json names');
  return [
    `Given up, and filled with ${count(countOffsets(parts), 'empty record')}: ${sentenceList(places)}.`,
  ];
}
