import type { Disk, FileStat } from '../../disk/disk.js';
import { FileSource, requireUnchanged, writtenMeanwhile } from '../../disk/file-source.js';
import { FORMATS, formatOf } from '../../format/frame-format.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import type { HealedBit } from '../../format/healing/heal-bits.js';
import { HealedSource } from '../../format/healing/healed-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { InputFile } from './salvage-input.js';

const ADVICE = 'stop the node, or salvage a copy of the file';

/** A file that is read twice, and has to be the same both times. */
export class SalvagedFile {
  readonly path: string;
  readonly baseOffset: bigint | null;
  /** Known once it was read. */
  format = FORMATS.record;
  size = 0;
  readonly #disk: Disk;
  #firstStat: FileStat | null = null;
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
      this.#firstStat ??= source.opened;
      const { size, mtimeNs, identity } = source.opened;
      const isSame =
        size === this.#firstStat.size &&
        mtimeNs === this.#firstStat.mtimeNs &&
        identity === this.#firstStat.identity;
      if (!isSame) throw writtenMeanwhile(this.path, ADVICE);
      this.size = size;
      this.format = formatOf(source);
      const view = this.format.view(source, this.baseOffset);
      const result = await use(
        this.#healed.length === 0 ? view : new HealedSource(view, this.#healed),
      );
      requireUnchanged(source, ADVICE);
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
    return { path: this.path, baseOffset: this.baseOffset ?? LOWEST_OFFSET };
  }
}
