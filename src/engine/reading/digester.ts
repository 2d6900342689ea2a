import type { Steps } from '../../basics/steps.js';
import { Md5 } from '../../format/digest/md5.js';
import { FORMATS, type FrameFormat } from '../../format/frame-format.js';
import { isAllZero, readPieces, type ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import { TappedSource } from '../../format/scan/tapped-source.js';

export interface FileDigests {
  /** Of the whole file. */
  readonly md5: string;
  /** Of the copy's records up to and with this file's. */
  readonly records: Md5;
  /** Bytes behind the valid ones that are not zero. */
  readonly trailing: number;
}

/** Takes the digests of a file from the bytes that a scan of it has in hand. */
export class Digester {
  /** What the scan is to read from. */
  readonly source: TappedSource;
  readonly #whole = new Md5();
  #records: Md5;
  #trailing = 0;
  #blankBytes = 0;

  /** @param earlierRecords of the records in the copy's earlier files; `null` for its first. */
  constructor(file: ByteSource, format: FrameFormat, earlierRecords: Md5 | null) {
    // A first file that stores its records as they are has one digest for both, up to its tail.
    this.#records = earlierRecords?.copy() ?? (format === FORMATS.record ? this.#whole : new Md5());
    this.source = new TappedSource(file, file.size, (tail) => {
      this.#whole.update(tail);
      if (!isAllZero(tail)) this.#trailing += countWritten(tail);
    });
  }

  addStored(bytes: Uint8Array): void {
    this.#whole.update(bytes);
  }

  addRecords(frames: Uint8Array): void {
    if (this.#records !== this.#whole) this.#records.update(frames);
  }

  beginTail({ validBytes, classification }: LogFileReading): void {
    if (this.#records === this.#whole) this.#records = this.#whole.copy();
    if (classification === 'blank') this.#blankBytes = this.source.size - validBytes;
    else this.source.reached = validBytes;
  }

  /** Yields the position reached. */
  *finish(): Steps<FileDigests> {
    yield* this.source.finish();
    const zeros: ByteSource = { size: this.#blankBytes, readInto: (target) => target.fill(0) };
    for (const piece of readPieces(zeros, 0, zeros.size)) {
      this.#whole.update(piece);
      yield this.source.size;
    }
    return { md5: this.#whole.digest(), records: this.#records, trailing: this.#trailing };
  }
}

/** Bytes that are not zero. An iterator would take thirty times as long. */
function countWritten(bytes: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < bytes.length; at++) if (bytes[at] !== 0) count++;
  return count;
}
