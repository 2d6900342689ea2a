import type { Interruptible } from '../../basics/interruptible.js';
import { Md5 } from '../../format/digest/md5.js';
import { FORMATS, type FrameFormat } from '../../format/frame-format.js';
import { isAllZero, readInChunks, type ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { TappedSource } from '../../format/scan/tapped-source.js';

export interface FileDigests {
  /** The digest of the entire file. */
  readonly md5: string;
  /** The running digest of the copy's records, up to and including this file. */
  readonly records: Md5;
  /** The number of non-zero bytes after the last valid frame. */
  readonly trailing: number;
}

/** Computes a file's digests during its scan, avoiding a second read. */
export class Digester {
  /** The scan must read through this source. */
  readonly source: TappedSource;
  readonly #file = new Md5();
  #records: Md5;
  #trailing = 0;
  #blankBytes = 0;

  /** @param earlierRecords the digest of the copy's preceding files; `null` for the first file. */
  constructor(file: ByteSource, format: FrameFormat, earlierRecords: Md5 | null) {
    // For a first file in record format, both digests are equal up to the tail, so hash only once.
    this.#records = earlierRecords?.copy() ?? (format === FORMATS.record ? this.#file : new Md5());
    this.source = new TappedSource(file, file.size, (tail) => {
      this.#file.update(tail);
      if (!isAllZero(tail)) this.#trailing += countWritten(tail);
    });
  }

  addStored(bytes: Uint8Array): void {
    this.#file.update(bytes);
  }

  addRecords(frames: Uint8Array): void {
    if (this.#records !== this.#file) this.#records.update(frames);
  }

  beginTail({ validBytes, classification }: LogFileReading): void {
    if (this.#records === this.#file) this.#records = this.#file.copy();
    if (classification === 'blank') this.#blankBytes = this.source.size - validBytes;
    else this.source.reached = validBytes;
  }

  /** Yields the position reached. */
  *finish(): Interruptible<FileDigests> {
    yield* this.source.finish();
    const zeros: ByteSource = { size: this.#blankBytes, readInto: (target) => target.fill(0) };
    for (const piece of readInChunks(zeros, 0, zeros.size)) {
      this.#file.update(piece);
      yield this.source.size;
    }
    return { md5: this.#file.digest(), records: this.#records, trailing: this.#trailing };
  }
}

/** Counts non-zero bytes. An indexed loop is thirty times faster than an iterator. */
function countWritten(bytes: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) count++;
  return count;
}
