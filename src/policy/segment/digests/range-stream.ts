import { createHash, hash, type Hash } from 'node:crypto';
import { itemAt } from '../../../basics/lists.js';
import { FRAME_HEADER_BYTES } from '../../../format/frame/frame.js';
import { readU32 } from '../../../format/frame/frame-header.js';
import type { DigestedRange, RangeRule } from '../model/digested-range.js';
import { intersectRanges } from '../../../basics/offset-ranges.js';
import { TailChecksums } from './tail-checksums.js';

const FIRST_BYTES = 64 * 1024;

/** A half-open range of record indexes within a cell. */
interface CellPart {
  readonly from: number;
  readonly end: number;
}

/**
 * Splits a stream of records into ranges and digests them, buffering at most one range. Offsets are
 * divided into aligned cells of `rangeRecords` records. A cell is halved repeatedly until each part
 * fits in `rangeBytes` or is a single record.
 */
export class RangeStream {
  readonly #rule: RangeRule;
  readonly #tail: TailChecksums | null;
  readonly #ranges: DigestedRange[] = [];
  /** The running hash of a frame larger than `rangeBytes`, which is not buffered. */
  #largeFrame: Hash | null = null;
  /** Bytes of the current frame that have not arrived yet. */
  #pendingBytes = 0;
  /** Offset of the first buffered record, or of the next record if the buffer is empty. */
  #first = 0n;
  /** End position of each record in the buffer. */
  #ends: number[] = [];
  #bytes = Buffer.allocUnsafe(FIRST_BYTES);
  #filled = 0;
  /** Index of the next record within its cell. */
  #number = 0;
  /** The part of the cell that becomes the next range, unless it grows too large. */
  #part: CellPart;
  #later: CellPart[] = [];

  /** The size limit for multi-record ranges in the current cell. */
  #rangeBytes: number;
  /** Set if offsets decreased or a frame was incomplete. The ranges are then invalid. */
  isBroken = false;

  /** @param rule must be restricted to one segment with `ruleFor`. */
  constructor(rule: RangeRule) {
    this.#rule = rule;
    this.#tail = rule.mayGrow === true ? new TailChecksums() : null;
    this.#part = { from: 0, end: rule.rangeRecords };
    this.#rangeBytes = this.#bytesOfCell();
  }

  /** Sets the offset of the next record. */
  begin(offset: bigint): void {
    const next = this.#first + BigInt(this.#ends.length);
    this.isBroken ||= offset < next || this.#pendingBytes > 0;
    if (offset === next) return;
    this.#endCell();
    this.#first = offset;
    this.#number = Number(offset % BigInt(this.#rule.rangeRecords));
    this.#rangeBytes = this.#bytesOfCell();
  }

  /**
   * @param frames the next chunk, which need not end at a frame boundary.
   * @returns the number of bytes consumed: everything except a partial header at the end.
   */
  push(frames: Uint8Array): number {
    let from = 0;
    let at = 0;
    while (at < frames.length && !this.isBroken) {
      if (this.#pendingBytes === 0) {
        if (at + FRAME_HEADER_BYTES > frames.length) break;
        this.#pendingBytes = FRAME_HEADER_BYTES + readU32(frames, at + 2);
        this.#tail?.add(readU32(frames, at + 6));
        if (this.#filled + at - from + this.#pendingBytes > this.#rangeBytes) {
          this.#append(frames.subarray(from, at));
          from = at;
          this.#splitUntilFits();
        }
      }
      const bytes = Math.min(this.#pendingBytes, frames.length - at);
      at += bytes;
      this.#pendingBytes -= bytes;
      if (this.#pendingBytes > 0) break;
      this.#ends.push(this.#filled + at - from);
      if (++this.#number < this.#part.end) continue;
      this.#append(frames.subarray(from, at));
      from = at;
      this.#endPart();
    }
    this.#append(frames.subarray(from, at));
    return this.isBroken ? frames.length : at;
  }

  finish(): DigestedRange[] {
    this.#endCell();
    return this.#tail?.attachTo(this.#ranges) ?? this.#ranges;
  }

  #append(bytes: Uint8Array): void {
    const length = this.#filled + bytes.length;
    if (!this.#largeFrame && length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(2 * length);
      larger.set(this.#bytes.subarray(0, this.#filled));
      this.#bytes = larger;
    }
    if (this.#largeFrame) this.#largeFrame.update(bytes);
    else this.#bytes.set(bytes, this.#filled);
    this.#filled = length;
  }

  /** Halves the current part until the incoming frame fits or is the part's only record. */
  #splitUntilFits(): void {
    let { from, end } = this.#part;
    while (this.#filled + this.#pendingBytes > this.#rangeBytes && end - from > 1) {
      const middle = from + Math.floor((end - from) / 2);
      if (this.#number < middle) {
        this.#later.push({ from: middle, end });
        end = middle;
      } else {
        this.#emit(this.#ends.length - (this.#number - middle));
        from = middle;
      }
    }
    this.#part = { from, end };
    if (this.#pendingBytes > this.#rule.rangeBytes) this.#largeFrame = createHash('sha256');
  }

  #endPart(): void {
    this.#emit(this.#ends.length);
    const next = this.#later.pop();
    this.#part = next ?? { from: 0, end: this.#rule.rangeRecords };
    if (next) return;
    this.#number = 0;
    this.#rangeBytes = this.#bytesOfCell();
  }

  #bytesOfCell(): number {
    const { rangeRecords, rangeBytes, exact = [] } = this.#rule;
    const first = this.#first - BigInt(this.#number);
    return intersectRanges(exact, { first, last: first + BigInt(rangeRecords - 1) }).length > 0
      ? 0
      : rangeBytes;
  }

  #endCell(): void {
    this.#later = [];
    this.#endPart();
  }

  /** Emits the first `records` buffered records as a range and keeps the rest buffered. */
  #emit(records: number): void {
    if (records <= 0) return;
    const bytes = itemAt(this.#ends, records - 1);
    const next = this.#first + BigInt(records);
    const sha256 =
      this.#largeFrame?.digest('hex') ?? hash('sha256', this.#bytes.subarray(0, bytes));
    this.#ranges.push({ first: this.#first, last: next - 1n, records, bytes, sha256 });
    this.#largeFrame = null;
    this.#bytes.copyWithin(0, bytes, this.#filled);
    this.#filled -= bytes;
    this.#ends = this.#ends.slice(records).map((end) => end - bytes);
    this.#first = next;
  }
}
