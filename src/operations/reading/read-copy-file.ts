import { basename } from 'node:path';
import { FORMATS, formatOf } from '../../format/frame-format.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import { Md5 } from '../../format/digest/md5.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { isAllZero } from '../../format/scan/byte-source.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ComparedFile } from '../../policy/compare-verdict.js';
import type { Stretch } from '../../policy/holdings/stretches.js';
import type { Run } from '../../policy/repair/catalogue.js';
import { scanRuns } from '../../policy/repair/scan-runs.js';
import type { ScannedLogFile } from '../../policy/seal-decision.js';
import { builderLike, type FoundIndex, judgeIndex, endInIndex } from './check-index.js';
import { isDamage } from '../../format/scan/tail.js';
import { scannedOf } from './scan-log-file.js';

/** A file of a copy, opened, and what reading it has to know. */
export interface CopyFileToRead {
  readonly path: string;
  readonly baseOffset: bigint;
  /** The number that it is to have in runs. */
  readonly number: number;
  /** Its sidecar, if it has one. */
  readonly index: FoundIndex | null;
  /** Its manifest, or that of a copy that is read in step, is to be held against it. */
  readonly manifested: boolean;
  /** The recorded end of its segment, if there is one. */
  readonly endOffset: bigint | null;
  /** The digest of the copy's files before it; `null` for the first file. */
  readonly before: Md5 | null;
  /** Sees its good frames on the way. */
  readonly onFrames: FrameListener | null;
}

export interface FrameListener {
  /** A file begins. */
  begin(baseOffset: bigint): void;
  /** Sees the bytes of its good frames, in order and in pieces. */
  push(frames: Uint8Array): void;
}

export interface CopyFileReading {
  readonly file: ComparedFile;
  readonly scanned: ScannedLogFile;
  readonly badIndex: boolean;
  /** The manifest that it is due; `null` where its frames are damaged, or that was not asked for. */
  readonly manifest: Uint8Array | null;
  /** Of the copy's valid prefixes up to and with this file's. */
  readonly digest: Md5;
  /** Bytes behind the valid ones that are not zero. */
  readonly trailing: number;
  /** What is whole in it. */
  readonly runs: readonly Run[];
  readonly filled: readonly Stretch[];
  /** Size of the view in which the runs have their positions. */
  readonly viewBytes: number;
  /** By `endInIndex`. */
  readonly namedEnd: bigint | null;
}

/**
 * Reads a file of a copy as verification does, from its first byte to its last. Memory does not grow with the file.
 * Yields the position reached, now and then.
 */
export function* readCopyFile(
  kernel: FrameKernel,
  source: ByteSource,
  { path, baseOffset, number, index, manifested, endOffset, before, onFrames }: CopyFileToRead,
): Generator<number, CopyFileReading> {
  const format = formatOf(source);
  const whole = new Md5();
  // A first file that stores its records as they are has one digest for both.
  const soFar = before?.copy() ?? (format === FORMATS.record ? null : new Md5());
  const sidecar = index && builderLike(index);
  const content = manifested ? new FileContent() : undefined;
  onFrames?.begin(baseOffset);
  const scan = yield* scanRuns(source, kernel, {
    number,
    baseOffset,
    format,
    endOffset,
    content,
    ...(sidecar && { sidecar }),
    onValidBytes: (bytes) => whole.update(bytes),
    onRecords: (frames) => {
      soFar?.update(frames);
      onFrames?.push(frames);
    },
  });
  const { stored, runs, filled, unreadablePosition } = scan;
  const { validBytes, logicalBytes, classification, state } = stored;
  const digest = soFar ?? whole.copy();
  const damaged = isDamage(classification);
  const trailing = yield* readTail(source, validBytes, whole);
  const badIndex =
    index !== null &&
    sidecar !== null &&
    !damaged &&
    judgeIndex(index, sidecar, source, validBytes).status === 'bad';
  const { size } = source;
  const flaws = {
    ...(state.firstOutOfSequencePosition !== null && {
      firstOutOfSequencePosition: state.firstOutOfSequencePosition,
    }),
    ...(unreadablePosition !== null && { firstUnreadablePosition: unreadablePosition }),
  };
  return {
    file: {
      baseOffset,
      size,
      md5: whole.digest(),
      records: state.records,
      valid: validBytes,
      ...(scan.view !== source && { logicalBytes }),
      ...flaws,
    },
    scanned: { ...(yield* scannedOf(source, kernel, basename(path), stored)), ...flaws },
    badIndex,
    namedEnd: endInIndex(index, stored),
    manifest: !damaged && content ? content.manifest(size) : null,
    digest,
    trailing,
    runs,
    filled,
    viewBytes: scan.view.size,
  };
}

const PIECE_BYTES = 256 * 1024;

/** Takes the bytes behind the valid ones into the file's digest. @returns how many are not zero. */
function* readTail(source: ByteSource, from: number, whole: Md5): Generator<number, number> {
  const buffer = Buffer.alloc(Math.min(PIECE_BYTES, source.size - from));
  let written = 0;
  for (let at = from; at < source.size; at += buffer.length) {
    const piece = buffer.subarray(0, Math.min(buffer.length, source.size - at));
    source.readInto(piece, at);
    whole.update(piece);
    if (!isAllZero(piece)) written += countWritten(piece);
    yield at + piece.length;
  }
  return written;
}

/** Bytes that are not zero. An iterator would take thirty times as long. */
function countWritten(bytes: Uint8Array): number {
  let written = 0;
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) written++;
  return written;
}
