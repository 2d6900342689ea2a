/*
 * Since Malachi 0.30, recovery looks for proof that a tail which looks torn starts with a completely written frame.
 * Such a frame may have been acknowledged, so the tail is rot, and the node keeps it.
 */
import {
  BATCH_CODEC_AT,
  BATCH_COUNT_AT,
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  CODECS,
} from '../batch/batch-head.js';
import { readU32 } from '../frame/frame-header.js';
import { readStoredRecord } from '../frame/stored-record.js';
import { BufferedSource } from './buffered-source.js';
import { isAllZero, readBytes, type ByteSource } from './byte-source.js';
import {
  claimedFrame,
  formatOfMagic,
  isProvenFrame,
  soundFrame,
  firstOffsetOf,
  type FormatName,
  type FrameExtent,
} from './frame-extents.js';
import type { Halt } from './halt.js';

/** The label of the case that proves a frame complete. */
export type TailProof = 'checksum-holds' | 'next-frame-follows' | 'complete';

/** The first invalid frame of a file. */
export interface DamagedFrame {
  /** The format in which the server scans the file. */
  readonly format: FormatName;
  readonly position: number;
  /** The offset that a frame at this position should have. */
  readonly expectedOffset: bigint;
  readonly halt: Halt;
}

/** The size of a length or a header count. */
const FIELD_BYTES = 4;
const TIMESTAMP_BYTES = 8;

/**
 * Returns the first case that proves the frame complete, or `null` if it may be an interrupted write.
 *
 * | Case               | Evidence                                             | Example of the damage            |
 * | ------------------ | ---------------------------------------------------- | -------------------------------- |
 * | checksum-holds     | The checksum matches the frame's bytes               | A flipped bit in a length        |
 * | next-frame-follows | An intact frame continues the offsets after it       | A zeroed block in a large value  |
 * | complete           | Only the header count at its end is zero, as written | A flipped bit in the last record |
 */
export function proveComplete(source: ByteSource, damaged: DamagedFrame): TailProof | null {
  const { format, position, expectedOffset, halt } = damaged;

  // [checksum-holds] Only a field outside the checksum is wrong: the magic, a length or a batch's offset. The file's
  // format is tried whatever the magic says, because a damaged magic can name the other format.
  if (checksumHolds(source, position, format)) return 'checksum-holds';

  // The remaining cases require a frame whose declared length fits in the file.
  const frame = claimedFrame(source, position);
  if (!frame) return null;

  // [next-frame-follows] An interrupted write is the last thing in a file. Example: offset 7 has 100 KB, a zeroed
  // block covers the end of the tail window, and offset 8 starts exactly where offset 7 says that it ends.
  if (landingAfter(source, frame, expectedOffset) !== null) return 'next-frame-follows';

  // [complete] A record without headers ends in four zeros, its header count. If a write had stopped only there, the
  // checksum would match. So if the byte before those four is written, the mismatch is corruption.
  if (halt === 'bad_crc' && isWrittenToHeaderCount(source, frame)) return 'complete';

  return null;
}

function checksumHolds(source: ByteSource, position: number, format: FormatName): boolean {
  if (isProvenFrame(source, position, format)) return true;

  // A frame of the other format counts too. The two lengths of such a batch must agree.
  const named = formatOfMagic(source, position);
  if (named === null || named === format) return false;
  return named === 'record'
    ? isProvenFrame(source, position, named)
    : soundFrame(source, position, named) !== null;
}

/** The offset of the intact frame at the end of `frame`; `null` if there is none, or its offset cannot follow. */
export function landingAfter(
  source: ByteSource,
  frame: FrameExtent,
  expectedOffset: bigint,
): bigint | null {
  const next = soundFrame(source, frame.end, frame.format);
  if (!next) return null;
  const offset = firstOffsetOf(next);
  if (next.format === 'record') return offset === expectedOffset + 1n ? offset : null;

  // No checksum covers a batch's offset, so the end of the data or one more batch must confirm it.
  if (offset <= expectedOffset) return null;
  const restBytes = Math.min(BATCH_HEADER_BYTES, source.size - next.end);
  if (isAllZero(readBytes(source, next.end, restBytes))) return offset;

  const afterNext = soundFrame(source, next.end, 'batch');
  const endOffset = offset + BigInt(readU32(next.front, BATCH_COUNT_AT));
  return afterNext !== null && firstOffsetOf(afterNext) === endOffset ? offset : null;
}

function isWrittenToHeaderCount(source: ByteSource, frame: FrameExtent): boolean {
  const lastBytes = FIELD_BYTES + 1;
  if (isAllZero(readBytes(source, frame.end - lastBytes, lastBytes))) return false;

  // If the frame ends in a header's value, or is compressed, its last zeros may be bytes that were never written.
  // Lengths that do not add up are corruption, because a write that stops this late has stored all of them.
  const buffered = new BufferedSource(source);
  if (frame.format === 'record') return !recordEndsInHeader(buffered, frame);
  const isPlain = frame.front[BATCH_CODEC_AT] === CODECS.indexOf('none');
  return isPlain && !batchEndsInHeader(buffered, frame);
}

function recordEndsInHeader(source: ByteSource, { position, end }: FrameExtent): boolean {
  const record = readStoredRecord(source, position, end);
  return record !== null && record.headerCount > 0 && record.fieldsEnd === end;
}

/** Whether the entries of an uncompressed batch are well formed, fill it exactly, and the last has headers. */
function batchEndsInHeader(source: ByteSource, { position, end }: FrameExtent): boolean {
  const fields = new FieldReader(source, position + BATCH_FRONT_BYTES, end);
  for (;;) {
    const headerCount = skipEntry(fields);
    if (headerCount === null) return false;
    if (fields.isAtEnd) return headerCount > 0;
  }
}

/** An entry is: flags, key marker, key if present, value, timestamp, header count, headers. Returns the count, or `null` if it is malformed. */
function skipEntry(fields: FieldReader): number | null {
  if (fields.flag() === null) return null;

  const hasKey = fields.flag();
  if (hasKey === null || (hasKey && !fields.skipString())) return null;
  if (!fields.skipString() || !fields.skip(TIMESTAMP_BYTES)) return null;

  const headerCount = fields.length();
  if (headerCount === null) return null;

  // The name and the value of a header each have a marker, which must be set.
  for (let part = 0; part < 2 * headerCount; part++) {
    if (fields.flag() !== true || !fields.skipString()) return null;
  }
  return headerCount;
}

/** Reads consecutive fields. Each method returns `null` or `false` if its field passes the end. */
class FieldReader {
  readonly #source: ByteSource;
  readonly #end: number;
  #position: number;

  constructor(source: ByteSource, position: number, end: number) {
    this.#source = source;
    this.#position = position;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.#position === this.#end;
  }

  /** Also `null` for a byte other than 0 and 1. */
  flag(): boolean | null {
    const byte = this.#read(1)?.[0];
    return byte === 0 || byte === 1 ? byte === 1 : null;
  }

  length(): number | null {
    const bytes = this.#read(FIELD_BYTES);
    return bytes && readU32(bytes, 0);
  }

  skipString(): boolean {
    const length = this.length();
    return length !== null && this.skip(length);
  }

  skip(bytes: number): boolean {
    this.#position += bytes;
    return this.#position <= this.#end;
  }

  #read(bytes: number): Uint8Array | null {
    return this.skip(bytes) ? readBytes(this.#source, this.#position - bytes, bytes) : null;
  }
}
