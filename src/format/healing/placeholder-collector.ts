import type { BatchHead } from '../batch/batch-head.js';
import { readU32, readU64 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES, TIMESTAMP_AT } from '../frame/frame.js';
import { WITH_HEADER_BYTES, isPlaceholderFrame } from './placeholder.js';

/**
 * Collects the offsets of placeholders while a file is scanned. A producer can write a record that
 * looks like a placeholder without a header, so such a frame must also have its neighbour's
 * timestamp.
 */
export class PlaceholderCollector {
  /** Inclusive offset ranges. */
  readonly ranges: { readonly first: bigint; last: bigint }[] = [];
  #previousBatch: BatchHead | null = null;

  /** Examines consecutive intact frames. The first bytes of the last frame are enough. */
  look(frames: Uint8Array): void {
    for (let at = 0, previous = null, next; at < frames.length; previous = at, at = next) {
      next = at + FRAME_HEADER_BYTES + readU32(frames, at + 2);
      if (!isPlaceholderFrame(frames, at)) continue;
      const offset = readU64(frames, at + FRAME_HEADER_BYTES);
      if (next - at < WITH_HEADER_BYTES) {
        const timestamp = readU64(frames, at + TIMESTAMP_AT);
        const neighbour = previous ?? (offset === 0n && next < frames.length ? next : null);
        const isProduced =
          neighbour === null
            ? this.#previousBatch !== null && timestamp > this.#previousBatch.greatestTimestamp
            : timestamp !== readU64(frames, neighbour + TIMESTAMP_AT);
        if (isProduced) continue;
      }
      const range = this.ranges.at(-1);
      if (range?.last === offset - 1n) range.last = offset;
      else this.ranges.push({ first: offset, last: offset });
    }
  }

  /** Call after each batch, whether or not its frames were examined. */
  endBatch(head: BatchHead): void {
    this.#previousBatch = head;
  }
}
