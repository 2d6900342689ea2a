import { compareBigints, larger } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import { minorityOf } from '../../common/minority.js';
import { DifferingRuns, type DifferingRun } from '../model/differing-run.js';
import type { DigestedRange } from '../model/digested-range.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';

/** The digested ranges of one copy, in offset order. */
export interface CopyRanges {
  readonly node: string;
  readonly ranges: readonly DigestedRange[];
}

/**
 * Finds differences between copies at the granularity of digested ranges. Ranges that partly
 * overlap are compared as one.
 */
export function differByRanges(copies: readonly CopyRanges[]): DifferingRun[] {
  const differences = new DifferingRuns();
  for (const { first, last, digests } of comparableRanges(copies)) {
    differences.add(first, last, minorityOf(digests));
  }
  return differences.runs;
}

export interface ComparableRange extends OffsetRange {
  /** A comparison key per node. Equal keys mean identical records. */
  readonly digests: ReadonlyMap<string, string>;
}

/** Yields the smallest ranges over which the copies' digests are comparable. */
export function* comparableRanges(copies: readonly CopyRanges[]): Generator<ComparableRange> {
  const ranges = copies
    .flatMap(({ node, ranges }) => ranges.map((range) => ({ node, ...range })))
    .sort((a, b) => compareBigints(a.first, b.first));
  for (let at = 0; at < ranges.length;) {
    const { first } = itemAt(ranges, at);
    const digests = new Map(copies.map(({ node }) => [node, '']));
    let last = first;
    for (let range; (range = ranges[at]) && range.first <= last; at++) {
      digests.set(
        range.node,
        `${digests.get(range.node)}${range.first} ${range.last} ${range.bytes} ${range.sha256} `,
      );
      last = larger(last, range.last);
    }
    yield { first, last, digests };
  }
}
