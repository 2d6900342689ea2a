/* A host sends only the readable parts of a block. The controller stages the rest as corruption. */
import { FILLER, type Hole } from '../format/scan/tolerant-source.js';
import type { Block } from '../policy/advice/plan/copy-files.js';
import { protocolError } from './transport/frames.js';

type ByteRange = Omit<Block, 'sha256'>;

/** @param holes of the block's file, in ascending order. */
export function readableParts(block: ByteRange, holes: readonly Hole[] = []): ByteRange[] {
  const end = block.position + block.bytes;
  const parts: ByteRange[] = [];
  let { position } = block;
  for (const hole of [...holes, { position: end, bytes: 0 }]) {
    const bytes = Math.min(hole.position, end) - position;
    if (bytes > 0) parts.push({ position, bytes });
    position = Math.max(position, hole.position + hole.bytes);
  }
  return parts;
}

/** Takes one readable part at each `next`, and returns the block. The caller must verify its digest. */
export function* receiveBlock(
  block: ByteRange,
  holes: readonly Hole[] | undefined,
): Generator<void, Uint8Array, Uint8Array> {
  if (!holes) return yield;
  const result = Buffer.alloc(block.bytes, FILLER);
  for (const { position, bytes } of readableParts(block, holes)) {
    const part = yield;
    if (part.length > bytes) throw protocolError('more bytes than were requested');
    result.set(part, position - block.position);
  }
  return result;
}
