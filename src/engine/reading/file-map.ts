import { itemAt } from '../../basics/lists.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { FoundFrame } from '../../format/scan/find-frames.js';
import type { TailClass } from '../../format/scan/tail.js';
import { writtenEnd } from '../../format/scan/written-end.js';

/** A file's byte totals by condition, and a one-line diagram of where those bytes are. */
export interface FileMap {
  readonly damagedBytes: number;
  readonly recoverableBytes: number;
  readonly goodBytes: number;
  readonly blankBytes: number;
  /**
   * One character for each of 48 equal parts: `*` corrupt and recoverable bytes, `!` corrupt, `+`
   * recoverable, `#` valid, `.` blank. Empty for an empty file.
   */
  readonly picture: string;
}

const CELLS = 48;

/** Tracks which parts of a file are valid, corrupt, recoverable or blank, in constant memory. */
export class FileMapBuilder {
  readonly #size: number;
  readonly #validBytes: number;
  readonly #recoverableInCell = new Float64Array(CELLS);
  #recoverableBytes = 0;
  #recoverableEnd = 0;

  constructor(size: number, validBytes: number) {
    this.#size = size;
    this.#validBytes = validBytes;
    this.#recoverableEnd = validBytes;
  }

  /** Adds an intact frame found after the corruption. Frames must be added in order. */
  recoverable(frame: FoundFrame): void {
    this.#recoverableBytes += frame.bytes;
    this.#recoverableEnd = frame.position + frame.bytes;
    this.#spread(frame.position, this.#recoverableEnd);
  }

  finish(tail: TailClass, source: ByteSource): FileMap {
    const blankFrom =
      tail === 'blank' ? this.#validBytes : writtenEnd(source, this.#recoverableEnd);
    const damagedBytes = blankFrom - this.#validBytes - this.#recoverableBytes;
    return {
      damagedBytes,
      recoverableBytes: this.#recoverableBytes,
      goodBytes: this.#validBytes,
      blankBytes: this.#size - blankFrom,
      picture: this.#size === 0 ? '' : this.#picture(blankFrom),
    };
  }

  #picture(blankFrom: number): string {
    return Array.from({ length: CELLS }, (_, cell) => {
      const start = (cell * this.#size) / CELLS;
      const end = ((cell + 1) * this.#size) / CELLS;
      const recoverable = itemAt(this.#recoverableInCell, cell);
      const tailBytes = Math.min(end, blankFrom) - Math.max(start, this.#validBytes);
      if (tailBytes - recoverable > 1e-6) return recoverable > 0 ? '*' : '!';
      if (recoverable > 0) return '+';
      return start < this.#validBytes ? '#' : '.';
    }).join('');
  }

  #spread(start: number, end: number): void {
    const cellBytes = this.#size / CELLS;
    for (let cell = Math.floor(start / cellBytes); cell < CELLS && cell * cellBytes < end; cell++) {
      const from = Math.max(start, cell * cellBytes);
      const to = Math.min(end, (cell + 1) * cellBytes);
      this.#recoverableInCell[cell] =
        itemAt(this.#recoverableInCell, cell) + Math.max(0, to - from);
    }
  }
}
