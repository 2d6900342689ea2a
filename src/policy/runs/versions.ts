import type { Steps } from '../../basics/steps.js';
import { sweepRuns, type Span } from '../model/choice.js';
import type { Run } from './catalogue.js';
import { compareRuns } from './compare-runs.js';
import { RunCursor, type FileBytes } from './run-cursor.js';
import type { Version } from './span.js';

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
): Steps<Span<Version>[]> {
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
