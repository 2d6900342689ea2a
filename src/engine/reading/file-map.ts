import { itemAt } from '../../basics/lists.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { FoundFrame } from '../../format/scan/find-frames.js';
import type { TailClass } from '../../format/scan/tail.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { bytesInHoles, NO_HOLES, type CrossedHole } from '../../format/sidecar/holes.js';

/** A file's byte totals by condition, and a one-line diagram of where those bytes are. */
export interface FileMap {
  readonly damagedBytes: number;
  readonly recoverableBytes: number;
  readonly goodBytes: number;
  readonly blankBytes: number;
  /** The size of the declared holes. Absent if there are none. */
  readonly holeBytes?: number;
  /**
   * One character for each of 48 equal parts: `*` corrupt and recoverable bytes, `!` corrupt, `+`
   * recoverable, `#` valid, `.` blank or in a declared hole. Empty for an empty file.
   */
  readonly picture: string;
}

const CELLS = 48;

/** Tracks which parts of a file are valid, corrupt, recoverable or blank, in constant memory. */
export class FileMapBuilder {
  readonly #size: number;
  readonly #validBytes: number;
  readonly #holes: readonly CrossedHole[];
  readonly #recoverableInCell = new Float64Array(CELLS);
  #recoverableBytes = 0;
  #recoverableEnd = 0;

  constructor(size: number, validBytes: number, holes: readonly CrossedHole[] = NO_HOLES) {
    this.#holes = holes;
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
    const holeBytes = bytesInHoles(this.#holes);
    return {
      damagedBytes,
      recoverableBytes: this.#recoverableBytes,
      goodBytes: this.#validBytes - holeBytes,
      blankBytes: this.#size - blankFrom,
      ...(this.#holes.length > 0 && { holeBytes }),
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
      const isInHole = this.#holes.some(({ position, resume }) => position < end && start < resume);
      return start < this.#validBytes && !isInHole ? '#' : '.';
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
