import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readU32, startsWithMagic, readU64 } from '../frame/frame-header.js';
import { payloadParses } from '../frame/payload-parser.js';

/** Whether the bytes are exactly one intact, well-formed frame with the given offset. */
export function isIntactRecord(frame: Uint8Array, offset: bigint): boolean {
  if (frame.length < MIN_FRAME_BYTES || !startsWithMagic(frame)) return false;
  const payload = frame.subarray(FRAME_HEADER_BYTES);
  return (
    readU32(frame, 2) === payload.length &&
    readU64(payload, 0) === offset &&
    payloadParses(payload) &&
    crc32(payload) === readU32(frame, 6)
  );
}
