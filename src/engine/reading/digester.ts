import type { Interruptible } from '../../basics/interruptible.js';
import { KeyedHash } from '../../format/digest/keyed-hash.js';
import { Md5 } from '../../format/digest/md5.js';
import { FORMATS, type FrameFormat } from '../../format/frame-format.js';
import { isAllZero, readInChunks, type ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { TappedSource } from '../../format/scan/tapped-source.js';

export interface FileDigests {
  /** The digest of the entire file; `null` if the file was not hashed. */
  readonly file: string | null;
  /** The running digest of the copy's records, up to and including this file; `null` without MD5. */
  readonly records: Md5 | null;
  /** The number of non-zero bytes after the last valid frame. */
  readonly trailing: number;
}

/** Requests a scan without MD5. */
export interface WithoutMd5 {
  /** If set, batch files get a keyed digest, because their records do not determine their bytes. */
  readonly key: string | null;
}

/** Computes a file's digests during its scan, avoiding a second read. */
export class Digester {
  /** The scan must read through this source. */
  readonly source: TappedSource;
  readonly #file: Md5 | KeyedHash | null = null;
  #records: Md5 | null = null;
  #trailing = 0;
  #blankBytes = 0;

  /** @param before the digest of the copy's preceding files; `null` for the first file. */
  constructor(file: ByteSource, format: FrameFormat, before: Md5 | null | WithoutMd5) {
    if (before === null || before instanceof Md5) {
      const md5 = new Md5();
      this.#file = md5;
      // For a first file in record format, both digests are equal up to the tail, so hash once.
      this.#records = before?.copy() ?? (format === FORMATS.record ? md5 : new Md5());
    } else if (before.key !== null && format !== FORMATS.record) {
      this.#file = new KeyedHash(before.key);
    }
    this.source = new TappedSource(file, file.size, (tail) => {
      this.#file?.update(tail);
      if (!isAllZero(tail)) this.#trailing += countWritten(tail);
    });
  }

  addStored(bytes: Uint8Array): void {
    this.#file?.update(bytes);
  }

  addRecords(frames: Uint8Array): void {
    if (this.#records !== this.#file) this.#records?.update(frames);
  }

  beginTail({ validBytes, classification }: LogFileReading): void {
    if (this.#records === this.#file) this.#records = this.#records?.copy() ?? null;
    if (classification === 'blank') this.#blankBytes = this.source.size - validBytes;
    else this.source.reached = validBytes;
  }

  /** Yields the position reached. */
  *finish(): Interruptible<FileDigests> {
    yield* this.source.finish();
    if (!this.#file) return { file: null, records: null, trailing: this.#trailing };
    const zeros: ByteSource = { size: this.#blankBytes, readInto: (target) => target.fill(0) };
    for (const piece of readInChunks(zeros, 0, zeros.size)) {
      this.#file.update(piece);
      yield this.source.size;
    }
    return { file: this.#file.digest(), records: this.#records, trailing: this.#trailing };
  }
}

/** Counts non-zero bytes. An indexed loop is thirty times faster than an iterator. */
function countWritten(bytes: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) count++;
  return count;
}
