import type { Interruptible } from '../../basics/interruptible.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import { createKernel } from '../../format/kernel/create-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import {
  EmbeddedFrameFilter,
  type ClassifiedFrames,
} from '../../format/scan/embedded-frame-filter.js';
import type { FoundFrame } from '../../format/scan/find-frames.js';
import { walkSteps } from '../../format/scan/walk.js';
import { writtenEndSteps } from '../../format/scan/written-end.js';
import { NOT_SEARCHED, type ScannedExtent } from '../../policy/segment/findings/logs.js';
import type { FrameRuns } from '../../policy/segment/salvage/frame-runs.js';

/** A corrupt byte range between two valid frames or after the last valid frame. */
export interface Damage {
  readonly position: number;
  readonly bytes: number;
}

export interface FramesSink {
  readonly runs: FrameRuns;
  readonly addDamage: (damage: Damage) => void;
}

export interface FoundInFile {
  /** Number of trailing zero bytes. */
  readonly blankTailBytes: number;
  /** The end of the valid prefix. `beyond` describes the frames after the prefix. */
  readonly validBytes: number;
  readonly nextOffset: bigint;
  readonly beyond: ScannedExtent['beyond'];
}

/**
 * Switch from searching to a sequential walk after this many bytes of valid frames. A walk is much
 * faster, but must first load its own read window.
 */
const WALK_THRESHOLD_BYTES = 256 * 1024;

/**
 * Finds every valid frame and corrupt range in a file. Periodically yields the file position.
 *
 * @param file the file's index in the input.
 * @param baseOffset offset of the first record, if known from the file name.
 */
export function* findSteps(
  source: ByteSource,
  file: number,
  baseOffset: bigint | null,
  { runs, addDamage }: FramesSink,
): Interruptible<FoundInFile> {
  const kernel = createKernel();
  const sieve = new EmbeddedFrameFilter(source, 0, baseOffset ?? LOWEST_OFFSET);
  /** Expected offset of the next frame; `null` once the sequence is broken. */
  let expectedOffset = baseOffset;
  let chainEnd = { validBytes: 0, nextOffset: baseOffset ?? LOWEST_OFFSET };
  let beyond: ScannedExtent['beyond'] = null;
  /** End of the previous frame. Any bytes between here and the next frame are corrupt. */
  let end = 0;
  /** Start of the current run of valid frames, or the end of the last walk. */
  let goodFrom = 0;
  /** Records a run of adjacent valid frames with consecutive offsets. */
  const addRun = (position: number, until: number, first: bigint, records: number): void => {
    const last = first + BigInt(records - 1);
    if (position > end) {
      addDamage({ position: end, bytes: position - end });
      goodFrom = position;
    }
    if (position > end || first !== expectedOffset) expectedOffset = null;
    const kind = expectedOffset === null ? 'found' : 'chain';
    runs.add(file, kind, position, until - position, first, last);
    if (expectedOffset !== null) expectedOffset = last + 1n;
    if (position > end || beyond !== null) {
      beyond = { lastOffset: last, endPosition: until };
    } else {
      chainEnd = { validBytes: until, nextOffset: last + 1n };
    }
    end = until;
  };
  const addEmbedded = (frames: readonly FoundFrame[]): void => {
    for (const { position, bytes, offset } of frames) {
      runs.add(file, 'inside', position, bytes, offset);
    }
  };
  let from: number | null = 0;
  while (from !== null) {
    const search: Generator<ClassifiedFrames | number, void> = sieve.classify(from, kernel);
    from = null;
    for (const step of search) {
      if (typeof step === 'number') {
        yield step;
        continue;
      }
      addEmbedded(step.inside);
      for (const { position, bytes, offset } of step.records)
        addRun(position, position + bytes, offset, 1);
      const last = step.records.at(-1);
      if (!last || end - goodFrom < WALK_THRESHOLD_BYTES) continue;
      const baseOffset = last.offset + 1n;
      const walk = yield* walkSteps(source, kernel, { baseOffset, from: end, parse: true });
      const { records, outOfSequence } = walk.state;
      if (records > 0 && outOfSequence === 0) {
        addRun(end, walk.validBytes, baseOffset, records);
        sieve.resumeAt(end, baseOffset + BigInt(records));
      }
      goodFrom = walk.validBytes;
      from = end;
      break;
    }
  }
  addEmbedded(sieve.takePending());
  const writtenEnd = yield* writtenEndSteps(source, end);
  // A single trailing zero byte counts as a torn frame, not a blank tail.
  const damageEnd = writtenEnd === end && source.size - end === 1 ? source.size : writtenEnd;
  if (damageEnd > end) {
    addDamage({ position: end, bytes: damageEnd - end });
    beyond ??= NOT_SEARCHED;
  }
  return { blankTailBytes: source.size - damageEnd, ...chainEnd, beyond };
}
