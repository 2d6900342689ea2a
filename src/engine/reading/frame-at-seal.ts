/*
 * Verifies the frame at a copy's seal, by reading a few pages. The position of that frame comes from the sealed size or
 * the index, and either can be wrong. So each result other than `unknown` needs a frame with the expected offset.
 */
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  readBatchHead,
  startsWithBatchMagic,
} from '../../format/batch/batch-head.js';
import { crc32 } from '../../format/frame/crc32.js';
import {
  frameChecksumMatches,
  readFrameHead,
  readU64,
  startsWithMagic,
} from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { sidecarPath } from '../../format/layout/names.js';
import {
  isAllZero,
  memorySource,
  readBytes,
  type ByteSource,
} from '../../format/scan/byte-source.js';
import { decodeSidecar, SIDECAR_ENTRY_BYTES } from '../../format/sidecar/sidecar.js';
import type { OverrunSample } from '../../policy/overruns/after-seal.js';
import type { Seal } from '../../control-plane/seal.js';
import type { LogFile } from '../copies/copy-files.js';

const PAGE_BYTES = 4096;
/** A longer frame is not verified. */
const MAX_FRAME_BYTES = 4 * PAGE_BYTES;

type FrameAtSeal = Exclude<OverrunSample, 'looks_blank'>;

/** @throws StorageError */
export function readFrameAtSeal(disk: Disk, files: readonly LogFile[], seal: Seal): FrameAtSeal {
  const { endOffset, byteSize } = seal;
  const at = files.findLastIndex(({ baseOffset }) => baseOffset <= endOffset);
  const logFile = files[at];
  if (!logFile) return 'unknown';

  return withFile(disk, logFile.path, (file) => {
    if (startsWithBatchMagic(readAtMost(file, 0, BATCH_MAGIC.length))) {
      const start = logFile.indexed ? indexedPosition(disk, logFile, endOffset) : 0;
      return start < file.size ? batchAtSeal(file, start, endOffset) : 'unknown';
    }
    if (logFile.baseOffset === endOffset) return recordAtSeal(file, 0, endOffset);

    const earlierBytes = sumOf(files.slice(0, at), ({ path }) => disk.stat(path).size);
    const position = Number(byteSize) - earlierBytes;
    const isInFile = position > 0 && position < file.size;
    return isInFile ? recordAtSeal(file, position, endOffset) : 'unknown';
  });
}

function recordAtSeal(file: ByteSource, position: number, endOffset: bigint): FrameAtSeal {
  const head = readFrameHead(file, position);
  if (head && head.end - position > MAX_FRAME_BYTES) return 'unknown';
  if (head && frameChecksumMatches(file, head))
    return head.offset === endOffset ? 'records' : 'unknown';

  const page = readAtMost(file, position, PAGE_BYTES);
  if (isAllZero(page)) return 'unknown';

  // With a wrong sealed size, these bytes are the middle of an intact record.
  const isAtSeal =
    position === 0 ||
    (startsWithMagic(page) && readU64(page, FRAME_HEADER_BYTES) === endOffset) ||
    recordEndsAt(file, position, endOffset - 1n);
  return isAtSeal ? 'torn_or_corrupt' : 'unknown';
}

/**
 * Whether the last sealed record ends at the sealed size. Zeros also follow that position if the sealed size is too
 * large, or if the copy is short and preallocated.
 *
 * @param position of the sealed size in this file.
 * @throws StorageError
 */
export function fitsSealedEnd(disk: Disk, logFile: LogFile, position: number, seal: Seal): boolean {
  if (position === 0) return logFile.baseOffset === seal.endOffset;
  return withFile(disk, logFile.path, (file) =>
    [PAGE_BYTES, MAX_FRAME_BYTES].some((reach) =>
      recordEndsAt(file, position, seal.endOffset - 1n, reach),
    ),
  );
}

/** Whether the record with this offset ends at `position`. Finds it only if it has at most `reach` bytes. */
function recordEndsAt(
  file: ByteSource,
  position: number,
  offset: bigint,
  reach = PAGE_BYTES,
): boolean {
  const start = Math.max(0, position - reach);
  const page = readBytes(file, start, position - start);
  for (let at = page.length - MIN_FRAME_BYTES; at >= 0; at--) {
    const head = startsWithMagic(page, at) ? readFrameHead(memorySource(page), at) : null;
    if (head?.end === page.length && head.offset === offset) return true;
  }
  return false;
}

/** @param start the position of a batch before the seal, or at it. */
function batchAtSeal(file: ByteSource, start: number, endOffset: bigint): FrameAtSeal {
  const bytes = readAtMost(file, start, MAX_FRAME_BYTES);
  const sample = memorySource(bytes);
  let at = 0;
  let head = readBatchHead(sample, at);
  while (head && head.offset + BigInt(head.records) <= endOffset) {
    at += head.bytes;
    head = readBatchHead(sample, at);
  }
  if (!head || head.offset > endOffset) return 'unknown';

  const body = bytes.subarray(at + BATCH_HEADER_BYTES, at + head.bytes);
  if (crc32(body) === head.checksum && !head.fault) return 'records';
  // The record count of a corrupt batch is unreliable, so one that starts earlier may end before the seal.
  return head.offset === endOffset ? 'torn_or_corrupt' : 'unknown';
}

/** The position of the last indexed frame up to this offset, or 0. An overrun is near the end, so one page is searched. */
function indexedPosition(disk: Disk, { path }: LogFile, offset: bigint): number {
  return withFile(disk, sidecarPath(path), (index) => {
    const end = index.size - (index.size % SIDECAR_ENTRY_BYTES);
    const start = Math.max(0, end - PAGE_BYTES);
    const entries = [...decodeSidecar(readBytes(index, start, end - start))];
    const entry = entries.findLast((one) => one.offset <= offset);
    return entry ? Number(entry.position) : 0;
  });
}

function readAtMost(file: ByteSource, position: number, length: number): Uint8Array {
  return readBytes(file, position, Math.min(length, file.size - position));
}
