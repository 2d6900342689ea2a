import type { CopyHolding } from '../model/copy-holding.js';
import { mergeRanges, countOffsets, type OffsetRange } from '../../../basics/offset-ranges.js';
import { count, offsetsText, sentenceList } from '../../../basics/counting.js';
import type { Explanation } from './finding.js';

export const filledRecords: Explanation = {
  term: 'filled',
  aliases: ['fill-lost', 'filled_records', 'placeholder', 'placeholders'],
  summary: 'an unrecoverable record was replaced with an empty placeholder',
  what:
    '--fill-lost writes a record with no key or value, padded to the original size with a malachi-repair header. ' +
    'Later records become readable, and the copy is healthy.',
  node: 'The node serves the placeholder like any other record. Consumers that parse every value may fail on it.',
  next: 'Report the offsets to the owners of the consumers. If you find the original record, restore it with "malachi repair --donor". To undo the repair, run "malachi restore".',
};

/** A range of placeholder records in a segment. */
export interface PlaceholderRange extends OffsetRange {
  readonly segment: string;
}

export function placeholderRangesIn({
  segment,
  copies,
}: {
  readonly segment: string;
  readonly copies: ReadonlyMap<string, CopyHolding>;
}): PlaceholderRange[] {
  return mergeRanges([...copies.values()].flatMap(({ filled = [] }) => filled)).map((range) => ({
    segment,
    ...range,
  }));
}

const SHOWN = 10;

/** Summarizes the placeholders in at most one line, counting each offset once. */
export function placeholderLines(placeholders: readonly PlaceholderRange[]): string[] {
  const parts = [...Map.groupBy(placeholders, ({ segment }) => segment)].flatMap(
    ([segment, ranges]) => mergeRanges(ranges).map((range) => ({ segment, ...range })),
  );
  if (parts.length === 0) return [];
  const places = parts.slice(0, SHOWN).map((place) => `${offsetsText(place)} of ${place.segment}`);
  if (parts.length > SHOWN) places.push('more (see --json)');
  return [
    `Missing and replaced with ${count(countOffsets(parts), 'placeholder')}: ${sentenceList(places)}.`,
  ];
}
