import type { Interruptible } from '../../basics/interruptible.js';
import { KeyedBlockHash } from '../../format/digest/keyed-block-hash.js';
import { Md5 } from '../../format/digest/md5.js';
import { FORMATS, type FrameFormat } from '../../format/frame-format.js';
import { isAllZero, readInChunks, type ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { TappedSource } from '../../format/scan/tapped-source.js';

export type RunningDigest = Md5 | KeyedBlockHash;

export interface FileDigests {
  /** The digest of the entire file; `null` if the file was not hashed. */
  readonly file: string | null;
  /** The running digest of the copy's records through this file; `null` if they are not hashed. */
  readonly records: RunningDigest | null;
  /** The number of non-zero bytes after the last valid frame. */
  readonly trailing: number;
}

/** Selects the digests of a scan. */
export interface Hashing {
  /** A key from `newHashKey`, valid for one comparison; `null` for MD5. */
  readonly key: string | null;
  /**
   * Unless this is `all`, `sumUpCopy` needs a substitute for the digest of each copy's records.
   * `batch_files` hashes only the files whose records do not determine their bytes.
   */
  readonly scope: 'all' | 'batch_files' | 'nothing';
}

export const WITH_MD5: Hashing = { key: null, scope: 'all' };

function startDigest({ key }: Hashing): RunningDigest {
  return key === null ? new Md5() : new KeyedBlockHash(key);
}

/** Computes a file's digests during its scan, avoiding a second read. */
export class Digester {
  /** The scan must read through this source. */
  readonly source: TappedSource;
  readonly #file: RunningDigest | null = null;
  #records: RunningDigest | null = null;
  readonly #hasHoles: boolean;
  #trailing = 0;
  #blankBytes = 0;

  /**
   * @param before the digest of the copy's preceding files; `null` for the first file.
   * @param hasHoles the scan skips parts of the file, so a second pass hashes the file.
   */
  constructor(
    file: ByteSource,
    format: FrameFormat,
    hashing: Hashing,
    before: RunningDigest | null,
    hasHoles = false,
  ) {
    this.#hasHoles = hasHoles;
    const isRecordFile = format === FORMATS.record && !hasHoles;
    if (hashing.scope === 'all') {
      this.#records = before?.copy() ?? startDigest(hashing);
      // A record file consists of its records and a tail, so one pass gives both digests. An MD5
      // file digest must cover only this file. A keyed file digest can include the earlier files,
      // because it is only used to compare entire copies.
      const isShared = isRecordFile && (before === null || hashing.key !== null);
      this.#file = isShared ? this.#records : startDigest(hashing);
    } else if (hashing.scope === 'batch_files' && !isRecordFile) {
      this.#file = startDigest(hashing);
    }
    this.source = new TappedSource(file, file.size, (tail) => {
      this.addStored(tail);
      if (!isAllZero(tail)) this.#trailing += countWritten(tail);
    });
  }

  addStored(bytes: Uint8Array): void {
    if (!this.#hasHoles) this.#file?.update(bytes);
  }

  addRecords(frames: Uint8Array): void {
    if (this.#records !== this.#file) this.#records?.update(frames);
  }

  beginTail({ validBytes, halt }: LogFileReading): void {
    if (this.#records === this.#file) this.#records = this.#records?.copy() ?? null;
    if (halt === 'blank') this.#blankBytes = this.source.size - validBytes;
    else this.source.reached = validBytes;
  }

  /** Yields the position reached. */
  *finish(): Interruptible<FileDigests> {
    yield* this.source.finish();
    if (!this.#file) return { file: null, records: null, trailing: this.#trailing };
    if (this.#file instanceof KeyedBlockHash && !this.#hasHoles) {
      this.#file.addZeros(this.#blankBytes);
    } else {
      const zeros: ByteSource = { size: this.#blankBytes, readInto: (target) => target.fill(0) };
      const rest = this.#hasHoles ? this.source : zeros;
      for (const piece of readInChunks(rest, 0, rest.size)) {
        this.#file.update(piece);
        yield this.source.size;
      }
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
