import type { Interruptible } from '../../basics/interruptible.js';
import { sweepRuns, type Span } from '../model/choice.js';
import type { Run } from './catalogue.js';
import { compareRuns } from './compare-runs.js';
import { RunCursor, type FileBytes } from './run-cursor.js';
import type { Version } from './span.js';

/**
 * Finds the distinct versions of the records in `[start, end)` and the runs that have each. Only
 * overlapping runs are compared: in large chunks while they agree, then record by record.
 * Periodically yields the number of bytes compared.
 *
 * @param cuts additional offsets at which to split spans.
 */
export function* findVersions(
  runs: readonly Run[],
  start: bigint,
  end: bigint,
  cuts: readonly bigint[],
  bytesOf: FileBytes,
): Interruptible<Span<Version>[]> {
  const spans: Span<Version>[] = [];
  let cursors = new Map<Run, RunCursor>();
  for (const part of sweepRuns(runs, start, end, cuts)) {
    cursors = new Map(
      part.runs.map((run) => [run, cursors.get(run) ?? new RunCursor(run, bytesOf)]),
    );
    for (const cursor of cursors.values()) cursor.seekOffset(part.first);
    for (const span of yield* compareRuns([...cursors.values()], part.first, part.end))
      spans.push(span);
  }
  return spans;
}
