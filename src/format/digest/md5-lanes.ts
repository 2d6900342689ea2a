import { MD5_WASM } from './md5-wasm.js';

export const BLOCK_BYTES = 64;
/** Sequences that one run takes side by side. */
const ABREAST = 8;
/** With fewer, a digest of its own is faster for one that has not begun. */
const WORTH_IT = 3;

const PAGE_BYTES = 65536;
/** More than a window of the scan and what can be left of the one before. */
const LANE_PAGES = 20;
const LANE_BYTES = LANE_PAGES * PAGE_BYTES;

// Where assembly/md5.ts has them.
const ADDRESSES_AT = 1024;
const STATES_AT = 1056;

/** Bytes that are digested, as far as that went. */
export interface Sequence {
  /** Words A to D, as RFC 1321 writes them out. */
  readonly state: Buffer;
  /** Whether blocks were taken into the state. */
  begun: boolean;
  /** Address of its lane, which has the bytes that wait; `null` while less than a block does. */
  lane: number | null;
  /** Bytes that wait. */
  waiting: number;
  /** They, while there is no lane for them. */
  readonly rest: Buffer;
}

/** Digests sequences side by side, in WebAssembly: eight take little longer than one. */
export class Md5Lanes {
  readonly #memory = new WebAssembly.Memory({ initial: 2 });
  readonly #run: (blocks: number) => void;
  /** Addresses of lanes. */
  readonly #free: number[] = [];
  /** Those that have a lane. */
  readonly #sequences = new Set<Sequence>();
  #bytes = Buffer.from(this.#memory.buffer);

  private constructor() {
    const { exports } = new WebAssembly.Instance(
      new WebAssembly.Module(Buffer.from(MD5_WASM, 'base64')),
      { env: { memory: this.#memory } },
    );
    this.#run = exports['run'] as (blocks: number) => void;
    for (let n = 0; n < 64; n++) {
      const constant = Math.floor(2 ** 32 * Math.abs(Math.sin(n + 1)));
      for (let word = 0; word < 4; word++) this.#bytes.writeUInt32LE(constant, n * 16 + word * 4);
    }
  }

  /** `null` where WebAssembly does not start. */
  static create(): Md5Lanes | null {
    try {
      return new Md5Lanes();
    } catch {
      return null;
    }
  }

  /** Adds bytes to those that wait. @returns `false` if there is no room for them: `advance` makes some. */
  append(sequence: Sequence, bytes: Uint8Array): boolean {
    if (sequence.waiting + bytes.length > LANE_BYTES) return false;
    if (sequence.lane === null) {
      sequence.lane = this.#free.pop() ?? this.#grow();
      this.#sequences.add(sequence);
      this.#bytes.set(sequence.rest.subarray(0, sequence.waiting), sequence.lane);
    }
    this.#bytes.set(bytes, sequence.lane + sequence.waiting);
    sequence.waiting += bytes.length;
    return true;
  }

  /** Takes the bytes that wait from a sequence. They stand until something is appended to any. */
  takeBack(sequence: Sequence): Buffer {
    const { lane, waiting, rest } = sequence;
    if (lane === null) return rest.subarray(0, waiting);
    this.#free.push(lane);
    this.#sequences.delete(sequence);
    sequence.lane = null;
    sequence.waiting = 0;
    return this.#bytes.subarray(lane, lane + waiting);
  }

  /**
   * Digests half or more of a sequence's blocks that wait, with as many of others that have about as much.
   *
   * @returns `false` if it would be alone, or nearly so, and has not begun: nothing is done.
   */
  advance(sequence: Sequence): boolean {
    const half = blocksIn(sequence) / 2;
    const together = [sequence];
    for (const other of this.#sequences) {
      if (together.length === ABREAST) break;
      if (other !== sequence && blocksIn(other) >= half) together.push(other);
    }
    if (!sequence.begun && together.length < WORTH_IT) return false;
    this.#digest(sequence, together, Math.min(...together.map(blocksIn)));
    return true;
  }

  #digest(lead: Sequence, together: readonly Sequence[], blocks: number): void {
    const bytes = this.#bytes;
    for (let n = 0; n < ABREAST; n++) {
      // Lanes that are not in use go along with the lead.
      const sequence = together[n] ?? lead;
      bytes.writeInt32LE(laneOf(sequence), ADDRESSES_AT + n * 4);
      for (let at = 0; at < 16; at += 4) sequence.state.copy(bytes, stateAt(n, at), at, at + 4);
    }
    this.#run(blocks);
    for (const [n, sequence] of together.entries()) {
      for (let at = 0; at < 16; at += 4) {
        bytes.copy(sequence.state, at, stateAt(n, at), stateAt(n, at) + 4);
      }
      sequence.begun = true;
      this.#drop(sequence, blocks * BLOCK_BYTES);
    }
  }

  /** Gives the lane of a sequence to others, if less than a block waits in it. */
  leave(sequence: Sequence): void {
    if (sequence.lane !== null) this.#drop(sequence, 0);
  }

  /** Takes away the first bytes that wait; a lane goes to others once less than a block is left. */
  #drop(sequence: Sequence, length: number): void {
    const lane = laneOf(sequence);
    this.#bytes.copyWithin(lane, lane + length, lane + sequence.waiting);
    sequence.waiting -= length;
    if (sequence.waiting >= BLOCK_BYTES) return;
    this.#bytes.copy(sequence.rest, 0, lane, lane + sequence.waiting);
    this.#free.push(lane);
    this.#sequences.delete(sequence);
    sequence.lane = null;
  }

  #grow(): number {
    const at = this.#memory.buffer.byteLength;
    this.#memory.grow(LANE_PAGES);
    this.#bytes = Buffer.from(this.#memory.buffer);
    return at;
  }
}

function blocksIn({ waiting }: Sequence): number {
  return Math.floor(waiting / BLOCK_BYTES);
}

/** A vector has the same word of four sequences. @param at where the word stands in a state. */
function stateAt(number: number, at: number): number {
  return STATES_AT + (number >> 2) * 64 + at * 4 + (number & 3) * 4;
}

function laneOf({ lane }: Sequence): number {
  if (lane === null) throw new RangeError('no block waits in a sequence without a lane');
  return lane;
}
