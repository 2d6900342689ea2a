import { readU64 } from '../frame/frame-header.js';
import type {
  FrameKernel,
  KernelResult,
  KernelJob,
  KernelStop,
  PlainBatches,
} from './frame-kernel.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import type { StampCount } from '../sidecar/expiry-stamps.js';
import { runPlain } from './plain-kernel.js';
import { FRAME_KERNEL_WASM } from './frame-kernel-wasm.js';

const PAGE_BYTES = 65536;
const ENTRIES_AT = 65536;
const WINDOW_AT = 98304;
/** The module may read this many bytes past the end of the window. */
const READ_PAST_BYTES = 4;
/** Larger than any window address; means "no limit". */
const BEYOND_WINDOW = 0x3fff_ffff;
const U64_LIMIT = 2n ** 64n;

/**
 * Exports of assembly/frames. Addresses and counts are i32, offsets and positions are i64, and the
 * remaining file size is f64.
 */
interface KernelExports {
  prepare(): void;
  run(
    at: number,
    end: number,
    position: bigint,
    expectedOffset: bigint,
    limit: number,
    parse: number,
    isPlaced: number,
    indexAt: number,
    indexInterval: number,
  ): number;
  findCandidate(at: number, end: number, remainingBytes: number): number;
  checksum(at: number, length: number): number;
  adler32(at: number, length: number): number;
  plainBatchesEnd(at: number, end: number): number;
  countRecordStamps(at: number, end: number): void;
  countBatchStamps(at: number, end: number): void;
  readonly stamped: WebAssembly.Global;
  readonly latestStamp: WebAssembly.Global;
  readonly at: WebAssembly.Global;
  readonly records: WebAssembly.Global;
  readonly lastFrame: WebAssembly.Global;
  readonly outOfSequence: WebAssembly.Global;
  readonly firstOutOfSequence: WebAssembly.Global;
  readonly hasEmpty: WebAssembly.Global;
  readonly mayHaveStamps: WebAssembly.Global;
  readonly entriesEnd: WebAssembly.Global;
}

/** Indexed by the return value of `run`. */
const STOPS: readonly (KernelStop | 'entries_full')[] = [
  'not_whole',
  'limit',
  'bad_crc',
  'bad_payload',
  'entries_full',
];

let wasmModule: WebAssembly.Module | null = null;

/** Returns `null` if the WebAssembly module cannot be instantiated. */
export function createWasmKernel(windowBytes: number): FrameKernel | null {
  try {
    wasmModule ??= new WebAssembly.Module(Buffer.from(FRAME_KERNEL_WASM, 'base64'));
    const memory = new WebAssembly.Memory({
      initial: Math.ceil((WINDOW_AT + windowBytes + READ_PAST_BYTES) / PAGE_BYTES),
    });
    const bytes = Buffer.from(memory.buffer);
    const instance = new WebAssembly.Instance(wasmModule, { env: { memory } });
    const module = instance.exports as unknown as KernelExports;
    module.prepare();
    return new WasmKernel(module, bytes, windowBytes);
  } catch {
    // WebAssembly is unavailable or out of address space. The caller falls back to JavaScript.
    return null;
  }
}

class WasmKernel implements FrameKernel {
  readonly window: Uint8Array;
  readonly #module: KernelExports;
  readonly #bytes: Buffer;

  constructor(module: KernelExports, bytes: Buffer, windowBytes: number) {
    this.#module = module;
    this.#bytes = bytes;
    this.window = bytes.subarray(WINDOW_AT, WINDOW_AT + windowBytes);
  }

  run(job: KernelJob): KernelResult {
    let doneBytes = 0;
    let hasEmpty = false;
    this.#module.mayHaveStamps.value = 0;
    for (;;) {
      // The module's 64-bit offset would wrap to zero, but no offset past 2^64-1 is in sequence.
      if (job.state.nextOffset + BigInt(this.window.length) >= U64_LIMIT) {
        return runPlain(this.window, job, doneBytes);
      }
      const stop = this.#runFrom(job, doneBytes);
      doneBytes = this.#module.at.value - WINDOW_AT;
      hasEmpty ||= this.#module.hasEmpty.value !== 0;
      if (stop === 'entries_full') continue;

      // The module sees the headers only if it parses the payloads.
      const mayHaveStamps = !job.parse || this.#module.mayHaveStamps.value !== 0;
      return { stop, consumed: doneBytes, hasEmpty, mayHaveStamps };
    }
  }

  findCandidate(at: number, end: number, remainingBytes: number): number {
    const address = this.#module.findCandidate(
      WINDOW_AT + at,
      WINDOW_AT + end,
      remainingBytes - at,
    );
    return address - WINDOW_AT;
  }

  checksum(at: number, length: number): number {
    return this.#module.checksum(WINDOW_AT + at, length) >>> 0;
  }

  adler32(at: number, length: number): number {
    return this.#module.adler32(WINDOW_AT + at, length) >>> 0;
  }

  findPlainBatches(at: number, end: number): PlainBatches {
    this.#module.mayHaveStamps.value = 0;
    const address = this.#module.plainBatchesEnd(WINDOW_AT + at, WINDOW_AT + end);
    return { end: address - WINDOW_AT, mayHaveStamps: this.#module.mayHaveStamps.value !== 0 };
  }

  countStamps(format: 'record' | 'batch', at: number, end: number): StampCount {
    const module = this.#module;
    if (format === 'record') module.countRecordStamps(WINDOW_AT + at, WINDOW_AT + end);
    else module.countBatchStamps(WINDOW_AT + at, WINDOW_AT + end);
    return { stamped: module.stamped.value, latest: module.latestStamp.value };
  }

  #runFrom(job: KernelJob, from: number): KernelStop | 'entries_full' {
    const { state, windowPosition, windowLength, sidecar } = job;
    const module = this.#module;
    const positionOfZero = windowPosition - WINDOW_AT;
    const stopCode = module.run(
      WINDOW_AT + from,
      WINDOW_AT + windowLength,
      BigInt(positionOfZero),
      state.nextOffset,
      Math.min(job.recordLimit - state.records, BEYOND_WINDOW),
      job.parse ? 1 : 0,
      job.placed === true ? 1 : 0,
      sidecar ? clamp(sidecar.nextPosition - positionOfZero) : BEYOND_WINDOW,
      sidecar ? clamp(sidecar.interval) : BEYOND_WINDOW,
    );
    const records = module.records.value;
    if (records > 0) {
      state.firstOffset ??= this.#offsetAt(WINDOW_AT + from);
      state.lastOffset = this.#offsetAt(module.lastFrame.value);
      state.records += records;
    }
    const outOfSequence = module.outOfSequence.value;
    if (outOfSequence > 0) {
      state.outOfSequence += outOfSequence;
      state.firstOutOfSequencePosition ??= positionOfZero + module.firstOutOfSequence.value;
    }
    sidecar?.append(this.#bytes.subarray(ENTRIES_AT, module.entriesEnd.value));
    const stop = STOPS[stopCode];
    if (stop === undefined) throw new RangeError(`unknown kernel stop code ${stopCode}`);
    return stop;
  }

  #offsetAt(frameAt: number): bigint {
    return readU64(this.#bytes, frameAt + FRAME_HEADER_BYTES);
  }
}

function clamp(distance: number): number {
  return Math.max(0, Math.min(distance, BEYOND_WINDOW));
}
