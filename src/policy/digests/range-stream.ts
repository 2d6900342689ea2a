import { createHash, hash, type Hash } from 'node:crypto';
import { itemAt } from '../../basics/lists.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { readU32 } from '../../format/frame/frame-header.js';
import type { HeldRange, RangeRule } from '../model/held-range.js';
import { overlapping } from '../common/offset-ranges.js';
import { TailChecksums } from './tail-checksums.js';

const FIRST_BYTES = 64 * 1024;

/** Some of a cell's records: numbers from the cell's start, the end excluded. */
interface CellPart {
  readonly from: number;
  readonly end: number;
}

/** Cuts records into ranges by the rule as they come, and digests them. It holds no more than the bytes of one range. */
export class RangeStream {
  readonly #rule: RangeRule;
  readonly #tail: TailChecksums | null;
  readonly #ranges: HeldRange[] = [];
  /** Of the frame in hand, if that alone is larger than a range should be: its bytes are not held. */
  #largeFrame: Hash | null = null;
  /** Bytes that the frame in hand still lacks. */
  #lacking = 0;
  /** Offset of the first record in hand, or of the next one. */
  #first = 0n;
  /** Where each record in hand ends in the bytes in hand. */
  #ends: number[] = [];
  #bytes = Buffer.allocUnsafe(FIRST_BYTES);
  #filled = 0;
  /** Number of the next record in its cell. */
  #number = 0;
  /** The part of the cell that becomes a range unless it grows too large, and those that follow it. */
  #part: CellPart;
  #later: CellPart[] = [];

  /** The most that a range of the cell in hand takes, unless it is one record. */
  #rangeBytes: number;
  /** Offsets went back, or a frame never ended: the ranges are not those of the rule. */
  isBroken = false;

  /** @param rule for one segment. */
  constructor(rule: RangeRule) {
    this.#rule = rule;
    this.#tail = rule.mayGrow === true ? new TailChecksums() : null;
    this.#part = { from: 0, end: rule.rangeRecords };
    this.#rangeBytes = this.#bytesOfCell();
  }

  /** The next record has this offset. */
  begin(offset: bigint): void {
    const next = this.#first + BigInt(this.#ends.length);
    this.isBroken ||= offset < next || this.#lacking > 0;
    if (offset === next) return;
    this.#endCell();
    this.#first = offset;
    this.#number = Number(offset % BigInt(this.#rule.rangeRecords));
    this.#rangeBytes = this.#bytesOfCell();
  }

  /** @param frames in order and in any pieces. @returns how many bytes were taken: all but a header that is cut short. */
  push(frames: Uint8Array): number {
    let from = 0;
    let at = 0;
    while (at < frames.length && !this.isBroken) {
      if (this.#lacking === 0) {
        if (at + FRAME_HEADER_BYTES > frames.length) break;
        this.#lacking = FRAME_HEADER_BYTES + readU32(frames, at + 2);
        this.#tail?.add(readU32(frames, at + 6));
        if (this.#filled + at - from + this.#lacking > this.#rangeBytes) {
          this.#keep(frames.subarray(from, at));
          from = at;
          this.#makeRoom();
        }
      }
      const bytes = Math.min(this.#lacking, frames.length - at);
      at += bytes;
      this.#lacking -= bytes;
      if (this.#lacking > 0) break;
      this.#ends.push(this.#filled + at - from);
      if (++this.#number < this.#part.end) continue;
      this.#keep(frames.subarray(from, at));
      from = at;
      this.#endPart();
    }
    this.#keep(frames.subarray(from, at));
    return this.isBroken ? frames.length : at;
  }

  finish(): HeldRange[] {
    this.#endCell();
    return this.#tail?.attachTo(this.#ranges) ?? this.#ranges;
  }

  #keep(bytes: Uint8Array): void {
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

  /** Halves the part until the frame that begins fits in with what is in hand of it, or is alone. */
  #makeRoom(): void {
    let { from, end } = this.#part;
    while (this.#filled + this.#lacking > this.#rangeBytes && end - from > 1) {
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
    if (this.#lacking > this.#rule.rangeBytes) this.#largeFrame = createHash('sha256');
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
    return overlapping(exact, { first, last: first + BigInt(rangeRecords - 1) }).length > 0
      ? 0
      : rangeBytes;
  }

  #endCell(): void {
    this.#later = [];
    this.#endPart();
  }

  /** Makes a range of the first records in hand; what is in hand behind them stays. */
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
