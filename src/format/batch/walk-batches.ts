import type { Interruptible } from '../../basics/interruptible.js';
import { crc32OfBoth } from '../frame/crc32-combine.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { ScanState } from '../kernel/scan-state.js';
import type { ByteSource } from '../scan/byte-source.js';
import type { Halt } from '../scan/halt.js';
import { zerosReachEnd, type WalkOptions, type WalkResult } from '../scan/walk.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_MAGIC,
  parseBatchHead,
  BATCH_HEADER_BYTES,
  FIXED_BODY_BYTES,
  batchChecksumMatches,
  readBatchTotals,
  type BatchHead,
  type BatchTotals,
} from './batch-head.js';
import { entriesAsFrames, decodeEntries } from './entries.js';
import { SlidingWindow } from '../scan/sliding-window.js';

/** The batch equivalent of `walkSteps`. Stops before a batch that would exceed the record limit. */
export function* walkBatches(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Interruptible<WalkResult<Halt | 'limit'>> {
  const { state = new ScanState(options.baseOffset), recordLimit = Infinity, from = 0 } = options;
  const window = new SlidingWindow(source, kernel.window);
  let position = from;
  /** Batches before this position skip the fast path and are checked individually. */
  let slowPathEnd = from;
  let reportedPosition = from;
  const endWith = (halt: Halt | 'limit'): WalkResult<Halt | 'limit'> => {
    if (position > from) state.lastOffset = state.nextOffset - 1n;
    return { halt, validBytes: position, state };
  };
  while (position < source.size) {
    if (position - reportedPosition >= kernel.window.length) yield (reportedPosition = position);
    const leftBytes = source.size - position;
    const head = parseBatchHead(
      window.bytes(position, Math.min(leftBytes, BATCH_FRONT_BYTES)),
      leftBytes,
    );
    if (head === 'blank') {
      return endWith(
        (yield* zerosReachEnd(source, kernel.window, position)) ? 'blank' : 'bad_magic',
      );
    }
    if (typeof head === 'string') return endWith(head);
    if (position >= slowPathEnd && head.codec === 'none' && head.bytes <= kernel.window.length) {
      const bytes = window.from(position, head.bytes);
      const takenBytes = takePlainBatches(kernel, bytes, position, state, options);
      position += takenBytes;
      if (takenBytes > 0) continue;
      // Without this, every unusual batch could trigger another scan of the rest of the window.
      slowPathEnd = position + bytes.length;
    }
    if (!batchChecksumMatches(window, position, head)) return endWith('bad_crc');
    if (head.fault) return endWith(head.fault);
    if (head.offset !== state.nextOffset) return endWith('bad_offset');
    if (state.records + head.records > recordLimit) return endWith('limit');
    takeBatch(window.bytes(position, head.bytes), head, position, state, options);
    position += head.bytes;
  }
  return endWith('eof');
}

/**
 * Fast path: consumes the leading batches that the kernel can validate in bulk. `bytes` must be a
 * slice of the kernel's window.
 * @returns the number of bytes consumed.
 */
function takePlainBatches(
  kernel: FrameKernel,
  bytes: Buffer,
  position: number,
  state: ScanState,
  { recordLimit = Infinity, sidecar, content, onValidBytes }: WalkOptions,
): number {
  const start = bytes.byteOffset - kernel.window.byteOffset;
  const plain = kernel.findPlainBatches?.(start, start + bytes.length);
  if (!plain || !kernel.countStamps) return 0;

  const end = plain.end - start;
  const view = new DataView(bytes.buffer, bytes.byteOffset, end);
  let at = 0;
  while (at < end && view.getBigUint64(at + BATCH_MAGIC.length) === state.nextOffset) {
    const batch = readBatchTotals(view, at);
    const fixedChecksum = kernel.checksum(start + at + BATCH_HEADER_BYTES, FIXED_BODY_BYTES);
    if (crc32OfBoth(fixedChecksum, batch.entriesChecksum, batch.entriesBytes) !== batch.checksum)
      break;
    if (state.records + batch.records > recordLimit) break;
    sidecar?.offer(bytes, position + at, at + BATCH_MAGIC.length);
    content?.addBatch(batch);
    count(state, batch);
    at += batch.bytes;
  }
  if (plain.mayHaveStamps) content?.stamps.add(kernel.countStamps('batch', start, start + at));
  if (at > 0) onValidBytes?.(bytes.subarray(0, at));
  return at;
}

function takeBatch(
  frame: Buffer,
  head: BatchHead,
  position: number,
  state: ScanState,
  options: WalkOptions,
): void {
  const { offset, records } = head;
  const entries = options.onUnreadable || options.content ? decodeEntries(frame, head) : null;
  if (entries?.mayHaveStamps) options.content?.stamps.addEntries(entries.bytes);
  if (options.onUnreadable) {
    if (!entries) options.onUnreadable({ position, firstOffset: offset, records });
    else if (entries.hasEmpty) options.filled?.look(entriesAsFrames(entries, offset));
    options.filled?.endBatch(head);
  }
  options.onValidBytes?.(frame);
  options.sidecar?.offer(frame, position, BATCH_MAGIC.length);
  options.content?.addBatch(head);
  count(state, head);
}

function count(state: ScanState, { records, logicalBytes }: BatchTotals): void {
  state.firstOffset ??= state.nextOffset;
  state.records += records;
  state.batches++;
  state.batchedBytes += logicalBytes;
}
