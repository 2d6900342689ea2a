import type { Interruptible } from '../../basics/interruptible.js';
import { PrefixChecksums } from '../frame/prefix-checksums.js';
import type { ByteSource } from '../scan/byte-source.js';
import { PageCache } from '../scan/page-cache.js';
import type { FoundFrame } from '../scan/find-frames.js';
import { runToEnd } from '../scan/walk.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  parseBatchHead,
  batchChecksumMatches,
  type BatchHead,
  type BatchEnvelope,
} from './batch-head.js';
import { SlidingWindow } from '../scan/sliding-window.js';

export interface PlacedBatch extends BatchHead {
  readonly position: number;
}

const MEMORY_BYTES = 256 * 1024;

/** Finds intact batches at any position. Runs in linear time, whatever sizes the data declares. */
export class BatchSearch {
  readonly #source: ByteSource;
  readonly #window: SlidingWindow;
  /**
   * Bytes checksummed for false candidates. Once this exceeds the file size, the search switches to
   * a table of prefix checksums.
   */
  #wastedBytes = 0;
  #table: PrefixChecksums | null = null;

  constructor(source: ByteSource) {
    this.#source = source;
    this.#window = new SlidingWindow(
      source,
      Buffer.allocUnsafe(Math.min(MEMORY_BYTES, source.size)),
    );
  }

  /** Returns the first intact batch at or after `from`. Yields the current position. */
  *next(from: number): Interruptible<PlacedBatch | null> {
    const { size } = this.#source;
    for (let position = from; position + BATCH_FRONT_BYTES <= size;) {
      const bytes = this.#window.from(position, BATCH_FRONT_BYTES);
      const at = bytes.indexOf(BATCH_MAGIC);
      if (at !== 0) {
        position += at < 0 ? bytes.length - 1 : at;
        if (at < 0) yield position;
        continue;
      }
      const head = parseBatchHead(bytes, size - position);
      if (typeof head !== 'string' && !head.fault && this.checksumMatches(position, head))
        return { ...head, position };
      position++;
    }
    return null;
  }

  checksumMatches(position: number, head: BatchEnvelope): boolean {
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
    const matches = batchChecksumMatches(this.#window, position, head);
    if (!matches) this.#wastedBytes += head.bytes;
    return matches;
  }
}

/** The batch equivalent of `findFrames`. The reported offsets are not covered by a checksum. */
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
