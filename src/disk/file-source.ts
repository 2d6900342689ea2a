import { StorageError, isMediaError, isStorageError, orNull } from '../errors.js';
import { DescriptorSource } from './descriptor-source.js';
import type { Disk, FileStat } from './disk.js';
import { overlay } from './overlay.js';

/** A regular file open for reading. Its size is fixed when it is opened. */
export class FileSource extends DescriptorSource {
  /** The file's status when it was opened. */
  readonly opened: FileStat;

  private constructor(disk: Disk, path: string, fd: number, stat: FileStat) {
    super(disk, fd, path, stat.size);
    this.opened = stat;
  }

  /**
   * If a media error twice prevents opening a file that has contents, the reads fail with that error instead.
   *
   * @throws StorageError if opening fails or it is not a regular file (`EISDIR`, `ENOTREG`).
   */
  static open(disk: Disk, path: string): FileSource {
    let fd: number;
    try {
      fd = orNull(() => disk.open(path, 'read'), isMediaError) ?? disk.open(path, 'read');
    } catch (error) {
      if (!isMediaError(error)) throw error;
      const stat = orNull(() => disk.stat(path), isStorageError);
      if (stat?.kind !== 'file' || stat.size === 0) throw error;
      return new FileSource(withUnopenable(disk, path, error), path, -1, stat);
    }
    try {
      const stat = statRegularFile(disk, fd, path);
      return new FileSource(disk, path, fd, stat);
    } catch (error) {
      disk.close(fd);
      throw error;
    }
  }

  /** Whether the size or modification time has changed since the file was opened. */
  changed(): boolean {
    const now = this.disk.fstat(this.fd);
    return now.size !== this.opened.size || now.mtimeNs !== this.opened.mtimeNs;
  }

  close(): void {
    this.disk.close(this.fd);
  }
}

/** Makes a file without a descriptor behave like one whose sectors are all bad. */
function withUnopenable(disk: Disk, path: string, error: StorageError): Disk {
  return overlay(disk, {
    read: () => {
      throw error;
    },
    fstat: () => disk.stat(path),
    close: () => undefined,
  });
}

/** @throws StorageError `EISDIR` or `ENOTREG` if it is not a regular file. */
export function statRegularFile(disk: Disk, fd: number, path: string): FileStat {
  const stat = disk.fstat(fd);
  if (stat.kind === 'directory') {
    throw new StorageError('EISDIR', path, `${path} is a directory, expected a regular file`);
  }
  if (stat.kind !== 'file') {
    throw new StorageError('ENOTREG', path, `${path} is not a regular file`);
  }
  return stat;
}

/** Opens a file, calls `use`, and always closes the file. */
export function withFile<T>(disk: Disk, path: string, use: (source: FileSource) => T): T {
  const source = FileSource.open(disk, path);
  try {
    return use(source);
  } finally {
    source.close();
  }
}

/** `withFile` for generators. Also closes the file if the caller stops early. */
export function* withFileSteps<T, Step = number>(
  disk: Disk,
  path: string,
  use: (source: FileSource) => Generator<Step, T>,
): Generator<Step, T> {
  const source = FileSource.open(disk, path);
  try {
    return yield* use(source);
  } finally {
    source.close();
  }
}

/** @throws StorageError `ECHANGED` if the file was written to since it was opened. */
export function requireUnchanged(source: FileSource, advice?: string): void {
  if (source.changed()) throw concurrentWriteError(source.path, advice);
}

export function concurrentWriteError(path: string, advice?: string): StorageError {
  const message = `${path} was written to while it was read`;
  return new StorageError(
    'ECHANGED',
    path,
    advice === undefined ? message : `${message}: ${advice}`,
  );
}

/** `withFile` for a file of bounded size. @throws StorageError `EFBIG` if it exceeds `limit` bytes. */
export function withBoundedFile<T>(
  disk: Disk,
  path: string,
  limit: number,
  use: (source: FileSource) => T,
): T {
  return withFile(disk, path, (source) => {
    if (source.size <= limit) return use(source);
    const message = `${path} has ${source.size} bytes, expected at most ${limit}`;
    throw new StorageError('EFBIG', path, message);
  });
}

/** Reads a file into memory. @throws StorageError `EFBIG` if it exceeds `limit` bytes. */
export function readSmallFile(disk: Disk, path: string, limit: number): Buffer {
  return withBoundedFile(disk, path, limit, (source) => {
    const bytes = Buffer.alloc(source.size);
    source.readInto(bytes, 0);
    return bytes;
  });
}

/** Whether this process can open a path for reading. */
export function canOpen(disk: Disk, path: string): boolean {
  const fd = orNull(() => disk.open(path, 'read'), isStorageError);
  if (fd !== null) disk.close(fd);
  return fd !== null;
}
