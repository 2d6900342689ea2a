import type { Steps } from '../../basics/steps.js';
import { PrefixChecksums } from '../frame/prefix-checksums.js';
import type { ByteSource } from '../scan/byte-source.js';
import { PageCache } from '../scan/page-cache.js';
import type { FoundFrame } from '../scan/resync.js';
import { runToEnd } from '../scan/walk.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  judgeBatchFront,
  batchHolds,
  type BatchHead,
} from './batch-head.js';
import { SlidingWindow } from '../scan/sliding-window.js';

export interface PlacedBatch extends BatchHead {
  readonly position: number;
}

const MEMORY_BYTES = 256 * 1024;

/** Looks for whole batches at any position of a file, in time that grows with its size whatever its bytes claim. */
export class BatchSearch {
  readonly #source: ByteSource;
  readonly #window: SlidingWindow;
  /** Bytes of fronts that led to no batch. Once they are more than the file has, checksums come from a table. */
  #wastedBytes = 0;
  #table: PrefixChecksums | null = null;

  constructor(source: ByteSource) {
    this.#source = source;
    this.#window = new SlidingWindow(
      source,
      Buffer.allocUnsafe(Math.min(MEMORY_BYTES, source.size)),
    );
  }

  /** The first one from a position on. Yields the position reached. */
  *next(from: number): Steps<PlacedBatch | null> {
    const { size } = this.#source;
    for (let position = from; position + BATCH_FRONT_BYTES <= size;) {
      const bytes = this.#window.from(position, BATCH_FRONT_BYTES);
      const at = bytes.indexOf(BATCH_MAGIC);
      if (at !== 0) {
        position += at < 0 ? bytes.length - 1 : at;
        if (at < 0) yield position;
        continue;
      }
      const head = judgeBatchFront(bytes, size - position);
      if (typeof head !== 'string' && !head.fault && this.holds(position, head))
        return { ...head, position };
      position++;
    }
    return null;
  }

  /** Whether the checksum of a batch holds. */
  holds(position: number, head: BatchHead): boolean {
    const source = this.#source;
    if (this.#wastedBytes > source.size) {
      this.#table ??= runToEnd(
        PrefixChecksums.build(source, new PageCache(source), 0, Buffer.alloc(MEMORY_BYTES)),
      );
      return (
        this.#table.checksum(position + BATCH_HEADER_BYTES, head.bytes - BATCH_HEADER_BYTES) ===
        head.checksum
      );
    }
    const holds = batchHolds(this.#window, position, head);
    if (!holds) this.#wastedBytes += head.bytes;
    return holds;
  }
}

/** As `findFrames`, for batches. No checksum covers the offsets that they carry. */
export function* findBatches(
  source: ByteSource,
  from: number,
): Generator<FoundFrame | number, void> {
  const search = new BatchSearch(source);
  for (let end = from, batch; (batch = yield* search.next(end)); yield end) {
    const { position, bytes, offset, records } = batch;
    yield { position, bytes, offset, records };
    end = position + bytes;
  }
}
