/* Reads a page of records from a file with declared holes. Like the server, it reads one readable stretch at a time. */
import { formatOf } from '../format/frame-format.js';
import type { SegmentRecord } from '../format/frame/frame.js';
import { sliceSource, type ByteSource } from '../format/scan/byte-source.js';
import type { DeclaredHole } from '../format/sidecar/holes.js';
import { DEFAULT_PAGE_BYTES } from './defaults.js';
import { readPage, type ReadLimits, type RecordPage } from './page.js';

/**
 * Like `readPage`, but continues after each hole. An offset inside a hole reads from the first record after it.
 * @throws RangeError if a limit is below 1. @throws StorageError
 */
export function readPageAcrossHoles(
  file: ByteSource,
  { baseOffset, holes }: { readonly baseOffset: bigint; readonly holes: readonly DeclaredHole[] },
  fromOffset: bigint,
  { maxRecords = Infinity, maxBytes = DEFAULT_PAGE_BYTES }: ReadLimits = {},
): RecordPage {
  const format = formatOf(file);
  const records: SegmentRecord[] = [];
  const skipped: DeclaredHole[] = [];
  let bytes = 0;
  let start = { offset: baseOffset, position: 0 };

  /** Adds the records from `start` to the byte `end`, and returns why they ended. */
  const readStretch = (end: number): RecordPage['end'] => {
    const allowance = { maxRecords: maxRecords - records.length, maxBytes: maxBytes - bytes };
    const hasRecords = records.length > 0;
    if (hasRecords && (allowance.maxRecords < 1 || allowance.maxBytes < 1)) return 'limit';

    const view = format.view(sliceSource(file, start.position, end), start.offset);
    const page = readPage(view, null, fromOffset, allowance);

    // Only the first record of the whole page may exceed the limit.
    if (hasRecords && page.bytes > allowance.maxBytes) return 'limit';
    for (const record of page.records) records.push(record);
    bytes += page.bytes;
    return page.end;
  };
  const pageEnding = (end: RecordPage['end']): RecordPage => ({
    records,
    end,
    bytes,
    ...(skipped.length > 0 && { holes: skipped }),
  });

  for (const hole of holes) {
    const holeEnd = hole.from + hole.count;
    if (fromOffset < hole.from && start.offset < hole.from) {
      const end = readStretch(hole.resume);
      const reachesHole = end !== 'limit' && records.at(-1)?.offset === hole.from - 1n;
      if (!reachesHole) return pageEnding(end === 'limit' ? end : 'no_frame');
    }
    if (fromOffset < holeEnd) skipped.push(hole);
    start = { offset: holeEnd, position: hole.resume };
  }
  return pageEnding(readStretch(file.size));
}
