import type { Steps } from '../../basics/steps.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import { createKernel } from '../../format/kernel/create-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { DamageSieve, type SiftedFrames } from '../../format/scan/damage-sieve.js';
import type { FoundFrame } from '../../format/scan/resync.js';
import { walkSteps } from '../../format/scan/walk.js';
import { writtenEndSteps } from '../../format/scan/written-end.js';
import { NOT_LOOKED_FOR, type ScannedExtent } from '../../policy/findings/logs/gap.js';
import type { FrameRuns } from '../../policy/sequence/frame-runs.js';

/** Bytes between two good frames, or behind the last one, that are none. */
export interface Damage {
  readonly position: number;
  readonly bytes: number;
}

export interface FramesSink {
  readonly runs: FrameRuns;
  readonly addDamage: (damage: Damage) => void;
}

export interface FoundInFile {
  /** Zeros at its end. */
  readonly blankTailBytes: number;
  /** Where a walk ends, and what stands behind that. */
  readonly validBytes: number;
  readonly nextOffset: bigint;
  readonly beyond: ScannedExtent['beyond'];
}

/**
 * A walk is much faster than a search, but begins with a window of its own: it is worth that behind so many
 * bytes of good frames.
 */
const WALK_BEHIND_BYTES = 256 * 1024;

/**
 * Finds every valid frame of a file and the damages between them; yields the position reached now and then.
 *
 * @param file its number among the files.
 * @param baseOffset offset of the file's first record, if its name tells.
 */
export function* findSteps(
  source: ByteSource,
  file: number,
  baseOffset: bigint | null,
  { runs, addDamage }: FramesSink,
): Steps<FoundInFile> {
  const kernel = createKernel();
  const sieve = new DamageSieve(source, 0, baseOffset ?? LOWEST_OFFSET);
  /** The offset that its place gives the next frame, while the frames so far carry theirs. */
  let dueOffset = baseOffset;
  let chainEnd = { validBytes: 0, nextOffset: baseOffset ?? LOWEST_OFFSET };
  let beyond: ScannedExtent['beyond'] = null;
  /** Where the last frame ended: behind it a damage starts, if the next frame does not. */
  let end = 0;
  /** Where the good frames start that lead up to the last one without a gap, or up to where a walk looked. */
  let goodFrom = 0;
  /** Takes so many good frames, one right behind the other, whose offsets follow each other. */
  const take = (position: number, until: number, first: bigint, records: number): void => {
    const last = first + BigInt(records - 1);
    if (position > end) {
      addDamage({ position: end, bytes: position - end });
      goodFrom = position;
    }
    if (position > end || first !== dueOffset) dueOffset = null;
    runs.add(file, dueOffset === null ? 'found' : 'chain', position, until - position, first, last);
    if (dueOffset !== null) dueOffset = last + 1n;
    if (position > end || beyond !== null) {
      beyond = { lastOffset: last, endPosition: until };
    } else {
      chainEnd = { validBytes: until, nextOffset: last + 1n };
    }
    end = until;
  };
  const leaveOut = (frames: readonly FoundFrame[]): void => {
    for (const { position, bytes, offset } of frames) {
      runs.add(file, 'inside', position, bytes, offset);
    }
  };
  let from: number | null = 0;
  while (from !== null) {
    const search: Generator<SiftedFrames | number, void> = sieve.sift(from, kernel);
    from = null;
    for (const step of search) {
      if (typeof step === 'number') {
        yield step;
        continue;
      }
      leaveOut(step.inside);
      for (const { position, bytes, offset } of step.records)
        take(position, position + bytes, offset, 1);
      const last = step.records.at(-1);
      if (!last || end - goodFrom < WALK_BEHIND_BYTES) continue;
      const baseOffset = last.offset + 1n;
      const walk = yield* walkSteps(source, kernel, { baseOffset, from: end, parse: true });
      const { records, outOfSequence } = walk.state;
      if (records > 0 && outOfSequence === 0) {
        take(end, walk.validBytes, baseOffset, records);
        sieve.goOn(end, baseOffset + BigInt(records));
      }
      goodFrom = walk.validBytes;
      from = end;
      break;
    }
  }
  leaveOut(sieve.rest());
  const writtenEnd = yield* writtenEndSteps(source, end);
  // A single zero byte is a frame that was begun.
  const damageEnd = writtenEnd === end && source.size - end === 1 ? source.size : writtenEnd;
  if (damageEnd > end) {
    addDamage({ position: end, bytes: damageEnd - end });
    beyond ??= NOT_LOOKED_FOR;
  }
  return { blankTailBytes: source.size - damageEnd, ...chainEnd, beyond };
}
