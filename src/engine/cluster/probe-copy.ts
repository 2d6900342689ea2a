/* Reads the facts about a local copy with which the metadata is compared. */
import type { Interruptible } from '../../basics/interruptible.js';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { formatOf } from '../../format/frame-format.js';
import { readChain, recordsOf } from '../../format/frame/frame-chain.js';
import {
  frameChecksumMatches,
  readFrameHead,
  startsWithMagic,
} from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import {
  isAllZero,
  memorySource,
  prefixSource,
  readBytes,
  type ByteSource,
} from '../../format/scan/byte-source.js';
import { findFramesAfterCorruption } from '../../format/scan/frames-after-corruption.js';
import { loadBytes } from '../../format/scan/loaded-bytes.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { TAIL_WINDOW_BYTES } from '../../format/scan/tail.js';
import { runToEnd } from '../../format/scan/walk.js';
import { type CopyProbe, type SealSample } from '../../policy/metadata/cluster-files.js';
import { coversHole } from '../../control-plane/lost-offsets.js';
import type { Seal } from '../../control-plane/seal.js';
import { listCopyFiles, type CopyFiles, type LogFile } from '../copies/copy-files.js';
import { declaredHolesOf } from '../copies/declared-holes.js';
import { fitsSealedEnd, readFrameAtSeal } from '../reading/frame-at-seal.js';
import { readLogEnd, type LogEnd } from '../reading/log-end.js';
import { probeFile } from '../reading/probe.js';
import { orProblem } from '../runtime/problem.js';

type CopyReader<T> = (files: readonly LogFile[], isFenced: boolean) => T | null;

/**
 * A probe remembers its listing and each fact that it has read, so every check needs a new one.
 * Read errors yield "unknown"; commands report them when they read the full copy.
 *
 * @param directory `null` for a copy on another host.
 */
export function probeCopy(disk: Disk, node: string, directory: string | null): CopyProbe {
  let listing: CopyFiles | undefined;
  const readCopy = <T>(read: CopyReader<T>): T | null => {
    if (directory === null) return null;
    return orProblem(directory, [], () => {
      listing ??= listCopyFiles(disk, directory);
      return read(listing.logFiles, listing.fenced);
    });
  };
  const probe = <T>(read: CopyReader<T>) => {
    let fact: T | null = null;
    return () => (fact ??= readCopy(read));
  };
  const sizeOf = (files: readonly LogFile[]) =>
    BigInt(sumOf(files, (file) => probeFile(disk, file)));
  const recordBytes = (files: readonly LogFile[]) =>
    BigInt(sumOf(files, (file) => recordBytesIn(disk, file)));
  /** The position of a logical size in the last file. */
  const positionOf = (files: readonly LogFile[], size: bigint) =>
    Number(size - sizeOf(files.slice(0, -1)));
  const end = probe((files) => endOf(disk, files.at(-1)));
  const holes = probe((files) => files.flatMap((file) => declaredHolesOf(disk, file)));
  const firstTimestamp = probe(([first]) =>
    first ? withRecords(disk, first, (records) => timestampAt(records, 0)) : null,
  );
  const laterTimestamp = probe((files) => timestampAfterCorruption(disk, files));
  const sampleAt = rememberingSample((seal) =>
    readCopy((files) => sampleLastFile(disk, files.at(-1), positionOf(files, seal.byteSize), seal)),
  );
  return {
    node,
    baseOffset: probe(([first]) => first?.baseOffset ?? null),
    corruptTailOffset: () => end()?.corruptTailOffset ?? null,
    endOffset: () => end()?.endOffset ?? null,
    fencedBytes: probe((files, isFenced) => (isFenced ? sizeOf(files) : null)),
    firstIntactTimestamp: () => firstTimestamp() ?? laterTimestamp(),
    firstTimestamp,
    framesEndOffset: () => end()?.framesEndOffset ?? null,
    logicalBytes: probe(sizeOf),
    recordBytes: probe(recordBytes),
    looksBlankFrom: (size) =>
      readCopy(
        (files) =>
          hasBlankPage(disk, files.at(-1), positionOf(files, size)) ?? recordBytes(files) <= size,
      ) === true,
    sampleSeal: (seal) => SEAL_SAMPLE_OF[sampleAt(seal)],
    sampleOverrun: (seal) =>
      readCopy((files) => {
        // In a copy that has lost its first file, the sealed size is not the position of the seal.
        const hasFirstFile = files[0]?.baseOffset === seal.startOffset;
        const sample = hasFirstFile ? sampleAt(seal) : null;
        const last = files.at(-1);
        if (sample === 'zeros' && last)
          return fitsSealedEnd(disk, last, positionOf(files, seal.byteSize), seal)
            ? 'looks_blank'
            : 'unknown';
        return sample === 'next_record' ? 'records' : readFrameAtSeal(disk, files, seal);
      }) ?? 'unknown',
    hasHoleOutside: (lost) => holes()?.some((hole) => !coversHole(lost, hole)) === true,
    looksPreallocated: () => readCopy((files) => endsInBlankSpace(disk, files)) === true,
  };
}

