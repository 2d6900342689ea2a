import { number, sentenceList } from '../../basics/counting.js';
import { firstOf } from '../words.js';

export const MAX_NAMES = 3;

/** Lists the first names in the review of a plan, and counts the rest. */
export function listOf(names: readonly string[], showsAll = false): string {
  return sentenceList(
    firstOf(names, showsAll ? Infinity : MAX_NAMES, (rest) => `${number(rest)} more`),
  );
}
