import type { Interruptible } from '../../basics/interruptible.js';
import { BATCH_FRONT_BYTES, parseBatchHead } from '../../format/batch/batch-head.js';
import { decodeEntries, someEntry, type Entries } from '../../format/batch/entries.js';
import { walkBatches } from '../../format/batch/walk-batches.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { LoadedBytes } from '../../format/scan/loaded-bytes.js';
import { matchesFilter, type RecordFilter } from './record-filter.js';

/**
 * Returns the offset from which a search must read a batch file: that of the first batch that
 * matches or cannot be decoded, or else of the last valid batch. Testing entries in place is
 * several times faster than converting them to record frames. Yields positions in the file.
 */
export function* skipBatchesWithoutMatch(
  file: ByteSource,
  kernel: FrameKernel,
  baseOffset: bigint,
  filter: RecordFilter,
): Interruptible<bigint> {
  const search = { offset: baseOffset, isDone: false };
  const onValidBytes = (bytes: Uint8Array): void => {
    let rest = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    while (rest.length > 0 && !search.isDone) {
      const head = parseBatchHead(rest.subarray(0, BATCH_FRONT_BYTES), rest.length);
      if (typeof head === 'string') throw new RangeError(`expected a valid batch, found ${head}`);
      const entries = decodeEntries(rest.subarray(0, head.bytes), head);
      search.offset = head.offset;
      search.isDone = entries === null || hasMatch(entries, filter);
      rest = rest.subarray(head.bytes);
    }
  };
  for (const position of walkBatches(file, kernel, { baseOffset, parse: false, onValidBytes })) {
    if (search.isDone) break;
    yield position;
  }
  return search.offset;
}

function hasMatch(entries: Entries, filter: RecordFilter): boolean {
  const source = new LoadedBytes(entries.bytes, 0);
  return someEntry(entries, (entry) => matchesFilter(filter, source, entry));
}
