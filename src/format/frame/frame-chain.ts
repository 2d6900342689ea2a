import type { ByteSource } from '../scan/byte-source.js';
import type { Halt } from '../scan/halt.js';
import { LoadedBytes, loadBytes } from '../scan/loaded-bytes.js';
import { walkSteps } from '../scan/walk.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { FRAME_HEADER_BYTES } from './frame.js';
import { readStoredRecord, type StoredRecord } from './stored-record.js';

/** Good frames that follow each other; `source` has their bytes until the next step. */
export interface GoodFrames {
  readonly source: ByteSource;
  /** Where the first one starts, and where the last one ends. */
  readonly from: number;
  readonly until: number;
}

/** Where a chain of good frames ended, and why. */
export interface ChainEnd {
  readonly halt: Halt;
  readonly validBytes: number;
  /** Offset that its last record carries. */
  readonly lastOffset: bigint | null;
}

/**
 * Reads the good frames that follow each other from `from`, as recovery does, until the first answer that is
 * no frame; yields them in runs, and numbers (the position reached) now and then.
 *
 * @param from where a frame starts.
 */
export function* readChain(
  source: ByteSource,
  kernel: FrameKernel,
  from: number,
): Generator<GoodFrames | number, ChainEnd> {
  let memory: LoadedBytes | null = null;
  const onFrames = (frames: Uint8Array, position: number): void => {
    memory = new LoadedBytes(frames, position);
  };
  /** Where the last good frame ended, and up to where they were told. */
  let validEnd = from;
  let toldEnd = from;
  const onReached = (_: number, position: number): void => {
    validEnd = position;
  };
  // A frame that does not fit in memory is a run of its own, with the file's bytes.
  const untold = function* (until: number): Generator<GoodFrames> {
    if (until > toldEnd) yield { source, from: toldEnd, until };
    toldEnd = until;
  };
  const options = { baseOffset: 0n, from, parse: true, onFrames, onReached };
  const steps = walkSteps(source, kernel, options);
  for (;;) {
    const step = steps.next();
    const run = memory as LoadedBytes | null;
    memory = null;
    yield* untold(run?.start ?? validEnd);
    if (step.done === true) {
      const { halt, validBytes, state } = step.value;
      return { halt, validBytes, lastOffset: state.lastOffset };
    }
    if (run) {
      yield { source: run, from: run.start, until: run.size };
      toldEnd = run.size;
    } else {
      yield step.value;
    }
  }
}

/** The records of a run, in order. */
export function* recordsOf({ source, from, until }: GoodFrames): Generator<StoredRecord> {
  for (let position = from; position < until;) {
    const length = loadBytes(source, position, FRAME_HEADER_BYTES).u32(position + 2);
    const end = position + FRAME_HEADER_BYTES + length;
    const record = readStoredRecord(source, position, end);
    if (record) yield record;
    position = end;
  }
}
