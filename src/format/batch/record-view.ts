import { partitionPoint } from '../../basics/search.js';
import { crc32 } from '../frame/crc32.js';
import { MIN_FRAME_BYTES, FRAME_HEADER_BYTES } from '../frame/frame.js';
import { memorySource, readBytes, type ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';
import { SidecarBuilder } from '../sidecar/sidecar.js';
import { BATCH_HEADER_BYTES, BATCH_MAGIC, readBatchHead, type BatchHead } from './batch-head.js';
import {
  MIN_ENTRY_BYTES,
  entriesAsFrames,
  decodeEntries,
  hasPlausibleSizes,
  type DecodedBatch,
} from './entries.js';
import { sliceBatch, tombstonesIn } from './pack.js';
import { placedBatches } from './placed-batches.js';
import { itemAt } from '../../basics/lists.js';

/** Represents corrupt bytes. Zeros would be mistaken for unwritten space. */
const FILLER = 0xa5;
/**
 * Corrupt bytes are assumed to contain records at most this many times as densely as the compressed
 * batches seen so far.
 */
const DENSITY_MARGIN = 8;
/** Bounds the size of the view, whatever a corrupt header claims. */
const MAX_LOST_RECORDS_PER_BYTE = 64;

/**
 * A region that starts at `position` in the file and at `start` in the view. For a batch, `content`
 * is its base offset.
 */
interface Part {
  readonly position: number;
  readonly start: number;
  readonly content: bigint | 'damage' | 'blank';
}

/**
 * Presents a batch file as the equivalent file of record frames, so that code written for records
 * also handles batches. Batches that are corrupt or fail to decompress appear as corruption. Only
 * one decompressed batch is cached at a time.
 */
export class RecordView implements ByteSource {
  readonly size: number;
  /** The batch file itself. */
  readonly stored: ByteSource;
  /** Sizes of the batches whose headers are readable, including corrupt batches. */
  readonly totals = { bytes: 0, logicalBytes: 0, isCompressed: false };
  readonly #tombstones = new Map<Part, readonly bigint[]>();
  readonly #parts: Part[] = [];
  #inflated: { readonly part: Part; readonly frames: Buffer | null } | null = null;

  /** @param baseOffset `null` if the file name has no offset. */
  constructor(source: ByteSource, baseOffset: bigint | null) {
    this.stored = source;
    let position = 0;
    let start = 0;
    let expectedOffset = baseOffset;
    let recordsPerByte = 1 / MIN_ENTRY_BYTES;
    const add = (content: Part['content'], storedBytes: number, viewBytes = storedBytes): void => {
      if (viewBytes > 0) this.#parts.push({ position, start, content });
      position += storedBytes;
      start += viewBytes;
    };
    for (const batch of placedBatches(source, baseOffset)) {
      const bytes = batch.position - position;
      const corruptBatch = bytes > 0 ? readBatchHead(source, position) : null;
      this.#count(batch);
      this.#count(corruptBatch);
      for (const head of [batch, corruptBatch])
        if (head?.codec === 'zstd' && hasPlausibleSizes(head))
          recordsPerByte = Math.max(recordsPerByte, (DENSITY_MARGIN * head.records) / head.bytes);
      const lostRecords = Math.min(
        expectedOffset === null ? 0 : Number(batch.offset - expectedOffset),
        Math.floor(bytes * Math.min(MAX_LOST_RECORDS_PER_BYTE, recordsPerByte)),
      );
      // The server stops at a batch with an unexpected offset, so readers of the view must too.
      const isBreak = baseOffset !== null && (batch.isMoved || batch.offset !== expectedOffset);
      add(
        'damage',
        bytes,
        Math.max(bytes, lostRecords * MIN_FRAME_BYTES, isBreak ? MIN_FRAME_BYTES : 0),
      );
      add(batch.offset, batch.bytes, batch.logicalBytes);
      expectedOffset = batch.offset + BigInt(batch.records);
    }
    this.#count(readBatchHead(source, position));
    add('damage', writtenEnd(source, position) - position);
    // Emit at least two zeros: older releases do not treat a single zero as a blank tail.
    if (position < source.size) add('blank', 0, Math.max(2, source.size - position));
    this.size = start;
  }

  readInto(target: Uint8Array, position: number): void {
    for (let doneBytes = 0, at = this.#partAt(position); doneBytes < target.length; at++) {
      const part = this.#parts[at];
      if (!part) throw new RangeError('cannot read past the end of the record view');
      const from = position + doneBytes - part.start;
      const length = Math.min(target.length - doneBytes, this.#endOf(at) - position - doneBytes);
      const frames = this.#framesOf(part);
      if (frames) target.set(frames.subarray(from, from + length), doneBytes);
      else target.fill(part.content === 'blank' ? 0 : FILLER, doneBytes, doneBytes + length);
      doneBytes += length;
    }
  }

  /** Maps a view position to the file position where its batch or corrupt region starts. */
  storedPosition(position: number): number {
    return (
      this.#parts[position < this.size ? this.#partAt(position) : -1]?.position ?? this.stored.size
    );
  }

  /** Maps the file position at which a batch starts to its position in the view. */
  viewPosition(position: number): number {
    const at = partitionPoint(
      this.#parts.length,
      (n) => itemAt(this.#parts, n).position < position,
    );
    return this.#parts[at]?.start ?? this.size;
  }

  /** Returns the view position of the batch containing `offset`. Never seeks past corruption. */
  seek(offset: bigint): number {
    let position = 0;
    for (const { content, start } of this.#parts) {
      if (typeof content !== 'bigint' || content > offset) break;
      position = start;
    }
    return position;
  }

  /** Builds a single-entry index of the view for seeking to `offset`. */
  indexFor(offset: bigint): ByteSource {
    const index = new SidecarBuilder(1);
    const position = this.seek(offset);
    if (position > 0) index.offer(readBytes(this, position + FRAME_HEADER_BYTES, 8), position);
    return memorySource(index.bytes());
  }

  /** Yields the records from a view position as batches. Only partial batches are re-encoded. */
  *batches(position: number, firstOffset: bigint, records: number): Generator<Buffer> {
    for (let doneRecords = 0, at = this.#partAt(position); doneRecords < records; at++) {
      const part = this.#parts[at];
      const batch = part && this.#read(part);
      if (!batch) return;
      const { frame, head, entries } = batch;
      const skippedRecords = Number(firstOffset - head.offset) + doneRecords;
      const share = Math.min(head.records - skippedRecords, records - doneRecords);
      if (skippedRecords < 0 || share < 1) return;
      yield share === head.records ? frame : sliceBatch(entries, head, skippedRecords, share);
      doneRecords += share;
    }
  }

  /**
   * Estimates the stored size of a range of the view. A partial batch counts in proportion.
   * `isAligned` is true if the range splits no batch.
   */
  measure(position: number, bytes: number): { storedBytes: number; isAligned: boolean } {
    const end = position + bytes;
    let storedBytes = 0;
    let isAligned = true;
    for (
      let at = this.#partAt(position), part;
      (part = this.#parts[at]) && part.start < end;
      at++
    ) {
      const partEnd = this.#endOf(at);
      const share =
        (Math.min(end, partEnd) - Math.max(position, part.start)) / (partEnd - part.start);
      storedBytes += share * ((this.#parts[at + 1]?.position ?? this.stored.size) - part.position);
      isAligned &&= share === 1;
    }
    return { storedBytes, isAligned };
  }

  /** The tombstones in `[first, end)`. The record at `first` is at the view position `position`. */
  tombstones(position: number, first: bigint, end: bigint): bigint[] {
    const lists: (readonly bigint[])[] = [];
    for (let at = this.#partAt(position), next = first; next < end; at++) {
      const part = this.#parts[at];
      if (typeof part?.content !== 'bigint') break;
      let offsets = this.#tombstones.get(part);
      if (!offsets) {
        const batch = this.#read(part);
        offsets = batch ? tombstonesIn(batch.entries, part.content) : [];
        this.#tombstones.set(part, offsets);
      }
      lists.push(offsets);
      const head = readBatchHead(this.stored, part.position);
      next = head ? part.content + BigInt(head.records) : end;
    }
    return lists.flat().filter((offset) => first <= offset && offset < end);
  }

  #count(head: BatchHead | null): void {
    if (!head || !hasPlausibleSizes(head)) return;
    this.totals.bytes += head.bytes;
    this.totals.logicalBytes += head.logicalBytes;
    this.totals.isCompressed ||= head.codec === 'zstd';
  }

  #framesOf(part: Part): Buffer | null {
    if (this.#inflated?.part !== part) {
      const batch = this.#read(part);
      this.#inflated = { part, frames: batch && entriesAsFrames(batch.entries, batch.head.offset) };
    }
    return this.#inflated.frames;
  }

  #read({ position, content }: Part): DecodedBatch | null {
    return typeof content === 'bigint' ? readBatch(this.stored, position, content) : null;
  }

  #endOf(at: number): number {
    return this.#parts[at + 1]?.start ?? this.size;
  }

  #partAt(position: number): number {
    return partitionPoint(this.#parts.length - 1, (at) => this.#endOf(at) <= position);
  }
}

/**
 * Reads a batch and replaces its stored offset with the validated `offset`. Returns `null` if the
 * batch is corrupt or cannot be decoded.
 */
export function readBatch(
  source: ByteSource,
  position: number,
  offset: bigint,
): DecodedBatch | null {
  const head = readBatchHead(source, position);
  if (!head) return null;
  const frame = Buffer.allocUnsafe(head.bytes);
  source.readInto(frame, position);
  frame.writeBigUInt64BE(offset, BATCH_MAGIC.length);
  const entries =
    crc32(frame.subarray(BATCH_HEADER_BYTES)) === head.checksum ? decodeEntries(frame, head) : null;
  return entries && { frame, head: { ...head, offset }, entries };
}
