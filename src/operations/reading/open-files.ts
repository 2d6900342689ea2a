import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { FileSource } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { recordsIn } from '../../format/frame-format.js';
import { parseLogName } from '../../format/layout/names.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';

const OPEN_AT_MOST = 64;

/** Reads ahead where that can be done: what lies behind the bytes that are asked for may not be readable. */
function readingAhead(file: ByteSource): ByteSource {
  const ahead = new BufferedSource(file);
  return {
    size: file.size,
    readInto: (target, position) => {
      try {
        ahead.readInto(target, position);
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        file.readInto(target, position);
      }
    },
  };
}

/** Files that are read in turn: few enough are open at the same time, whoever has waited longest is closed. */
export class OpenFiles {
  readonly #disk: Disk;
  readonly #paths: readonly string[];
  readonly #open = new Map<number, { readonly file: FileSource; readonly bytes: ByteSource }>();

  /** @param paths the files, by their numbers. */
  constructor(disk: Disk, paths: readonly string[]) {
    this.#disk = disk;
    this.#paths = paths;
  }

  /** The records of a file as record frames, by its number. @throws StorageError if it cannot be opened. */
  readonly bytesOf = (number: number): ByteSource => {
    const known = this.#open.get(number);
    if (known) {
      if (this.#open.size > OPEN_AT_MOST / 2) {
        this.#open.delete(number);
        this.#open.set(number, known);
      }
      return known.bytes;
    }
    if (this.#open.size >= OPEN_AT_MOST) this.#closeLongestUnused();
    const file = FileSource.open(this.#disk, this.#paths[number] ?? '');
    const view = recordsIn(file, parseLogName(basename(file.path)));
    const bytes = view === file ? readingAhead(file) : view;
    this.#open.set(number, { file, bytes });
    return bytes;
  };

  close(): void {
    for (const { file } of this.#open.values()) file.close();
    this.#open.clear();
  }

  #closeLongestUnused(): void {
    const [first] = this.#open;
    if (!first) return;
    first[1].file.close();
    this.#open.delete(first[0]);
  }
}
