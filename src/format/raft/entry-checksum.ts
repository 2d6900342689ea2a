/* Apart from the readers, because importing `crc-32` slows the start of every command that loads it. */
import CRC32 from 'crc-32';
import { crc32 } from '../frame/crc32.js';

/** Most entries are so short that a native call costs more than the checksum. */
export function entryCrc32(bytes: Buffer): number {
  return bytes.length < 256 ? CRC32.buf(bytes) >>> 0 : crc32(bytes);
}
