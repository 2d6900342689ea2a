import { FileSource } from '../disk/file-source.js';
import { nodeDisk } from '../disk/node-disk.js';
import type { Disk } from '../disk/disk.js';
import { unlessMissing } from '../errors.js';
import { RecordView } from '../format/batch/record-view.js';
import { formatOf } from '../format/frame-format.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import { FailureLatch } from './failure-latch.js';
import { readPage, type ReadLimits, type RecordPage } from './page.js';
import type { SegmentFiles } from './segment-files.js';
import type { DeclaredHole } from '../format/sidecar/holes.js';
import { holesOfSegment } from './declared-holes.js';
import { readPageAcrossHoles } from './page-across-holes.js';

/** A read-only handle. Opening does not scan the file, and the index is only a hint for seeking. */
export class SegmentReader {
  readonly files: SegmentFiles;
  readonly #log: FileSource;
  readonly #sidecar: FileSource | null;
  readonly #holes: readonly DeclaredHole[];
  readonly #latch: FailureLatch;
  #view: ByteSource | null = null;

  private constructor(
    files: SegmentFiles,
    log: FileSource,
    sidecar: FileSource | null,
    holes: readonly DeclaredHole[],
  ) {
    this.#holes = holes;
    this.files = files;
    this.#log = log;
    this.#sidecar = sidecar;
    this.#latch = new FailureLatch(files.logPath);
  }

  /** @throws StorageError if the log file or an existing index cannot be opened. */
  static open(files: SegmentFiles, disk: Disk = nodeDisk): SegmentReader {
    const log = FileSource.open(disk, files.logPath);
    try {
      const holes = holesOfSegment(disk, files, log.size);
      const sidecar = unlessMissing(() => FileSource.open(disk, files.sidecarPath));
      return new SegmentReader(files, log, sidecar, holes);
    } catch (error) {
      log.close();
      throw error;
    }
  }

  /** Size of the file when it was opened, in bytes, a blank tail included. */
  get fileBytes(): number {
    return this.#log.size;
  }

  /**
   * Reads records from `fromOffset`, up to the size that the file had when it was opened. Skips declared holes.
   * @throws StorageError with the OS error code, `ECHANGED` if the file has shrunk, or `EHANDLE`
   *   after an earlier failure.
   */
  read(fromOffset: bigint, limits?: ReadLimits): RecordPage {
    return this.#latch.run(() => {
      const holes = this.#holes;
      if (holes.length > 0)
        return readPageAcrossHoles(this.#log, { ...this.files, holes }, fromOffset, limits);

      const view = (this.#view ??= formatOf(this.#log).view(this.#log, this.files.baseOffset));
      const index = view instanceof RecordView ? view.indexFor(fromOffset) : this.#sidecar;
      return readPage(view, index, fromOffset, limits);
    });
  }

  /** May be called more than once. */
  close(): void {
    if (this.#latch.closed) return;
    this.#latch.close();
    this.#sidecar?.close();
    this.#log.close();
  }
}
