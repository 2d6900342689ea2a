import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readU32, startsWithMagic, readU64 } from '../frame/frame-header.js';
import { payloadParses } from '../frame/payload-parser.js';

/** Whether these bytes are one whole frame, from its magic to its end, that parses and carries this offset. */
export function isSoundRecord(frame: Uint8Array, offset: bigint): boolean {
  if (frame.length < MIN_FRAME_BYTES || !startsWithMagic(frame)) return false;
  const payload = frame.subarray(FRAME_HEADER_BYTES);
  return (
    readU32(frame, 2) === payload.length &&
    readU64(payload, 0) === offset &&
    payloadParses(payload) &&
    crc32(payload) === readU32(frame, 6)
  );
}
