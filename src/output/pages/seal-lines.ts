import type { UnreachedSegment } from '../../policy/seal/seal-standing.js';
import { paragraph, paragraphs } from '../prose.js';
import { type Style } from '../style.js';
import { count, number, firstOf, numberOr } from '../words.js';

/** Limit for text output. JSON output lists every segment. */
const SHOWN = 10;
const ALARM = 'NO COMPLETE COPY';

/** Warns about segments where no copy reaches the sealed length. Empty if there are none. */
export function unreachedText(segments: readonly UnreachedSegment[], style: Style): string {
  if (segments.length === 0) return '';
  const heads = firstOf(
    segments.map(headOf),
    SHOWN,
    (rest) => `${ALARM} of ${count(rest, 'more segment')}.`,
  );
  const advice =
    'Backfill needs a complete copy, so it cannot fix this. Back up every copy. Do not start the nodes: they may ' +
    'discard the remaining records. Run malachi diagnose --plan-out to see whether the copies together contain every record.';
  return style.chalk.red.bold(paragraphs(heads, style)) + paragraph(advice, style);
}

function headOf({ segment, length, byteSize, best, unknown }: UnreachedSegment): string {
  const has =
    best === null
      ? 'no copy matches the seal'
      : best.records === null
        ? `the best copy, on ${best.replica}, has at most ${numberOr('?', best.bytes)} of ${number(byteSize)} bytes`
        : `the best copy, on ${best.replica}, has ${number(best.records)} of ${count(length, 'record')}`;
  const others = unknown.length > 0 ? ` (not checked: ${unknown.join(', ')})` : '';
  return `${ALARM} of ${segment}: ${has}${others}.`;
}
