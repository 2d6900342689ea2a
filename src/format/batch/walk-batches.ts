import type { FrameKernel } from '../kernel/frame-kernel.js';
import { ScanState } from '../kernel/scan-state.js';
import type { ByteSource } from '../scan/byte-source.js';
import type { Halt } from '../scan/halt.js';
import type { WalkOptions, WalkResult } from '../scan/walk.js';
import { zerosReachEnd } from '../scan/walk.js';
import { BATCH_FRONT_BYTES, BATCH_MAGIC, judgeBatchFront } from './batch-head.js';
import type { BatchHead } from './batch-head.js';
import { entriesAsFrames, entriesOf } from './entries.js';
import { SlidingWindow } from './sliding-window.js';

/** As `walkSteps`, over batches. A record limit ends it in front of the batch that reaches past it. */
export function* walkBatches(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Generator<number, WalkResult<Halt | 'limit'>> {
  const { state = new ScanState(options.baseOffset), recordLimit = Infinity, from = 0 } = options;
  const window = new SlidingWindow(source, kernel.window);
  let position = from;
  let toldPosition = from;
  const ended = (halt: Halt | 'limit'): WalkResult<Halt | 'limit'> => ({
    halt,
    validBytes: position,
    state,
  });
  while (position < source.size) {
    const left = source.size - position;
    const head = judgeBatchFront(window.bytes(position, Math.min(left, BATCH_FRONT_BYTES)), left);
    if (head === 'blank') {
      return ended((yield* zerosReachEnd(source, kernel.window, position)) ? 'blank' : 'bad_magic');
    }
    if (typeof head === 'string') return ended(head);
    if (!window.checksumHolds(position, head)) return ended('bad_crc');
    if (head.fault) return ended(head.fault);
    if (head.offset !== state.nextOffset) return ended('bad_offset');
    if (state.records + head.records > recordLimit) return ended('limit');
    takeBatch(window.bytes(position, head.bytes), head, position, state, options);
    position += head.bytes;
    if (position - toldPosition >= kernel.window.length) yield (toldPosition = position);
  }
  return ended('eof');
}

function takeBatch(
  frame: Buffer,
  head: BatchHead,
  position: number,
  state: ScanState,
  options: WalkOptions,
): void {
  const { offset, records } = head;
  if (options.onUnreadable) {
    const entries = entriesOf(frame, head);
    if (!entries) options.onUnreadable({ position, firstOffset: offset, records });
    else if (entries.hasEmpty) options.filled?.look(entriesAsFrames(entries, offset));
  }
  options.onValidBytes?.(frame);
  options.sidecar?.offer(frame.subarray(BATCH_MAGIC.length), position);
  options.content?.addBatch(head);
  state.firstOffset ??= offset;
  state.records += records;
  state.lastOffset = state.nextOffset - 1n;
  state.batches++;
  state.batchedBytes += head.logicalBytes;
}
