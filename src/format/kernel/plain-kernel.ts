import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, KEY_LENGTH_AT, MIN_PAYLOAD_BYTES } from '../frame/frame.js';
import { readU32, startsWithMagic, readU64 } from '../frame/frame-header.js';
import {
  WINDOW_BYTES,
  type FrameKernel,
  type KernelResult,
  type KernelJob,
} from './frame-kernel.js';
import { payloadParses } from '../frame/payload-parser.js';

/**
 * The JavaScript kernel, with one checksum call per frame. The WebAssembly kernel must match it.
 */
export function createPlainKernel(windowBytes = WINDOW_BYTES): FrameKernel {
  const window = Buffer.alloc(windowBytes);
  return {
    window,
    run: (job) => runPlain(window, job),
    findCandidate: (at, end, remainingBytes) => findPlain(window, at, end, remainingBytes),
    checksum: (at, length) => crc32(window.subarray(at, at + length)),
  };
}

/** Validates the frames in a window, starting at `from`. */
export function runPlain(window: Uint8Array, job: KernelJob, from = 0): KernelResult {
  const { state, windowPosition, windowLength, parse, recordLimit, sidecar } = job;
  let at = from;
  for (;;) {
    if (state.records >= recordLimit) return { stop: 'limit', consumed: at };
    const payloadAt = at + FRAME_HEADER_BYTES;
    if (payloadAt > windowLength || !startsWithMagic(window, at)) break;
    const length = readU32(window, at + 2);
    if (length < MIN_PAYLOAD_BYTES || payloadAt + length > windowLength) break;
    const payload = window.subarray(payloadAt, payloadAt + length);
    if (crc32(payload) !== readU32(window, at + 6)) return { stop: 'bad_crc', consumed: at };
    if (job.placed === true && readU64(payload, 0) !== state.nextOffset) break;
    if (parse && !payloadParses(payload)) return { stop: 'bad_payload', consumed: at };
    sidecar?.offer(payload, windowPosition + at);
    state.account(payload, windowPosition + at);
    at = payloadAt + length;
  }
  return { stop: 'not_whole', consumed: at };
}

function findPlain(window: Uint8Array, from: number, end: number, remainingBytes: number): number {
  const keyLengthAt = FRAME_HEADER_BYTES + KEY_LENGTH_AT;
  let at = from;
  for (; at + FRAME_HEADER_BYTES <= end; at++) {
    if (!startsWithMagic(window, at)) continue;
    const length = readU32(window, at + 2);
    if (length < MIN_PAYLOAD_BYTES || at + FRAME_HEADER_BYTES + length > remainingBytes) continue;
    if (at + keyLengthAt + 4 > end) return at;
    if (readU32(window, at + keyLengthAt) <= length - MIN_PAYLOAD_BYTES) return at;
  }
  return at;
}
