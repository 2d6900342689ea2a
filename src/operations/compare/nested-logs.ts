/* The log files in subdirectories of a segment's copies, which no node reads. */
import { strayFileProblem } from '../../engine/copies/stray-files.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { logsContinuing, nestedLog, type LocatedLog } from '../../policy/nodes/start/moved-logs.js';
import type { ComparedSegment } from '../../policy/segment/model/compare-verdict.js';
import { endOfLongest } from '../../policy/segment/model/copy-holding.js';
import { pathOfCopy, type CopyToCompare } from './copy-location.js';

interface ReadSegment {
  readonly segment: ComparedSegment;
  readonly copies: readonly CopyToCompare[];
  readonly readings: ReadonlyMap<string, CopyReading>;
}

export function nestedLogsOf({ segment, copies, readings }: ReadSegment): LocatedLog[] {
  return copies.flatMap((location) => {
    const reading = readings.get(location.node);
    if (!reading?.nestedLogs) return [];

    const copy = pathOfCopy(segment.segment, location, reading);
    return reading.nestedLogs.flatMap((file) => nestedLog(location.node, copy, file));
  });
}

/** Copies that have all lost their last file still match. If the segment is sealed, the seal shows that loss instead. */
export function movedLogProblems(read: ReadSegment): Problem[] {
  const { segment, control, copies } = read.segment;
  const nested = nestedLogsOf(read);
  if (nested.length === 0 || control?.state === 'sealed') return [];

  const offsets = { startOffset: control?.startOffset ?? null, nextOffset: endOfLongest(copies) };
  return logsContinuing({ segment, ...offsets }, nested).map(strayFileProblem);
}
