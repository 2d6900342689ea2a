import type { ScanState } from './scan-state.js';
import type { StampCount } from '../sidecar/expiry-stamps.js';
import type { SidecarBuilder } from '../sidecar/sidecar.js';

/**
 * Size of the read buffer. Small enough that data is still in the CPU cache when it is checked.
 * Large enough that the per-window JavaScript stays cold, so JIT compilation does not compete with
 * the scan. Reads of 256 KiB or 4 MiB are no faster.
 */
export const WINDOW_BYTES = 1024 * 1024;

/** Why a kernel stopped: the record limit, a frame not fully in the window, or a corrupt frame. */
export type KernelStop = 'limit' | 'not_whole' | 'bad_crc' | 'bad_payload';

export interface KernelJob {
  readonly state: ScanState;
  /** Position in the file of the window's first byte. */
  readonly windowPosition: number;
  /** Number of window bytes that contain file data. */
  readonly windowLength: number;
  /** Also check that every field fits in its payload. */
  readonly parse: boolean;
  /** Stop with `not_whole` at a frame with an unexpected offset. */
  readonly placed?: boolean;
  /** Stop once this many records of the file have been read. */
  readonly recordLimit: number;
  /** Collects index entries during the scan. */
  readonly sidecar: SidecarBuilder | null;
}

export interface KernelResult {
  readonly stop: KernelStop;
  /** Total size of the valid frames. */
  readonly consumed: number;
  /**
   * False if every frame has a key or a value of at least 8 bytes, which rules out placeholders.
   */
  readonly hasEmpty?: boolean;
  /** False if no frame has an expiry stamp. */
  readonly mayHaveStamps?: boolean;
}

/** The batches that passed the fast path. */
export interface PlainBatches {
  readonly end: number;
  /** False if no entry has an expiry stamp. */
  readonly mayHaveStamps: boolean;
}

/**
 * The inner loop of a scan: validates frames within one read buffer, the window. Implemented in
 * WebAssembly and in JavaScript. A kernel is reusable but serves one file at a time.
 */
export interface FrameKernel {
  /** Memory to read the file into. */
  readonly window: Uint8Array;
  /** Validates consecutive complete frames from the start of the window. */
  run(job: KernelJob): KernelResult;
  /**
   * Finds the first plausible frame header at or after `at`: a valid magic, a length of at least 29
   * bytes that fits in the file, and a key that fits in the payload.
   * @param end number of window bytes that contain file data.
   * @param remainingBytes bytes from the start of the window to the end of the file.
   * @returns the candidate's index, or if none, the first index with too few bytes for a header.
   */
  findCandidate(at: number, end: number, remainingBytes: number): number;
  /**
   * Optional fast path. Finds the consecutive batches from `at` that are uncompressed,
   * match their checksums and declared totals, and contain no possible placeholder. Does not check
   * offsets or entry checksums. May stop early, even at `at`; the caller checks the remaining
   * batches individually.
   */
  findPlainBatches?(at: number, end: number): PlainBatches;
  /** Optional fast path. Counts the expiry stamps in a range that `run` or `findPlainBatches` has accepted. */
  countStamps?(format: 'record' | 'batch', at: number, end: number): StampCount;
  /** CRC-32 of a range of the window. */
  checksum(at: number, length: number): number;
  /** Optional fast path. Adler-32 of a range of the window. */
  adler32?(at: number, length: number): number;
}
