import type { Steps } from '../../basics/steps.js';
import type { Run } from './catalogue.js';
import { endOf } from './catalogue.js';
import { compareRuns } from './compare-runs.js';
import type { FileBytes } from './run-cursor.js';
import { RunCursor } from './run-cursor.js';
import type { Span } from './span.js';

/**
 * Goes through a range of offsets and tells who holds which records, and where they differ. Only where two
 * or more hold the same offsets are bytes read: large pieces at a time while they agree, record by record
 * where they do not. Yields the bytes that were compared, now and then.
 *
 * @param cuts offsets at which a span is to end in any case.
 */
export function* findVersions(
  runs: readonly Run[],
  start: bigint,
  end: bigint,
  cuts: readonly bigint[],
  bytesOf: FileBytes,
): Steps<Span[]> {
  const inRange = runs.filter((run) => run.firstOffset < end && endOf(run) > start);
  inRange.sort((a, b) => compare(a.firstOffset, b.firstOffset) || a.file - b.file);
  const edges = edgesOf(inRange, start, end, cuts);
  const spans: Span[] = [];
  const cursors = new Map<Run, RunCursor>();
  let next = 0;
  for (const [at, first] of edges.entries()) {
    const last = edges[at + 1];
    if (last === undefined) break;
    for (; (inRange[next]?.firstOffset ?? end) <= first; next++) {
      const run = inRange[next];
      if (run) cursors.set(run, new RunCursor(run, bytesOf));
    }
    for (const run of cursors.keys()) if (endOf(run) <= first) cursors.delete(run);
    const active = [...cursors.values()];
    for (const cursor of active) cursor.seekOffset(first);
    for (const span of yield* compareRuns(active, first, last)) spans.push(span);
  }
  return spans;
}

/** Every offset at which the set of runs changes, and the cuts, in order; start and end included. */
function edgesOf(
  runs: readonly Run[],
  start: bigint,
  end: bigint,
  cuts: readonly bigint[],
): bigint[] {
  const all = new Set([start, end]);
  const add = (offset: bigint): void => {
    if (offset > start && offset < end) all.add(offset);
  };
  for (const run of runs) {
    add(run.firstOffset);
    add(endOf(run));
  }
  cuts.forEach(add);
  return [...all].sort(compare);
}

function compare(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
