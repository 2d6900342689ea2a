import type { Disk, FileStat } from '../../disk/disk.js';
import { FileSource } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { FORMATS, formatOf } from '../../format/frame-format.js';
import type { HealedBit } from '../../format/healing/heal-bits.js';
import { HealedSource } from '../../format/healing/healed-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { InputFile } from './salvage-input.js';

/** A file that is read twice, and has to be the same both times. */
export class SeenFile {
  readonly path: string;
  readonly baseOffset: bigint | null;
  /** Known once it was read. */
  format = FORMATS.record;
  readonly #disk: Disk;
  #seen: FileStat | null = null;
  #healed: readonly HealedBit[] = [];

  constructor(disk: Disk, { path, baseOffset }: InputFile) {
    this.#disk = disk;
    this.path = path;
    this.baseOffset = baseOffset;
  }

  /** Opens it, hands its records as record frames to `use`, and closes it. @throws StorageError `ECHANGED` if it was written to. */
  async read<T>(use: (source: ByteSource) => Promise<T>): Promise<T> {
    const source = FileSource.open(this.#disk, this.path);
    try {
      this.#seen ??= source.opened;
      const { size, mtimeNs, identity } = source.opened;
      const isSame =
        size === this.#seen.size &&
        mtimeNs === this.#seen.mtimeNs &&
        identity === this.#seen.identity;
      if (!isSame) throw changed(this.path);
      this.format = formatOf(source);
      const view = this.format.view(source, this.baseOffset);
      const result = await use(
        this.#healed.length === 0 ? view : new HealedSource(view, this.#healed),
      );
      if (source.changed()) throw changed(this.path);
      return result;
    } finally {
      source.close();
    }
  }

  /** From now on it is read with these bits flipped back. */
  heal(records: readonly HealedBit[]): void {
    this.#healed = records;
  }

  /** Its name and offset; a lone file's name may tell none. */
  named(): { path: string; baseOffset: bigint } {
    return { path: this.path, baseOffset: this.baseOffset ?? 0n };
  }

  get size(): number {
    return this.#seen?.size ?? 0;
  }
}

function changed(path: string): StorageError {
  const message = `${path} was written to while it was read: stop the node, or salvage a copy of the file`;
  return new StorageError('ECHANGED', path, message);
}
