import { readU32, readU64 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import { isFilled } from './filled-record.js';

/** Gathers the offsets of the empty records that stand in the places of lost ones, while a walk reads a file. */
export class FilledRecords {
  /** Ends included. */
  readonly stretches: { readonly first: bigint; last: bigint }[] = [];

  /** Looks at good frames, one behind the other; of the last one its front is enough. */
  look(frames: Uint8Array): void {
    for (let at = 0; at < frames.length; at += FRAME_HEADER_BYTES + readU32(frames, at + 2)) {
      if (!isFilled(frames, at)) continue;
      const offset = readU64(frames, at + FRAME_HEADER_BYTES);
      const stretch = this.stretches.at(-1);
      if (stretch?.last === offset - 1n) stretch.last = offset;
      else this.stretches.push({ first: offset, last: offset });
    }
  }
}
