import type { Disk } from '../../disk/disk.js';
import { FileSource, withFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { RecordView } from '../../format/batch/record-view.js';
import { recordsIn, FORMATS } from '../../format/frame-format.js';
import { BufferedSource } from '../../format/scan/buffered-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { CatalogueFile } from '../../policy/segment/frame-runs/catalogue.js';
import type { FileBytes, KnownSource } from '../../policy/segment/frame-runs/run-cursor.js';

const MAX_OPEN_FILES = 64;

/** Buffers reads. Falls back to an exact read, since read-ahead can run into a bad sector. */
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

type KnownFile = Pick<CatalogueFile, 'path' | 'format' | 'baseOffset' | 'sizeBytes' | 'diff'>;

/** An LRU cache of open files, for rereading records after the scan. */
export class OpenFiles {
  readonly #disk: Disk;
  readonly #open = new Map<string, { readonly file: FileSource; readonly bytes: ByteSource }>();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Gives access to scanned files by number. Batch files are presented as record frames. */
  of(files: ReadonlyMap<number, KnownFile>): FileBytes {
    return (number) => {
      const file = files.get(number);
      if (!file) throw new RangeError(`no file ${number} was read`);
      return this.sourceOf(file);
    };
  }

  sourceOf(file: KnownFile): KnownSource {
    const { sizeBytes: size, diff = null } = file;
    const batches = (): RecordView | null => {
      const view = this.#bytesOf(file);
      return view instanceof RecordView ? view : null;
    };
    return {
      size,
      diff,
      ...(file.format === 'batch' && { batches }),
      readInto: (target, position) => this.#bytesOf(file).readInto(target, position),
    };
  }

  /** Reads the raw bytes of the file. Batches are not decoded, and bad sectors cause errors. */
  withStored<T>({ path }: KnownFile, read: (stored: ByteSource) => T): T {
    return withFile(this.#disk, path, read);
  }

  close(): void {
    for (const { file } of this.#open.values()) file.close();
    this.#open.clear();
  }

  #bytesOf({ path, format, baseOffset }: KnownFile): ByteSource {
    const handle = this.#open.get(path);
    if (handle) {
      if (this.#open.size > MAX_OPEN_FILES / 2) {
        this.#open.delete(path);
        this.#open.set(path, handle);
      }
      return handle.bytes;
    }
    const [oldest] = this.#open;
    if (oldest && this.#open.size >= MAX_OPEN_FILES) {
      oldest[1].file.close();
      this.#open.delete(oldest[0]);
    }
    const file = FileSource.open(this.#disk, path);
    const view = recordsIn(file, baseOffset, FORMATS[format ?? 'record']);
    const bytes = view === file ? readingAhead(file) : view;
    this.#open.set(path, { file, bytes });
    return bytes;
  }
}
