import { createHash, hash } from 'node:crypto';
import { sumOf } from '../../basics/lists.js';
import type { Steps } from '../../basics/steps.js';
import { readBytes } from '../../format/scan/byte-source.js';
import type { SpanBounds } from '../judge/choice.js';
import type { Run } from '../repair/catalogue.js';
import type { FileBytes } from '../repair/run-cursor.js';
import type { Holder, Version } from '../repair/span.js';
import { findVersions } from '../repair/versions.js';
import { extentOfRuns, heldVersions } from './differ-by-records.js';
import { FrameEnds } from './frame-ends.js';
import type { HeldRange, RangeRule } from './held-range.js';
import { cutByBytes } from './held-range.js';

/** Digests what one copy holds, range by range. Yields the bytes that were read, now and then. */
export function* heldRanges(
  runs: readonly Run[],
  bytesOf: FileBytes,
  rule: RangeRule,
): Steps<HeldRange[]> {
  const extent = extentOfRuns(runs);
  if (!extent) return [];
  const records = sumOf(runs, (run) => run.records);
  const builder = new RangeBuilder(bytesOf, rule, records);
  const own = new Set(runs);
  for (const span of yield* findVersions(runs, extent.first, extent.end, [], bytesOf)) {
    const [version, ...others] = heldVersions(span, own);
    const [holder] = version?.holders ?? [];
    if (!version || !holder) continue;
    if (others.length === 0) yield* builder.add(span, holder);
    else yield* builder.addVersions(span, [version, ...others]);
  }
  return yield* builder.finish();
}

const PIECE_BYTES = 1024 * 1024;
const buffer = Buffer.allocUnsafe(PIECE_BYTES);

/** Bytes of the records that are taken together, in one file. */
interface Stretch {
  readonly file: number;
  readonly position: number;
  readonly bytes: number;
}

/** Collects records that follow each other up to the end of their cell, wherever they lie, and then digests them. */
class RangeBuilder {
  readonly #ranges: HeldRange[] = [];
  readonly #bytesOf: FileBytes;
  readonly #rule: RangeRule;
  readonly #cellRecords: bigint;
  readonly #ends: Float64Array;
  #first = 0n;
  #count = 0;
  #stretches: Stretch[] = [];

  /** @param records how many there are at most. */
  constructor(bytesOf: FileBytes, rule: RangeRule, records: number) {
    this.#bytesOf = bytesOf;
    this.#rule = rule;
    this.#cellRecords = BigInt(rule.rangeRecords);
    this.#ends = new Float64Array(Math.min(rule.rangeRecords, records));
  }

  *add({ first, end }: SpanBounds, { run: { file }, position }: Holder): Steps<void> {
    const frames = new FrameEnds(this.#bytesOf(file), position);
    for (let offset = first; offset < end;) {
      const cellEnd = offset - (offset % this.#cellRecords) + this.#cellRecords;
      const until = cellEnd < end ? cellEnd : end;
      if (offset !== this.#first + BigInt(this.#count)) yield* this.#close();
      if (this.#count === 0) this.#first = offset;
      const from = frames.position;
      const count = Number(until - offset);
      frames.take(count, this.#ends, this.#count);
      this.#count += count;
      this.#stretches.push({ file, position: from, bytes: frames.position - from });
      offset = until;
      if (until === cellEnd) yield* this.#close();
    }
  }

  /** Each offset of which a copy has several versions is a range of its own. */
  *addVersions({ first, end }: SpanBounds, versions: readonly Version[]): Steps<void> {
    yield* this.#close();
    const cursors = versions.flatMap(({ holders: [holder] }) => {
      if (!holder) return [];
      const source = this.#bytesOf(holder.run.file);
      return { source, frames: new FrameEnds(source, holder.position) };
    });
    const size = new Float64Array(1);
    for (let offset = first; offset < end; offset++) {
      const frames = cursors.map(({ source, frames }) => {
        const { position } = frames;
        frames.take(1, size, 0);
        return Buffer.from(readBytes(source, position, frames.position - position));
      });
      frames.sort((a, b) => a.compare(b));
      const all = Buffer.concat(frames);
      const sha256 = createHash('sha256').update(all).digest('hex');
      const { length: records } = frames;
      this.#ranges.push({ first: offset, last: offset, records, bytes: all.length, sha256 });
      yield all.length;
    }
  }

  *finish(): Steps<HeldRange[]> {
    yield* this.#close();
    return this.#ranges;
  }

  *#close(): Steps<void> {
    if (this.#count === 0) return;
    const from = Number(this.#first % this.#cellRecords);
    const held = { from, end: from + this.#count };
    for (const part of cutByBytes(held, this.#ends, this.#rule)) {
      const start = part.from - from;
      const records = part.end - part.from;
      const position = start === 0 ? 0 : (this.#ends[start - 1] ?? 0);
      const bytes = (this.#ends[start + records - 1] ?? 0) - position;
      const first = this.#first + BigInt(start);
      const sha256 = yield* this.#digest(position, bytes);
      this.#ranges.push({ first, last: first + BigInt(records) - 1n, records, bytes, sha256 });
    }
    this.#count = 0;
    this.#stretches = [];
  }

  /** @param from in bytes from the start of the first record. */
  *#digest(from: number, bytes: number): Steps<string> {
    const pieces = this.#piecesOf(from, bytes);
    const first = pieces.next();
    if (first.done === true) return hash('sha256', '');
    if (first.value.length === bytes) return hash('sha256', first.value);
    const digest = createHash('sha256').update(first.value);
    for (const piece of pieces) {
      digest.update(piece);
      yield piece.length;
    }
    return digest.digest('hex');
  }

  /** Each is good until the next one is asked for. */
  *#piecesOf(from: number, bytes: number): Generator<Uint8Array, void> {
    let before = 0;
    for (const { file, position, bytes: length } of this.#stretches) {
      const start = Math.max(from - before, 0);
      const end = Math.min(from + bytes - before, length);
      for (let at = start; at < end; at += PIECE_BYTES) {
        const piece = buffer.subarray(0, Math.min(PIECE_BYTES, end - at));
        this.#bytesOf(file).readInto(piece, position + at);
        yield piece;
      }
      before += length;
    }
  }
}
