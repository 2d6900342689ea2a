/* Explains why a list has the wrong length, by aligning its elements with the expected ones. */
import { itemAt, sumOf } from '../../basics/lists.js';
import { isObject } from '../../json/json-node.js';
import { missingFrom, type Difference } from './json-containment.js';

/** The pointer of a removed element ends in its position in the expected list. */
export interface ListChange extends Difference {
  readonly change: 'added' | 'removed' | 'modified';
}

export interface ExplainedDifference extends Difference {
  /** Set if both values are lists. */
  readonly changes?: readonly ListChange[];
}

/** Like `missingFrom`, and lists the changes of each list that has the wrong length. */
export function explainedDifferences(
  pattern: unknown,
  document: unknown,
  pointer = '',
): ExplainedDifference[] {
  return missingFrom(pattern, document, pointer).map((difference) => {
    const { expected, found } = difference;
    if (!Array.isArray(expected) || !Array.isArray(found)) return difference;
    return { ...difference, changes: listChanges(expected, found, difference.pointer) };
  });
}

function listChanges(expected: unknown[], found: unknown[], pointer: string): ListChange[] {
  const changes: ListChange[] = [];
  let nextExpected = 0;
  let nextFound = 0;
  const skipTo = ([expectedAt, foundAt]: Pair): void => {
    for (; nextExpected < expectedAt; nextExpected++) {
      const values = { expected: expected[nextExpected], found: undefined };
      changes.push({ change: 'removed', pointer: `${pointer}/${nextExpected}`, ...values });
    }
    for (; nextFound < foundAt; nextFound++) {
      const values = { expected: undefined, found: withKeysFirst(expected[0], found[nextFound]) };
      changes.push({ change: 'added', pointer: `${pointer}/${nextFound}`, ...values });
    }
  };
  for (const pair of align(expected, found)) {
    skipTo(pair);
    const index = nextFound++;
    const pattern = expected[nextExpected++];
    for (const one of explainedDifferences(pattern, found[index], `${pointer}/${index}`))
      for (const change of one.changes ?? [{ change: 'modified' as const, ...one }])
        changes.push(change);
  }
  skipTo([expected.length, found.length]);
  return changes;
}

/** A reader recognizes an element by the keys that the case lists, and text output cuts off the rest. */
function withKeysFirst(pattern: unknown, element: unknown): unknown {
  if (!isObject(pattern) || !isObject(element)) return element;
  const keys = Object.keys(pattern).filter((key) => Object.hasOwn(element, key));
  return { ...Object.fromEntries(keys.map((key) => [key, element[key]])), ...element };
}

/** The positions of one element in the expected list and in the actual list. */
type Pair = readonly [expected: number, found: number];

/** Bounds the time of an alignment. Beyond it, the differing elements are paired by position. */
const MAX_COMPARISONS = 40_000;

/** Pairs the elements that correspond, in order. */
function align(expected: unknown[], found: unknown[]): Pair[] {
  const matches = (pattern: unknown, value: unknown) => missingFrom(pattern, value).length === 0;
  const shorter = Math.min(expected.length, found.length);
  let head = 0;
  while (head < shorter && matches(expected[head], found[head])) head++;
  let tail = 0;
  while (head + tail < shorter && matches(expected.at(-1 - tail), found.at(-1 - tail))) tail++;

  const patterns = expected.slice(head, expected.length - tail);
  const values = found.slice(head, found.length - tail);
  const middle =
    patterns.length * values.length > MAX_COMPARISONS
      ? consecutivePairs([0, 0], shorter - head - tail)
      : mostSimilarPairs(patterns, values);
  return [
    ...consecutivePairs([0, 0], head),
    ...middle.map(([expectedAt, foundAt]): Pair => [head + expectedAt, head + foundAt]),
    ...consecutivePairs([expected.length - tail, found.length - tail], tail),
  ];
}

function consecutivePairs([expectedAt, foundAt]: Pair, length: number): Pair[] {
  return Array.from({ length }, (_, at) => [expectedAt + at, foundAt + at]);
}

/** Finds the common subsequence with the highest total similarity. */
function mostSimilarPairs(patterns: unknown[], values: unknown[]): Pair[] {
  const width = values.length + 1;
  /** The best total for the patterns from `row` on, and the values from `column` on. */
  const totals = new Float64Array((patterns.length + 1) * width);
  const totalAt = (row: number, column: number): number => itemAt(totals, row * width + column);
  for (let row = patterns.length - 1; row >= 0; row--) {
    for (let column = values.length - 1; column >= 0; column--) {
      const paired = similarity(patterns[row], values[column]) + totalAt(row + 1, column + 1);
      const unpaired = Math.max(totalAt(row + 1, column), totalAt(row, column + 1));
      totals[row * width + column] = Math.max(paired, unpaired);
    }
  }

  const pairs: Pair[] = [];
  for (let row = 0, column = 0; row < patterns.length && column < values.length;) {
    if (totalAt(row, column) === totalAt(row + 1, column)) row++;
    else if (totalAt(row, column) === totalAt(row, column + 1)) column++;
    else pairs.push([row++, column++]);
  }
  return pairs;
}

/** From 0 if a value has nothing in common with a pattern, to 1 if it matches. */
function similarity(pattern: unknown, value: unknown): number {
  if (!isObject(pattern) || !isObject(value) || Object.keys(pattern).length === 0)
    return missingFrom(pattern, value).length === 0 ? 1 : 0;
  const entries = Object.entries(pattern);
  return sumOf(entries, ([key, part]) => similarity(part, value[key])) / entries.length;
}
