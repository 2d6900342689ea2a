import type { UnreachedSegment } from '../../policy/seal/seal-standing.js';
import { paragraph, paragraphs } from '../prose.js';
import { type Style } from '../style.js';
import { count, number, firstOf, numberOr } from '../words.js';

/** Of a list so many are shown to a person; a program gets all. */
const SHOWN = 10;
const ALARM = 'NO COPY REACHES THE SEAL';

/** Says loudly which segments no copy reaches, and what not to do then; empty if there is none. */
export function unreachedText(segments: readonly UnreachedSegment[], style: Style): string {
  if (segments.length === 0) return '';
  const heads = firstOf(
    segments.map(headOf),
    SHOWN,
    (rest) => `${ALARM} of ${count(rest, 'more segment')}.`,
  );
  const advice =
    'No copy alone can fill the others, so no backfill helps. Keep every copy, and do not start the nodes: they may ' +
    'discard what is left. malachi diagnose tells whether all copies together hold every record.';
  return style.chalk.red.bold(paragraphs(heads, style)) + paragraph(advice, style);
}

function headOf({ segment, length, byteSize, best, unknown }: UnreachedSegment): string {
  const has =
    best === null
      ? 'none holds what is recorded'
      : best.records === null
        ? `the best one, on ${best.replica}, has at most ${numberOr('?', best.bytes)} of ${number(byteSize)} bytes`
        : `the best one, on ${best.replica}, has ${number(best.records)} of ${count(length, 'record')}`;
  const others = unknown.length > 0 ? ` (not looked at: ${unknown.join(', ')})` : '';
  return `${ALARM} of ${segment}: ${has}${others}.`;
}
