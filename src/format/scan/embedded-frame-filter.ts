import { DamagedRecords } from '../frame/damaged-record.js';
import { offsetAt, readFrameHead, frameChecksumMatches } from '../frame/frame-header.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { BufferedSource } from './buffered-source.js';
import type { ByteSource } from './byte-source.js';
import { findFrames, type FoundFrame } from './find-frames.js';

/** Frames that could be classified once a later frame was found, in file order. */
export interface ClassifiedFrames {
  /** Frames embedded in a corrupt record's value. */
  readonly inside: readonly FoundFrame[];
  /** Frames at plausible record boundaries. They come after the frames in `inside`. */
  readonly records: readonly FoundFrame[];
  /** Where to restart the search if the last frame overlapped a real frame; otherwise `null`. */
  readonly searchFrom: number | null;
}

const NONE: ClassifiedFrames = { inside: [], records: [], searchFrom: null };

/**
 * Distinguishes real records from intact frames embedded in a corrupt record's value.
 *
 * If bytes were lost, the corrupt record's declared length also covers real records. A chain of
 * frames within that length is therefore treated as real if either:
 * - it crosses the declared end or reaches the end of the file, and no other frame starts at the
 *   declared end, or
 * - its offsets run consecutively from the corrupt record to the frame at the declared end.
 */
export class EmbeddedFrameFilter {
  readonly #source: ByteSource;
  readonly #damaged: DamagedRecords;
  #end: number;
  #offset: bigint;
  /** Contiguous frames within the corrupt record that are not classified yet. */
  #inside: FoundFrame[] = [];

  /**
   * @param from end of the last valid frame.
   * @param offset expected offset of the record at `from`.
   */
  constructor(source: ByteSource, from: number, offset: bigint) {
    this.#source = source;
    this.#damaged = new DamagedRecords(new BufferedSource(source));
    this.#end = from;
    this.#offset = offset;
  }

  /**
   * Searches for intact frames. Yields classified frames and the current position.
   * @param kernel see `findFrames`.
   */
  *classify(from: number, kernel: FrameKernel): Generator<ClassifiedFrames | number, void> {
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

  #take(frame: FoundFrame): ClassifiedFrames {
    const damagedEnd = this.#skipTo(frame.position);
    const pendingFrames = this.#inside;
    const isContiguous = extendsChain(pendingFrames, frame);
    if (frame.position >= damagedEnd) {
      if (!isContiguous || !this.#haveExpectedOffsets([...pendingFrames, frame]))
        return this.#accept(pendingFrames, [frame]);
      return this.#accept([], [...pendingFrames, frame]);
    }
    if (isContiguous) pendingFrames.push(frame);
    else this.#inside = [frame];
    const inside = isContiguous ? [] : pendingFrames;
    const end = frame.position + frame.bytes;
    // A header count always follows a value, so a frame that ends the file is probably a real
    // record.
    if (end <= damagedEnd && end < this.#source.size) return { ...NONE, inside };
    if (!startsFrame(this.#source, damagedEnd)) return this.#accept(inside, this.#inside);
    return { ...NONE, inside: [...inside, ...this.takePending()], searchFrom: damagedEnd };
  }

  /** Resumes at the given position and offset after the caller has consumed frames itself. */
  resumeAt(position: number, offset: bigint): void {
    this.#end = position;
    this.#offset = offset;
    this.#inside = [];
  }

  /** Removes and returns the unclassified frames within the corrupt record. */
  takePending(): readonly FoundFrame[] {
    const inside = this.#inside;
    this.#inside = [];
    return inside;
  }

  #accept(inside: readonly FoundFrame[], records: readonly FoundFrame[]): ClassifiedFrames {
    const last = records.at(-1);
    if (last) this.resumeAt(last.position + last.bytes, last.offset + 1n);
    return { ...NONE, inside, records };
  }

  /** Whether the frames have the consecutive offsets expected after the corrupt records. */
  #haveExpectedOffsets(frames: readonly FoundFrame[]): boolean {
    return frames.every(({ offset }, at) => offset === this.#offset + BigInt(at));
  }

  /**
   * Skips consecutive corrupt records and returns their end. The result is before `position` only
   * if a record's end cannot be determined.
   */
  #skipTo(position: number): number {
    while (this.#end < position) {
      const next = this.#damaged.endOf(this.#end);
      if (next === null || (next === this.#source.size && !this.#carriesOffset())) break;
      this.#end = next;
      this.#offset++;
    }
    return this.#end;
  }

  /**
   * Random bytes can declare a length that covers the rest of the file, so check the offset too.
   */
  #carriesOffset(): boolean {
    return offsetAt(this.#source, this.#end) === this.#offset;
  }
}

/** Bounds memory use. Longer chains within one corrupt record are treated as embedded. */
const MAX_PENDING_FRAMES = 1000;

function extendsChain(frames: readonly FoundFrame[], { position }: FoundFrame): boolean {
  const last = frames.at(-1);
  if (!last || frames.length === MAX_PENDING_FRAMES) return false;
  return last.position + last.bytes === position;
}

function startsFrame(source: ByteSource, position: number): boolean {
  const head = readFrameHead(source, position);
  return head !== null && frameChecksumMatches(source, head);
}
