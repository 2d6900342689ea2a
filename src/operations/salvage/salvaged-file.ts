import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { FileSource, requireUnchanged, concurrentWriteError } from '../../disk/file-source.js';
import { FORMATS, formatOf } from '../../format/frame-format.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import type { HealedBit } from '../../format/healing/heal-bits.js';
import { HealedSource } from '../../format/healing/healed-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { InputFile } from './salvage-input.js';
import { TolerantSource, type Hole } from '../../format/scan/tolerant-source.js';
import { badSectorsIn } from '../../engine/runtime/bad-sectors.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { requireKnownBatchesFrom } from '../../engine/reading/newer-files.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';

const ADVICE = `salvage a copy of the file. ${BEFORE_A_STOP}`;

/** An input file that must not change between the two passes. */
export class SalvagedFile {
  readonly path: string;
  readonly baseOffset: bigint | null;
  /** Set by the first read. */
  format = FORMATS.record;
  size = 0;
  /** Found by the latest `scan`. */
  badSectors: Problem | null = null;
  readonly #disk: Disk;
  #firstStat: FileStat | null = null;
  #holes: readonly Hole[] = [];
  #healed: readonly HealedBit[] = [];

  constructor(disk: Disk, { path, baseOffset }: InputFile) {
    this.#disk = disk;
    this.path = path;
    this.baseOffset = baseOffset;
  }

  /**
   * Passes the file's records to `use` as record frames, skipping bad sectors.
   *
   * @throws StorageError `ECHANGED`; RefusedError `ENEWER` for a newer batch.
   */
  scan<T>(use: (source: ByteSource) => Promise<T>): Promise<T> {
    return this.#open(use, (source) => {
      this.#holes = source.holes;
      this.badSectors = badSectorsIn(this.path, source);
    });
  }

  /** Reads the bytes that `scan` verified. @throws StorageError on a new bad sector. */
  read<T>(use: (source: ByteSource) => Promise<T>): Promise<T> {
    return this.#open(use, null);
  }

  async #open<T>(
    use: (source: ByteSource) => Promise<T>,
    onScanned: ((source: TolerantSource) => void) | null,
  ): Promise<T> {
    const source = FileSource.open(this.#disk, this.path);
    try {
      const isFirstRead = this.#firstStat === null;
      this.#firstStat ??= source.opened;
      const { size, mtimeNs, identity } = source.opened;
      const isSame =
        size === this.#firstStat.size &&
        mtimeNs === this.#firstStat.mtimeNs &&
        identity === this.#firstStat.identity;
      if (!isSame) throw concurrentWriteError(this.path, ADVICE);
      this.size = size;
      const tolerant = new TolerantSource(source, onScanned ? null : this.#holes);
      this.format = formatOf(tolerant);
      const start = { position: 0, offset: this.baseOffset };
      if (isFirstRead)
        await runCooperatively(requireKnownBatchesFrom(this.path, tolerant, this.format, start));
      const stored =
        this.#healed.length === 0 ? tolerant : new HealedSource(tolerant, this.#healed);
      const result = await use(this.format.view(stored, this.baseOffset));
      requireUnchanged(source, ADVICE);
      onScanned?.(tolerant);
      return result;
    } finally {
      source.close();
    }
  }

  /** Applies these bit corrections to subsequent reads. The file on disk is unchanged. */
  heal(records: readonly HealedBit[]): void {
    this.#healed = records;
  }

  /** The path and base offset. Defaults to the lowest offset if the file name contains none. */
  named(): { path: string; baseOffset: bigint } {
    return { path: this.path, baseOffset: this.baseOffset ?? LOWEST_OFFSET };
  }
}
