/*
 * How far a damaged frame reaches. An extent is a frame's size in bytes, including its header. Every extent here
 * comes from a length that the server wrote, never from a search, so a producer's value cannot supply one.
 */
import {
  BATCH_CHECKSUM_AT,
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  declaredBatchBytes,
  impliedSizes,
  startsWithBatchMagic,
} from '../batch/batch-head.js';
import { crc32 } from '../frame/crc32.js';
import { readU32, startsWithMagic, readU64 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readStoredRecord } from '../frame/stored-record.js';
import { BufferedSource } from './buffered-source.js';
import { readBytes, readInChunks, type ByteSource } from './byte-source.js';
import { legacyDeclaredSize, type DeclaredSizeRule } from './tail.js';

export const FORMAT_NAMES = ['record', 'batch'] as const;
export type FormatName = (typeof FORMAT_NAMES)[number];

const RECORD_LENGTH_AT = 2;
const RECORD_CHECKSUM_AT = 6;

const LAYOUTS = {
  record: {
    headerBytes: FRAME_HEADER_BYTES,
    checksumAt: RECORD_CHECKSUM_AT,
    leastBytes: MIN_FRAME_BYTES,
  },
  batch: {
    headerBytes: BATCH_HEADER_BYTES,
    checksumAt: BATCH_CHECKSUM_AT,
    leastBytes: BATCH_FRONT_BYTES,
  },
} as const;

/** A frame that fits in its file. Its checksum has not been verified. */
export interface FrameExtent {
  readonly format: FormatName;
  readonly position: number;
  readonly end: number;
  /** The frame's first bytes. They include all fixed fields. */
  readonly front: Uint8Array;
}

/** The rule since Malachi 0.26: the magic determines how the frame size is read. */
export const currentDeclaredSize: DeclaredSizeRule = (window, writtenBytes) => {
  if (writtenBytes === 1 && window[0] === BATCH_MAGIC[0]) return BATCH_MAGIC.length;
  if (startsWithMagic(window))
    return writtenBytes < FRAME_HEADER_BYTES
      ? FRAME_HEADER_BYTES
      : legacyDeclaredSize(window, writtenBytes);
  if (!startsWithBatchMagic(window)) return 0;
  if (writtenBytes < BATCH_HEADER_BYTES) return BATCH_HEADER_BYTES;
  const bytes = declaredBatchBytes(window.subarray(0, writtenBytes));
  return typeof bytes === 'number' ? bytes : 0;
};

/** The format whose magic is at `position`, or `null`. */
export function formatOfMagic(source: ByteSource, position: number): FormatName | null {
  const front = readFront(source, position);
  if (startsWithMagic(front)) return 'record';
  return startsWithBatchMagic(front) ? 'batch' : null;
}

/** The frame that the header at `position` claims, in the format of its magic; `null` unless it fits in the file. */
export function claimedFrame(source: ByteSource, position: number): FrameExtent | null {
  const format = formatOfMagic(source, position);
  if (format === null) return null;

  const front = readFront(source, position);
  const frame = {
    format,
    position,
    front,
    end: position + currentDeclaredSize(front, front.length),
  };
  return fits(source, frame) ? frame : null;
}

/** The claimed frame at `position` if it has this format and its checksum matches; otherwise `null`. */
export function soundFrame(
  source: ByteSource,
  position: number,
  format: FormatName,
): FrameExtent | null {
  const frame = claimedFrame(source, position);
  return frame?.format === format && checksumMatches(source, frame) ? frame : null;
}

/**
 * Whether the bytes at `position` are a completely written frame of this format, whatever their magic says. The
 * checksum must match over the extent in the header, or over the one that the fields inside the frame add up to.
 * Example: a bit of a record's length flips, and its key, value and headers still lead to its true end.
 */
export function isProvenFrame(source: ByteSource, position: number, format: FormatName): boolean {
  return possibleFrames(source, position, format).some(
    (frame) => fits(source, frame) && checksumMatches(source, frame),
  );
}

/** The frame at `position` with its proven extent, or else with the one in its header; `null` if neither fits. */
export function reachOfFrame(
  source: ByteSource,
  position: number,
  format: FormatName,
): FrameExtent | null {
  const frames = possibleFrames(source, position, format);
  const proven = frames.find((frame) => fits(source, frame) && checksumMatches(source, frame));
  const [byHeader] = frames;
  return proven ?? (byHeader && fits(source, byHeader) ? byHeader : null);
}

/** The frame at `position` with each extent that its fields give. That of its header comes first. */
function possibleFrames(source: ByteSource, position: number, format: FormatName): FrameExtent[] {
  if (source.size - position < LAYOUTS[format].leastBytes) return [];

  const front = readFront(source, position);
  const ends =
    format === 'batch'
      ? impliedSizes(front).map((bytes) => position + bytes)
      : recordEnds(source, position, front);
  return [...new Set(ends)].map((end) => ({ format, position, end, front }));
}

/**
 * The format of a file whose first frame may be damaged, as Malachi decides it since 0.30; `null` if nothing shows one.
 * Example: one changed byte turns a batch's magic into a record's, but the batch's checksum still matches.
 */
export function provenFormat(source: ByteSource): FormatName | null {
  const named = formatOfMagic(source, 0);
  if (named !== null && soundFrame(source, 0, named)) return named;
  return (
    FORMAT_NAMES.find((format) => format !== named && isProvenFrame(source, 0, format)) ?? named
  );
}

export function firstOffsetOf({ format, front }: FrameExtent): bigint {
  return readU64(front, format === 'record' ? FRAME_HEADER_BYTES : BATCH_MAGIC.length);
}

function recordEnds(source: ByteSource, position: number, front: Uint8Array): number[] {
  const headerEnd = position + FRAME_HEADER_BYTES + readU32(front, RECORD_LENGTH_AT);
  const record = readStoredRecord(new BufferedSource(source), position, source.size);
  return record ? [headerEnd, record.fieldsEnd] : [headerEnd];
}

function readFront(source: ByteSource, position: number): Uint8Array {
  return readBytes(source, position, Math.min(BATCH_FRONT_BYTES, source.size - position));
}

function fits(source: ByteSource, { format, position, end }: FrameExtent): boolean {
  return end - position >= LAYOUTS[format].leastBytes && end <= source.size;
}

function checksumMatches(source: ByteSource, frame: FrameExtent): boolean {
  const { headerBytes, checksumAt } = LAYOUTS[frame.format];
  let checksum = 0;
  for (const piece of readInChunks(source, frame.position + headerBytes, frame.end)) {
    checksum = crc32(piece, checksum);
  }
  return checksum === readU32(frame.front, checksumAt);
}
