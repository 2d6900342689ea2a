import { encodeFrame, type SegmentRecord } from '../../../src/format/frame/frame.js';
import { referenceCrc32 } from './reference-crc32.js';

const POLYNOMIAL = 0xedb88320;

/** Sets the last four bytes to produce the given CRC-32, by running the register backward. */
export function forceChecksum(bytes: Uint8Array, checksum: number): void {
  let register = ~checksum;
  for (let bit = 0; bit < 32; bit++) {
    register = register < 0 ? ((register ^ POLYNOMIAL) << 1) | 1 : register << 1;
  }
  const tail = bytes.length - 4;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  view.setInt32(tail, register ^ ~referenceCrc32(bytes.subarray(0, tail)), true);
}

/** Encodes a frame with the given checksum by appending four padding bytes to its payload. */
export function frameWithChecksum(record: SegmentRecord, checksum: number): Buffer {
  const frame = Buffer.concat([encodeFrame(record), Buffer.alloc(4)]);
  frame.writeUInt32BE(frame.length - 10, 2);
  frame.writeUInt32BE(checksum, 6);
  forceChecksum(frame.subarray(10), checksum);
  return frame;
}
