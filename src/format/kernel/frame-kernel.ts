import type { ScanState } from './scan-state.js';
import type { SidecarBuilder } from '../sidecar/sidecar.js';

/**
 * Bytes of a file that are held in memory at once. Small enough that what a read brings is still in the
 * processor's cache when it is checked; large enough that the JavaScript around each window stays rare: else
 * compiling it takes the cores from the scan.
 */
export const WINDOW_BYTES = 1024 * 1024;

/** Why a kernel stopped: at the record limit, at a frame it cannot see whole, or at a bad one. */
export type KernelStop = 'limit' | 'not_whole' | 'bad_crc' | 'bad_payload';

export interface KernelJob {
  readonly state: ScanState;
  /** Position in the file of the window's first byte. */
  readonly windowPosition: number;
  /** Bytes of the window that hold the file. */
  readonly windowLength: number;
  /** Whether a good checksum is not enough: inner lengths must lie inside the payload. */
  readonly parse: boolean;
  /** Stop at a frame that does not carry the offset that is due, as at one that is not whole. */
  readonly placed?: boolean;
  /** Stop in front of the record with this number in the file. */
  readonly recordLimit: number;
  /** Takes sidecar entries on the way. */
  readonly sidecar: SidecarBuilder | null;
}

export interface KernelAnswer {
  readonly stop: KernelStop;
  /** Bytes of the window that good frames took. */
  readonly consumed: number;
  /** False if each of them has a key, or a value of 8 bytes or more: none stands for a lost record then. */
  readonly hasEmpty?: boolean;
}

/** Does the work on each byte of a file, inside one window of memory. Serves one file after another. */
export interface FrameKernel {
  /** Memory to read the file into. */
  readonly window: Uint8Array;
  /** Checks frame after frame from the window's start, as far as they are whole there. */
  run(job: KernelJob): KernelAnswer;
  /**
   * First place from `at` on where a frame may start, as far as its header tells: a magic, a length of
   * 29 or more that the file has room for, and no key that is longer than the payload.
   *
   * @param end bytes of the window that hold the file.
   * @param room bytes of the file from the window's start to the file's end.
   * @returns the place, or, if there is none, the first one whose header is not whole in the window.
   */
  findCandidate(at: number, end: number, room: number): number;
  /**
   * Where the batches from `at` on end that need no closer look: uncompressed, with a good checksum, and with the entries
   * that their fronts tell of, none of which may stand for a lost record. Their offsets and the checksums of their entries
   * are not looked at. It may answer less, down to `at`. With a kernel that lacks it, every batch gets the closer look.
   */
  plainBatchesEnd?(at: number, end: number): number;
  /** CRC-32 of a piece of the window. */
  checksum(at: number, length: number): number;
}