/**
 * Samples the end of the last file that counts by its size. Batches count by their records, so their blank tail is
 * no part of the logical size. Example: 1 MiB of batches in a file of 64 MiB can have a logical size of 3 MiB.
 * A copy without any data counts as blank.
 */
function endsInBlankSpace(disk: Disk, files: readonly LogFile[]): boolean {
  let isEmpty = true;
  for (const { path } of files.toReversed()) {
    const isBlank = withFile(disk, path, (file) => {
      isEmpty &&= file.size === 0;
      if (file.size < FRAME_HEADER_BYTES || !countsBySize(file)) return null;
      return isBlankBefore(file, file.size);
    });
    if (isBlank !== null) return isBlank;
  }
  return isEmpty;
}

/** Together with the first frame header, one page is read. */
const SAMPLE_BYTES = 4096 - FRAME_HEADER_BYTES;

/**
 * Returns `null` if a sample cannot decide. In a file of batches, a logical size is no file position:
 * compressed records beyond the seal can end before it.
 */
function hasBlankPage(disk: Disk, logFile: LogFile | undefined, position: number): boolean | null {
  if (!logFile || position < 0) return null;
  return withFile(disk, logFile.path, (file) => {
    if (position > file.size || !countsBySize(file)) return null;
    return isAllZero(readBytes(file, position, Math.min(SAMPLE_BYTES, file.size - position)));
  });
}

/** `zeros` and `next_record` are the cases in which the sample has also seen what follows the seal. */
type LastFileSample = SealSample | 'zeros' | 'next_record';

const SEAL_SAMPLE_OF: Readonly<Record<LastFileSample, SealSample>> = {
  ends: 'ends',
  zeros: 'ends',
  exceeds: 'exceeds',
  next_record: 'exceeds',
  undecided: 'undecided',
};

/** Reads again only for another seal. */
function rememberingSample(
  read: (seal: Seal) => LastFileSample | null,
): (seal: Seal) => LastFileSample {
  let last: { readonly key: string; readonly sample: LastFileSample } | undefined;
  return (seal) => {
    const key = `${seal.startOffset} ${seal.endOffset} ${seal.byteSize}`;
    if (last?.key !== key) last = { key, sample: read(seal) ?? 'undecided' };
    return last.sample;
  };
}

/** @param position of the sealed size in this file. It is negative if the seal is in an earlier file. */
function sampleLastFile(
  disk: Disk,
  logFile: LogFile | undefined,
  position: number,
  { startOffset, endOffset }: Seal,
): LastFileSample {
  if (!logFile) return 'ends';
  if (logFile.baseOffset > endOffset) return 'exceeds';
  return withFile(disk, logFile.path, (file) => {
    if (position < 0 || !countsBySize(file)) return 'undecided';

    // A copy of several files can be too small because it has lost one of them, and still exceed the seal.
    if (position > file.size) return logFile.baseOffset === startOffset ? 'ends' : 'undecided';
    if (position === file.size) return 'ends';

    const pageEnd = Math.min(file.size, position + SAMPLE_BYTES);
    const page = readBytes(file, position, pageEnd - position);
    if (isAllZero(page)) return looksBlankToEnd(file, position, pageEnd) ? 'zeros' : 'undecided';

    // A frame that is longer than the page is not verified. Its last bytes show that its write finished.
    const sample = memorySource(page);
    const head = readFrameHead(sample, 0, file.size - position);
    const isInPage = head !== null && head.end <= page.length;
    const isRecord =
      head !== null &&
      (isInPage ? frameChecksumMatches(sample, head) : !isBlankBefore(file, position + head.end));

    // What looks like a torn write can be a lost page, with records after it.
    if (!isRecord || head.offset < endOffset) return 'undecided';
    return isInPage && head.offset === endOffset ? 'next_record' : 'exceeds';
  });
}

