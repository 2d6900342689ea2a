import type { SegmentRecord } from '../../format/frame/frame.js';
import { DEFAULT_PAGE_BYTES } from '../defaults.js';
import type { ReadLimits, RecordPage } from '../page.js';
import type { SegmentFiles } from '../segment-files.js';
import { larger } from '../../basics/bigints.js';

/**
 * - `limit`: a read limit was reached; more records may follow
 * - `end`: the end of the log
 * - `gap`: the records from here to the start of the next file are corrupt or missing. A hole that a manifest declares is no gap.
 */
type LogPageEnd = 'limit' | 'end' | 'gap';

export interface LogPage {
  readonly records: readonly SegmentRecord[];
  readonly end: LogPageEnd;
  /** Total size of the records' frames. */
  readonly bytes: number;
}

/**
 * Reads one page across the files of a log. Each file should end at the next file's base offset.
 * @param logFiles sorted by base offset.
 * @param read reads a page from one file.
 */
export function readAcross(
  logFiles: readonly SegmentFiles[],
  read: (files: SegmentFiles, from: bigint, limits: ReadLimits) => RecordPage,
  fromOffset: bigint,
  limits: ReadLimits,
): LogPage {
  const { maxRecords = Infinity, maxBytes = DEFAULT_PAGE_BYTES } = limits;
  const records: SegmentRecord[] = [];
  let bytes = 0;
  let at = Math.max(
    0,
    logFiles.findLastIndex(({ baseOffset }) => baseOffset <= fromOffset),
  );
  for (let files = logFiles[at]; files; files = logFiles[++at]) {
    const allowance = { maxRecords: maxRecords - records.length, maxBytes: maxBytes - bytes };
    if (allowance.maxRecords < 1 || (allowance.maxBytes < 1 && records.length > 0)) {
      return { records, end: 'limit', bytes };
    }
    const page = read(files, fromOffset, allowance);
    // Each file returns its first record regardless of size, but only the first record of the
    // combined page may exceed the limit.
    if (records.length > 0 && page.bytes > allowance.maxBytes)
      return { records, end: 'limit', bytes };
    for (const record of page.records) records.push(record);
    bytes += page.bytes;
    if (page.end === 'limit') return { records, end: 'limit', bytes };

    const next = logFiles[at + 1];
    const isComplete = next ? endOfPage(page, fromOffset) >= next.baseOffset : page.end === 'end';
    if (!isComplete) return { records, end: 'gap', bytes };
  }
  return { records, end: 'end', bytes };
}

/** The offset after the last record or hole of a page. */
function endOfPage({ records, holes }: RecordPage, fromOffset: bigint): bigint {
  const lastRecord = records.at(-1);
  const lastHole = holes?.at(-1);
  const recordsEnd = lastRecord ? lastRecord.offset + 1n : fromOffset;
  return lastHole ? larger(recordsEnd, lastHole.from + lastHole.count) : recordsEnd;
}
