import { number } from '../../basics/counting.js';
import type { State } from '../data/diagnosis-model.js';
import type { Overview } from '../data/model.js';
import type { SegmentTable } from './segment-table.js';

/** The width of a badge's symbol and padding, in characters. */
const BADGE_EXTRA = 4;

/**
 * The longest content of each column in characters, as the variables of matrix.css. The browser
 * cannot size the columns itself, because most rows are not rendered.
 */
export function columnSizes(
  { segmentStates, copyStates, counts, lostRecords }: Overview,
  { longestName, longestOverrun, problemCopies }: SegmentTable,
  nodeLabels: readonly string[],
): Record<string, string> {
  const loss = longest(lostRecords.map(({ records }) => `${number(records)} unrecoverable`));
  const copy = longestBadge(copyStates, problemCopies) + longestOverrun;
  return {
    '--nodes': String(nodeLabels.length),
    '--name-length': String(longestName),
    '--state-length': String(longestBadge(segmentStates, counts) + loss),
    '--node-length': String(Math.max(copy, longest(nodeLabels))),
  };
}

function longestBadge(states: readonly State[], counts: readonly number[]): number {
  return longest(states.filter((_, at) => counts[at]).map(({ word }) => word)) + BADGE_EXTRA;
}

function longest(texts: readonly string[]): number {
  return texts.reduce((most, { length }) => Math.max(most, length), 0);
}
