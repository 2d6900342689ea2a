import { createHash, type Hash } from 'node:crypto';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import { DamagedRecords } from '../../format/frame/damaged-record.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { sumFrames, type Beyond } from '../../format/scan/find-frames.js';
import { zerosReachEnd } from '../../format/scan/walk.js';
import type {
  Baseline,
  SealedFacts,
  CorruptByteRange,
} from '../../policy/findings/sealed-facts.js';
import { examineFile } from '../../engine/reading/examine-file.js';
import type { SealedFile } from './sealed-files.js';

/** Maximum number of corrupt ranges listed per file. Further ranges are only counted. */
const MAX_CORRUPT_RANGES = 10_000;

/**
 * Scans a sealed file, computing its digest and collecting corrupt ranges in the same pass.
 * Periodically yields the file position.
 *
 * @throws StorageError if the file or a sidecar cannot be read.
 */
export function* scanSealedFile(
  disk: Disk,
  source: ByteSource,
  kernel: FrameKernel,
  file: SealedFile,
  baseline: Baseline | null,
): Interruptible<Omit<SealedFacts, 'end'>> {
  const { path, baseOffset, segment, fenced, indexed, sealed: marked } = file;
  // The file is sealed even without a seal marker, but its manifest is then only a cache.
  const target = {
    path,
    baseOffset,
    segment,
    fenced,
    indexed,
    sealed: true,
    manifested: marked && file.manifested,
  };
  const hash = new PrefixHash(baseline && baseline.validBytes);
  const damages: CorruptByteRange[] = [];
  let furtherDamages = 0;
  const { facts, problems } = yield* examineFile(disk, source, kernel, target, {
    preallocates: false,
    listeners: { onValidBytes: (bytes) => hash.update(bytes) },
    maxUnreadable: MAX_CORRUPT_RANGES,
    searchAfterCorruption: (reading) =>
      findDamages(source, kernel, reading, (damage) => {
        if (damages.length < MAX_CORRUPT_RANGES) damages.push(damage);
        else furtherDamages++;
      }),
  });
  // A listed sidecar may have been deleted or replaced concurrently.
  const problem = problems.find(({ code }) => code !== 'ENOENT');
  if (problem) throw new StorageError(problem.code, problem.path, problem.message);
  return {
    file: facts,
    marked,
    damages,
    furtherDamages,
    digest: hash.digest(),
    baseline,
    baselineDigest: hash.prefixDigest,
  };
}

/** Reports the corrupt byte ranges, one per record where record boundaries can be determined. */
function* findDamages(
  source: ByteSource,
  kernel: FrameKernel,
  { format, validBytes, state }: LogFileReading,
  onDamage: (damage: CorruptByteRange) => void,
): Interruptible<Beyond> {
  const records = new DamagedRecords(new BufferedSource(source));
  let position = validBytes;
  let offset = state.nextOffset;
  const reportUpTo = (stop: number): void => {
    while (position < stop) {
      const end = Math.min(records.endOf(position) ?? stop, stop);
      onDamage({ position, bytes: end - position, offset: offset++ });
      position = end;
    }
  };
  const frames = format.findAfterCorruption(source, validBytes, state.nextOffset, kernel);
  const beyond = yield* sumFrames(frames, state.nextOffset, (frame) => {
    reportUpTo(frame.position);
    position = frame.position + frame.bytes;
    offset = frame.offset + BigInt(frame.records ?? 1);
  });
  if (beyond.frames === 0 || !(yield* zerosReachEnd(source, kernel.window, position)))
    reportUpTo(source.size);
  return beyond;
}

/** Computes the SHA-256 of the entire input and of its first `prefixBytes` bytes in one pass. */
class PrefixHash {
  prefixDigest: Buffer | null;
  readonly #hash: Hash = createHash('sha256');
  readonly #prefixBytes: number | null;
  #length = 0;

  constructor(prefixBytes: number | null) {
    this.#prefixBytes = prefixBytes;
    this.prefixDigest = prefixBytes === 0 ? this.#hash.copy().digest() : null;
  }

  update(bytes: Uint8Array): void {
    const leftBytes = this.#prefixBytes === null ? Infinity : this.#prefixBytes - this.#length;
    this.#length += bytes.length;
    if (leftBytes > 0 && leftBytes <= bytes.length) {
      this.#hash.update(bytes.subarray(0, leftBytes));
      this.prefixDigest = this.#hash.copy().digest();
      this.#hash.update(bytes.subarray(leftBytes));
    } else {
      this.#hash.update(bytes);
    }
  }

  digest(): Buffer {
    return this.#hash.digest();
  }
}
