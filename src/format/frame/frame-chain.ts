import type { ByteSource } from '../scan/byte-source.js';
import type { Halt } from '../scan/halt.js';
import { LoadedBytes, loadBytes } from '../scan/loaded-bytes.js';
import { walkSteps } from '../scan/walk.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { FRAME_HEADER_BYTES } from './frame.js';
import { readStoredRecord, type StoredRecord } from './stored-record.js';

/** Consecutive valid frames. `source` is valid only until the generator is resumed. */
export interface ValidFrames {
  readonly source: ByteSource;
  /** Start of the first frame; `until` is the end of the last. */
  readonly from: number;
  readonly until: number;
}

/** Where and why a chain of valid frames ended. */
export interface ChainEnd {
  readonly halt: Halt;
  readonly validBytes: number;
  /** Offset stored in the last record. */
  readonly lastOffset: bigint | null;
  /** Whether the stored offsets count up from the expected first offset. */
  readonly isInSequence: boolean;
}

/**
 * Reads consecutive frames up to the first invalid frame, as recovery does. Yields runs of frames
 * and, periodically, the current position.
 * @param from must be a frame boundary.
 * @param firstOffset the offset that is expected at `from`. Another offset does not end the chain.
 */
export function* readChain(
  source: ByteSource,
  kernel: FrameKernel,
  from: number,
  firstOffset = 0n,
): Generator<ValidFrames | number, ChainEnd> {
  let memory: LoadedBytes | null = null;
  const onFrames = (frames: Uint8Array, position: number): void => {
    memory = new LoadedBytes(frames, position);
  };
  /** End of the last valid frame. Frames before `yieldedEnd` have already been yielded. */
  let validEnd = from;
  let yieldedEnd = from;
  const onReached = (_: number, position: number): void => {
    validEnd = position;
  };
  // A frame too large for memory is yielded as a separate run, backed by the file.
  const yieldPending = function* (until: number): Generator<ValidFrames> {
    if (until > yieldedEnd) yield { source, from: yieldedEnd, until };
    yieldedEnd = until;
  };
  const options = { baseOffset: firstOffset, from, parse: true, onFrames, onReached };
  const steps = walkSteps(source, kernel, options);
  for (;;) {
    const step = steps.next();
    const run = memory as LoadedBytes | null;
    memory = null;
    yield* yieldPending(run?.start ?? validEnd);
    if (step.done === true) {
      const { halt, validBytes, state } = step.value;
      return {
        halt,
        validBytes,
        lastOffset: state.lastOffset,
        isInSequence: state.outOfSequence === 0,
      };
    }
    if (run) {
      yield { source: run, from: run.start, until: run.size };
      yieldedEnd = run.size;
    } else {
      yield step.value;
    }
  }
}

/** The records of a run, in order. */
export function* recordsOf({ source, from, until }: ValidFrames): Generator<StoredRecord> {
  for (let position = from; position < until;) {
    const length = loadBytes(source, position, FRAME_HEADER_BYTES).u32(position + 2);
    const end = position + FRAME_HEADER_BYTES + length;
    const record = readStoredRecord(source, position, end);
    if (record) yield record;
    position = end;
  }
}
