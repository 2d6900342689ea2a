import { MD5_WASM } from './md5-wasm.js';

export const BLOCK_BYTES = 64;
/** Number of sequences hashed in parallel. */
const PARALLEL_SEQUENCES = 8;
/** Below this many sequences, Node's MD5 is faster for a sequence that has not started yet. */
const MIN_PARALLEL_SEQUENCES = 3;

const PAGE_BYTES = 65536;
/** Enough for one scan window plus the remainder of the previous window. */
const LANE_PAGES = 20;
const LANE_BYTES = LANE_PAGES * PAGE_BYTES;

// Must match the memory layout in assembly/md5.ts.
const ADDRESSES_AT = 1024;
const STATES_AT = 1056;

/** The state of one digest in progress. */
export interface Sequence {
  /** Words A to D, in the output byte order of RFC 1321. */
  readonly state: Buffer;
  /** Whether any block has been hashed into `state`. */
  started: boolean;
  /**
   * Address of the lane that buffers the pending bytes; `null` while less than a block is pending.
   */
  lane: number | null;
  /** Number of pending bytes. */
  pendingBytes: number;
  /** Pending bytes, buffered until a lane is assigned. */
  readonly rest: Buffer;
}

/**
 * Hashes eight sequences with WebAssembly SIMD in little more time than one. Each sequence buffers
 * its input in a region of WebAssembly memory called a lane.
 */
export class Md5Lanes {
  readonly #memory = new WebAssembly.Memory({ initial: 2 });
  readonly #run: (blocks: number) => void;
  /** Addresses of unused lanes. */
  readonly #free: number[] = [];
  /** Sequences that currently own a lane. */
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

  /** Returns `null` if WebAssembly is unavailable. */
  static create(): Md5Lanes | null {
    try {
      return new Md5Lanes();
    } catch {
      return null;
    }
  }

  /** Buffers input. Returns `false` if the lane is full: call `advance` and retry. */
  append(sequence: Sequence, bytes: Uint8Array): boolean {
    if (sequence.pendingBytes + bytes.length > LANE_BYTES) return false;
    if (sequence.lane === null) {
      sequence.lane = this.#free.pop() ?? this.#grow();
      this.#sequences.add(sequence);
      this.#bytes.set(sequence.rest.subarray(0, sequence.pendingBytes), sequence.lane);
    }
    this.#bytes.set(bytes, sequence.lane + sequence.pendingBytes);
    sequence.pendingBytes += bytes.length;
    return true;
  }

  /**
   * Hands back a sequence's pending bytes. They are valid until the next `append` to any sequence.
   */
  takePending(sequence: Sequence): Buffer {
    const { lane, pendingBytes, rest } = sequence;
    if (lane === null) return rest.subarray(0, pendingBytes);
    this.#free.push(lane);
    this.#sequences.delete(sequence);
    sequence.lane = null;
    sequence.pendingBytes = 0;
    return this.#bytes.subarray(lane, lane + pendingBytes);
  }

  /**
   * Hashes at least half of a sequence's pending blocks, in parallel with other sequences that have
   * enough input.
   * @returns `false`, without hashing, if the sequence has not started and too few others are
   *   ready.
   */
  advance(sequence: Sequence): boolean {
    const half = blocksIn(sequence) / 2;
    const group = [sequence];
    for (const other of this.#sequences) {
      if (group.length === PARALLEL_SEQUENCES) break;
      if (other !== sequence && blocksIn(other) >= half) group.push(other);
    }
    if (!sequence.started && group.length < MIN_PARALLEL_SEQUENCES) return false;
    this.#digest(sequence, group, Math.min(...group.map(blocksIn)));
    return true;
  }

  #digest(lead: Sequence, group: readonly Sequence[], blocks: number): void {
    const bytes = this.#bytes;
    for (let n = 0; n < PARALLEL_SEQUENCES; n++) {
      // Unused SIMD slots repeat the lead sequence.
      const sequence = group[n] ?? lead;
      bytes.writeInt32LE(laneOf(sequence), ADDRESSES_AT + n * 4);
      for (let at = 0; at < 16; at += 4) sequence.state.copy(bytes, stateAt(n, at), at, at + 4);
    }
    this.#run(blocks);
    for (const [n, sequence] of group.entries()) {
      for (let at = 0; at < 16; at += 4) {
        bytes.copy(sequence.state, at, stateAt(n, at), stateAt(n, at) + 4);
      }
      sequence.started = true;
      this.#drop(sequence, blocks * BLOCK_BYTES);
    }
  }

  /** Releases a sequence's lane if less than one block is pending. */
  releaseLane(sequence: Sequence): void {
    if (sequence.lane !== null) this.#drop(sequence, 0);
  }

  /** Discards the first `length` pending bytes. Releases the lane if less than a block remains. */
  #drop(sequence: Sequence, length: number): void {
    const lane = laneOf(sequence);
    this.#bytes.copyWithin(lane, lane + length, lane + sequence.pendingBytes);
    sequence.pendingBytes -= length;
    if (sequence.pendingBytes >= BLOCK_BYTES) return;
    this.#bytes.copy(sequence.rest, 0, lane, lane + sequence.pendingBytes);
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

function blocksIn({ pendingBytes }: Sequence): number {
  return Math.floor(pendingBytes / BLOCK_BYTES);
}

/** Address of the state word at byte `at`. Each vector contains that word for four sequences. */
function stateAt(number: number, at: number): number {
  return STATES_AT + (number >> 2) * 64 + at * 4 + (number & 3) * 4;
}

function laneOf({ lane }: Sequence): number {
  if (lane === null) throw new RangeError('MD5 sequence has no lane assigned');
  return lane;
}
