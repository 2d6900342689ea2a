/*
 * Reuses the buffers of full blocks. V8 starts a full garbage collection for every few megabytes of new
 * buffers, which would cost a large transfer more than hashing its data.
 */
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';

/** A full block and its frame's header. */
const BUFFER_BYTES = BLOCK_BYTES + 16;

const idle: ArrayBufferLike[] = [];
const borrowed = new WeakSet<Buffer>();

/** Returns an uninitialized buffer. Releasing it is optional. */
export function borrowBuffer(length: number): Buffer {
  if (length < BLOCK_BYTES || length > BUFFER_BYTES) return Buffer.allocUnsafe(length);
  const buffer = Buffer.from(idle.pop() ?? new ArrayBuffer(BUFFER_BYTES), 0, length);
  borrowed.add(buffer);
  return buffer;
}

/** Allows the buffer to be overwritten. Ignores a buffer that was not borrowed, or is already released. */
export function releaseBuffer(buffer: Buffer): void {
  if (borrowed.delete(buffer)) idle.push(buffer.buffer);
}
