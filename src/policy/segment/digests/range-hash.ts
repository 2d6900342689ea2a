/* Chooses between SHA-256, for inventories that are stored, and the keyed hash of agents. */
import { hash } from 'node:crypto';
import { KEYED_ALGORITHM, KeyedHash } from '../../../format/digest/keyed-hash.js';
import type { DigestedRange, RangeRule } from '../model/digested-range.js';
import { RangeStream } from './range-stream.js';
import { FRAME_HEADER_BYTES } from '../../../format/frame/frame.js';
import { readU32 } from '../../../format/frame/frame-header.js';
import { TailChecksums } from './tail-checksums.js';

type HashChoice = Pick<RangeRule, 'key'>;

/** The value of an inventory's `algorithm` field. */
export function algorithmOf({ key }: HashChoice): string {
  return key === undefined ? 'sha256' : KEYED_ALGORITHM;
}

export function digestRange({ key }: HashChoice, frames: Uint8Array): string {
  return key === undefined ? hash('sha256', frames) : new KeyedHash(key).update(frames).digest();
}

/** @param rule must be restricted to one segment with `ruleFor`. */
export function rangeStreamFor(rule: RangeRule): RangeStream | KeyedRangeStream {
  return rule.key === undefined ? new RangeStream(rule) : new KeyedRangeStream(rule, rule.key);
}

/** Combines range digests. Range boundaries do not depend on files, so neither does the result. */
export function combineDigests(ranges: readonly DigestedRange[]): string {
  return hash('sha256', ranges.map(({ sha256 }) => sha256).join());
}

/**
 * Splits records into ranges and computes keyed digests without buffering, which would cost as much
 * as hashing. A boundary depends only on the offset and size of the record before it. For records of
 * equal size, the boundaries match those of `RangeStream`.
 */
class KeyedRangeStream {
  readonly #rule: RangeRule;
  readonly #key: string;
  readonly #tail: TailChecksums | null;
  readonly #ranges: DigestedRange[] = [];
  /** The current range. */
  #hash: KeyedHash;
  #first = 0n;
  #records = 0;
  #bytes = 0;
  /** Index of the next record within its cell of `rangeRecords` offsets. */
  #number = 0;
  #frameBytes = 0;
  /** Bytes of the current frame that have not arrived yet. */
  #pendingBytes = 0;
  /** Set if offsets decreased or a frame was incomplete. The ranges are then invalid. */
  isBroken = false;

  constructor(rule: RangeRule, key: string) {
    this.#rule = rule;
    this.#key = key;
    this.#hash = new KeyedHash(key);
    this.#tail = rule.mayGrow === true ? new TailChecksums() : null;
  }

  /** Sets the offset of the next record. */
  begin(offset: bigint): void {
    const next = this.#first + BigInt(this.#records);
    this.isBroken ||= offset < next || this.#pendingBytes > 0;
    if (offset === next) return;
    this.#endRange();
    this.#first = offset;
    this.#number = Number(offset % BigInt(this.#rule.rangeRecords));
  }

  /**
   * @param frames the next chunk, which need not end at a frame boundary.
   * @returns the number of bytes consumed: everything except a partial header at the end.
   */
  push(frames: Uint8Array): number {
    if (this.isBroken) return frames.length;
    let at = 0;
    for (let isRangeEnd = true; isRangeEnd;) {
      const from = at;
      [at, isRangeEnd] = this.#advance(frames, at);
      this.#hash.update(frames.subarray(from, at));
      if (isRangeEnd) this.#endRange();
    }
    return at;
  }

  finish(): DigestedRange[] {
    this.#endRange();
    return this.#tail?.attachTo(this.#ranges) ?? this.#ranges;
  }

  /** Scans to the end of the range or chunk. Returns the position and whether the range ended. */
  #advance(frames: Uint8Array, at: number): [number, boolean] {
    const { rangeRecords, rangeBytes } = this.#rule;
    for (;;) {
      if (this.#pendingBytes === 0) {
        if (at + FRAME_HEADER_BYTES > frames.length) return [at, false];
        this.#pendingBytes = this.#frameBytes = FRAME_HEADER_BYTES + readU32(frames, at + 2);
        this.#tail?.add(readU32(frames, at + 6));
      }
      const bytes = Math.min(this.#pendingBytes, frames.length - at);
      at += bytes;
      this.#pendingBytes -= bytes;
      if (this.#pendingBytes > 0) return [at, false];
      this.#records++;
      this.#bytes += this.#frameBytes;
      const number = (this.#number = (this.#number + 1) % rangeRecords);
      // An aligned range that crosses this boundary has at least `2 * alignment` records.
      const alignment = number & -number;
      if (number === 0 || 2 * alignment * this.#frameBytes > rangeBytes) return [at, true];
    }
  }

  #endRange(): void {
    const [first, records, bytes] = [this.#first, this.#records, this.#bytes];
    if (records === 0) return;
    this.#first += BigInt(records);
    const sha256 = this.#hash.digest();
    this.#ranges.push({ first, last: this.#first - 1n, records, bytes, sha256 });
    this.#hash = new KeyedHash(this.#key);
    this.#records = this.#bytes = 0;
  }
}
