import type { Interruptible } from '../../basics/interruptible.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import {
  readChain,
  recordsOf,
  type ChainEnd,
  type ValidFrames,
} from '../../format/frame/frame-chain.js';
import { readStoredRecord, type StoredRecord } from '../../format/frame/stored-record.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';

/** The end of a run of consecutive valid records. */
export interface ReadEnd extends ChainEnd {
  /** Position after this end from which further records were shown, if any. */
  readonly shownFrom: number | null;
}

/**
 * Yields the reason why reading ended, then runs of frames from the last back to `from`. Frames can
 * only be parsed forwards, so a first pass records where each run starts and a second pass rereads
 * the runs in reverse order.
 *
 * @param from a frame position.
 * @param near a known frame position close to the end. Earlier bytes are not read until all later
 *   frames have been consumed.
 */
export function* reverseSteps(
  source: ByteSource,
  kernel: FrameKernel,
  from: number,
  near: number,
): Generator<ValidFrames | number | ReadEnd, void> {
  const last = yield* readStarts(source, kernel, near, source.size);
  yield { ...last.end, shownFrom: null };
  yield* backwards(source, kernel, last);
  if (near === from) return;
  const first = yield* readStarts(source, kernel, from, near);
  if (first.end.validBytes < near) yield { ...first.end, shownFrom: near };
  yield* backwards(source, kernel, first);
}

export function* recordsInReverse(run: ValidFrames): Generator<StoredRecord> {
  const positions: number[] = [];
  for (const { position } of recordsOf(run)) positions.push(position);
  let end = run.until;
  for (const position of positions.reverse()) {
    const record = readStoredRecord(run.source, position, end);
    if (record) yield record;
    end = position;
  }
}

interface Starts {
  readonly starts: readonly number[];
  readonly end: ChainEnd;
}

/** Scans the frames between `from` and `until` and records the start position of each run. */
function* readStarts(
  source: ByteSource,
  kernel: FrameKernel,
  from: number,
  until: number,
): Interruptible<Starts> {
  const starts: number[] = [];
  const chain = readChain(source, kernel, from);
  for (;;) {
    const step = chain.next();
    if (step.done === true) return { starts, end: step.value };
    if (typeof step.value === 'number') {
      yield step.value;
      continue;
    }
    starts.push(step.value.from);
    yield step.value.until;
    if (step.value.until < until || until === source.size) continue;
    const { until: validBytes } = upTo(step.value, until);
    return { starts, end: { halt: 'eof', validBytes, lastOffset: null } };
  }
}

function* backwards(
  source: ByteSource,
  kernel: FrameKernel,
  { starts, end }: Starts,
): Generator<ValidFrames, void> {
  let until = end.validBytes;
  for (const start of starts.toReversed()) {
    for (const run of readChain(source, kernel, start)) {
      if (typeof run === 'number') continue;
      yield upTo(run, until);
      break;
    }
    until = start;
  }
}

/** The frames of a run that start before a position. */
function upTo(run: ValidFrames, position: number): ValidFrames {
  if (run.until <= position) return run;
  let until = run.from;
  for (const record of recordsOf(run)) {
    if (record.position >= position) break;
    until = record.position + record.bytes;
  }
  return { ...run, until };
}
