import type { Steps } from '../../basics/steps.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import {
  readChain,
  recordsOf,
  type ChainEnd,
  type GoodFrames,
} from '../../format/frame/frame-chain.js';
import { readStoredRecord, type StoredRecord } from '../../format/frame/stored-record.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';

/** Where records that follow each other ended. */
export interface ReadEnd extends ChainEnd {
  /** From where on records behind it were shown all the same. */
  readonly shownFrom: number | null;
}

/**
 * Yields the frames of a file in runs, from the last run to the one at `from`, and in front of them why none
 * behind them was read. Frames can only be read forwards, so a first pass keeps where runs start, and the
 * second reads them again, the last one first.
 *
 * @param from where a frame starts.
 * @param near where a frame starts, as near to the end as is known: what lies before it is not read
 *   until all behind it was taken.
 */
export function* reverseSteps(
  source: ByteSource,
  kernel: FrameKernel,
  from: number,
  near: number,
): Generator<GoodFrames | number | ReadEnd, void> {
  const last = yield* readStarts(source, kernel, near, source.size);
  yield { ...last.end, shownFrom: null };
  yield* backwards(source, kernel, last);
  if (near === from) return;
  const first = yield* readStarts(source, kernel, from, near);
  if (first.end.validBytes < near) yield { ...first.end, shownFrom: near };
  yield* backwards(source, kernel, first);
}

/** The records of a run, the last one first. */
export function* recordsInReverse(run: GoodFrames): Generator<StoredRecord> {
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

/** Reads the frames that start from `from` up to `until`, and keeps where runs of them start. */
function* readStarts(
  source: ByteSource,
  kernel: FrameKernel,
  from: number,
  until: number,
): Steps<Starts> {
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
): Generator<GoodFrames, void> {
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
function upTo(run: GoodFrames, position: number): GoodFrames {
  if (run.until <= position) return run;
  let until = run.from;
  for (const record of recordsOf(run)) {
    if (record.position >= position) break;
    until = record.position + record.bytes;
  }
  return { ...run, until };
}