/**
 * Corruption can zero pages too. So this reads as far as the server does to classify a tail, and then the last bytes.
 *
 * @param zerosEnd the end of the bytes from `tailStart` on that are known to be zero.
 */
function looksBlankToEnd(file: ByteSource, tailStart: number, zerosEnd: number): boolean {
  const windowEnd = Math.min(file.size, tailStart + TAIL_WINDOW_BYTES);
  if (!isAllZero(readBytes(file, zerosEnd, windowEnd - zerosEnd))) return false;
  return windowEnd === file.size || isBlankBefore(file, file.size);
}

/** A record normally ends in fewer zeros than a frame header has bytes. */
function isBlankBefore(file: ByteSource, end: number): boolean {
  return isAllZero(readBytes(file, end - FRAME_HEADER_BYTES, FRAME_HEADER_BYTES));
}

/** Decides by the first frame header alone. A follower that stored no record has only zeros. */
function countsBySize(file: ByteSource): boolean {
  const header = readBytes(file, 0, Math.min(FRAME_HEADER_BYTES, file.size));
  return startsWithMagic(header) || isAllZero(header);
}

function recordBytesIn(disk: Disk, logFile: LogFile): number {
  // Such a manifest has the size of the readable records.
  if (declaredHolesOf(disk, logFile).length > 0) return probeFile(disk, logFile);

  const { path, baseOffset } = logFile;
  return withFile(disk, path, (file) => {
    const reading = runToEnd(
      withKernel((kernel) => readLogFile(file, kernel, { baseOffset, parse: false })),
    );
    return reading.isDamaged ? file.size : reading.logicalBytes;
  });
}

function endOf(disk: Disk, lastFile: LogFile | undefined): LogEnd | null {
  return lastFile ? withFile(disk, lastFile.path, (file) => readLogEnd(file, lastFile)) : null;
}

type NamedLog = Pick<LogFile, 'path' | 'baseOffset'>;

function withRecords<T>(
  disk: Disk,
  { path, baseOffset }: NamedLog,
  read: (records: ByteSource) => T,
): T {
  return withFile(disk, path, (file) => read(formatOf(file).view(file, baseOffset)));
}

/** The time of the first intact record, even if it follows corruption. */
export function timestampAfterCorruption(disk: Disk, files: readonly NamedLog[]): bigint | null {
  for (const file of files) {
    const timestamp = withRecords(disk, file, (records) => {
      // The corruption may be in an earlier file.
      const first = timestampAt(records, 0);
      if (first !== null) return first;
      const position = runToEnd(
        withKernel(function* (kernel) {
          for (const frame of findFramesAfterCorruption(records, 0, file.baseOffset, kernel)) {
            if (typeof frame !== 'number') return frame.position;
            yield frame;
          }
          return 0;
        }),
      );
      return timestampAt(records, position);
    });
    if (timestamp !== null) return timestamp;
  }
  return null;
}

/** Returns `null` unless an intact record starts at this position. */
function timestampAt(records: ByteSource, position: number): bigint | null {
  const payloadAt = position + FRAME_HEADER_BYTES;
  if (records.size < payloadAt) return null;
  const end = payloadAt + loadBytes(records, position, FRAME_HEADER_BYTES).u32(position + 2);
  if (end > records.size) return null;
  return runToEnd(
    withKernel((kernel) => readTimestamp(prefixSource(records, end), kernel, position)),
  );
}

/** Not inline: a generator closure is costly once per copy. */
function* readTimestamp(
  records: ByteSource,
  kernel: FrameKernel,
  position: number,
): Interruptible<bigint | null> {
  for (const run of readChain(records, kernel, position)) {
    if (typeof run === 'number') yield run;
    else for (const record of recordsOf(run)) return record.timestamp;
  }
  return null;
}
