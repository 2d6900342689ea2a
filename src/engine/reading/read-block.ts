import type { ByteSource } from '../../format/scan/byte-source.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';

/** Reads the block at `position` into `buffer`. The result is empty beyond the end of the file. */
export function readBlock(source: ByteSource, position: number, buffer?: Buffer): Buffer {
  const bytes = Math.max(0, Math.min(BLOCK_BYTES, source.size - position));
  const block = buffer?.subarray(0, bytes) ?? Buffer.allocUnsafe(bytes);
  if (block.length > 0) new TolerantSource(source).readInto(block, position);
  return block;
}
