import { decodePayload } from '../../../src/format/frame/frame.js';
import { referenceCrc32 } from './reference-crc32.js';

/** A slow reference implementation of `findFrames` that tries every byte position. */
export function naiveFrames(file: Buffer, from: number): { position: number; bytes: number }[] {
  const found = [];
  for (let at = from; at + 10 <= file.length;) {
    const length = file.readUInt32BE(at + 2);
    const payload = file.subarray(at + 10, at + 10 + length);
    const isValid =
      file.readUInt16BE(at) === 0x4d51 &&
      length >= 29 &&
      payload.length === length &&
      decodePayload(payload) !== null &&
      referenceCrc32(payload) === file.readUInt32BE(at + 6);
    if (isValid) found.push({ position: at, bytes: 10 + length });
    at += isValid ? 10 + length : 1;
  }
  return found;
}
