import { DamagedRecords } from '../frame/damaged-record.js';
import { offsetAt, readFrameHead, checksumHolds } from '../frame/frame-header.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { BufferedSource } from './buffered-source.js';
import type { ByteSource } from './byte-source.js';
import { findFrames, type FoundFrame } from './resync.js';

/** What is known of frames once another one was found behind them, in the order in which they stand. */
export interface SiftedFrames {
  /** Part of a damaged record's value. */
  readonly inside: readonly FoundFrame[];
  /** Those that stand where a record may; they follow those that are inside. */
  readonly records: readonly FoundFrame[];
  /** Where to search on, if the last one hid what starts there; else `null`. */
  readonly searchFrom: number | null;
}

const NONE: SiftedFrames = { inside: [], records: [], searchFrom: null };

/**
 * Tells whole frames that are records of the log from those inside the bytes of a damaged record, which are part of its value.
 * Where bytes are lost, a damaged record claims to reach into what follows it: frames that lead across its end, or right to
 * the file's, are no part of it, unless another one starts right there; so are those whose offsets go on from it to the one
 * at its end.
 */
export class DamageSieve {
  readonly #source: ByteSource;
  readonly #damaged: DamagedRecords;
  #end: number;
  #offset: bigint;
  /** What lies inside the damaged record, frame by frame without a byte between. */
  #inside: FoundFrame[] = [];

  /**
   * @param from where the first record is due: where the last good frame ended.
   * @param offset that record's.
   */
  constructor(source: ByteSource, from: number, offset: bigint) {
    this.#source = source;
    this.#damaged = new DamagedRecords(new BufferedSource(source));
    this.#end = from;
    this.#offset = offset;
  }

  /**
   * Searches the file for whole frames. Yields what is known after each, and numbers (the position reached).
   *
   * @param kernel as for `findFrames`.
   */
  *sift(from: number, kernel: FrameKernel): Generator<SiftedFrames | number, void> {
    for (let searchFrom: number | null = from; searchFrom !== null;) {
      const search: Generator<FoundFrame | number, void> = findFrames(
        this.#source,
        searchFrom,
        kernel,
      );
      searchFrom = null;
      for (const step of search) {
        const frames = typeof step === 'number' ? step : this.#take(step);
        yield frames;
        if (typeof frames !== 'number') ({ searchFrom } = frames);
        if (searchFrom !== null) break;
      }
    }
  }

  #take(frame: FoundFrame): SiftedFrames {
    const damagedEnd = this.#skipTo(frame.position);
    const heldFrames = this.#inside;
    const goesOn = followsOn(heldFrames, frame);
    if (frame.position >= damagedEnd) {
      if (!goesOn || !this.#leadTo([...heldFrames, frame]))
        return this.#sifted(heldFrames, [frame]);
      return this.#sifted([], [...heldFrames, frame]);
    }
    if (goesOn) heldFrames.push(frame);
    else this.#inside = [frame];
    const inside = goesOn ? [] : heldFrames;
    const end = frame.position + frame.bytes;
    // A record does not end with its value, so one that is cut off right there is rather two.
    if (end <= damagedEnd && end < this.#source.size) return { ...NONE, inside };
    if (!startsFrame(this.#source, damagedEnd)) return this.#sifted(inside, this.#inside);
    return { ...NONE, inside: [...inside, ...this.rest()], searchFrom: damagedEnd };
  }

  /** Frames were taken elsewhere: the next one is due at a position, with an offset. */
  goOn(position: number, offset: bigint): void {
    this.#end = position;
    this.#offset = offset;
    this.#inside = [];
  }

  /** Those inside a damaged record that nothing was found behind. */
  rest(): readonly FoundFrame[] {
    const inside = this.#inside;
    this.#inside = [];
    return inside;
  }

  #sifted(inside: readonly FoundFrame[], records: readonly FoundFrame[]): SiftedFrames {
    const last = records.at(-1);
    if (last) this.goOn(last.position + last.bytes, last.offset + 1n);
    return { ...NONE, inside, records };
  }

  /** Whether frames carry the offsets that are due behind the damaged records, one after the other. */
  #leadTo(frames: readonly FoundFrame[]): boolean {
    return frames.every(({ offset }, at) => offset === this.#offset + BigInt(at));
  }

  /** Goes through damaged records that follow each other. @returns where they end: at `position` or past it, if that can be told. */
  #skipTo(position: number): number {
    while (this.#end < position) {
      const next = this.#damaged.endOf(this.#end);
      if (next === null || (next === this.#source.size && !this.#carriesOffset())) break;
      this.#end = next;
      this.#offset++;
    }
    return this.#end;
  }

  /** Of a record that claims all the rest of the file, this has to be right too: any bytes may claim that. */
  #carriesOffset(): boolean {
    return offsetAt(this.#source, this.#end) === this.#offset;
  }
}

/** More frames inside one value are not held in memory: they are part of it. */
const HELD_FRAMES = 1000;

function followsOn(frames: readonly FoundFrame[], { position }: FoundFrame): boolean {
  const last = frames.at(-1);
  if (!last || frames.length === HELD_FRAMES) return false;
  return last.position + last.bytes === position;
}

function startsFrame(source: ByteSource, position: number): boolean {
  const head = readFrameHead(source, position);
  return head !== null && checksumHolds(source, head);
}
