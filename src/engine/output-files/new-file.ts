import { basename, dirname, join } from 'node:path';
import { DEFAULT_DIRECTORY_MODE, type Disk } from '../../disk/disk.js';
import { createForOwner, removeIfExists, writeFully, bestEffort } from '../../disk/durable.js';
import { processExists } from '../../disk/process-identity.js';
import { RefusedError, hasCode } from '../../errors.js';
import { orDiscard, type OnInterrupt } from '../runtime/interrupt.js';
import type { OutputPlace } from './output-place.js';

const BATCH_BYTES = 1024 * 1024;
/** Followed by the writer's PID. */
const PARTIAL_SUFFIX = '.malachi-part.';

/**
 * An output file that is written under a temporary name, fsynced and then renamed into place. The
 * caller must call `finish` or `discard`.
 */
export class NewFile {
  readonly #disk: Disk;
  readonly #place: OutputPlace;
  readonly #partial: string;
  readonly #fd: number;
  readonly #batch = Buffer.alloc(BATCH_BYTES);
  #batched = 0;
  #position = 0;
  #isOpen = true;

  /**
   * Also removes partial files that killed runs left for the same path.
   *
   * @param permissions for a new file, before the umask. A replaced file keeps its permissions.
   * @throws StorageError
   */
  constructor(disk: Disk, place: OutputPlace, permissions = 0o666) {
    this.#disk = disk;
    this.#place = place;
    this.#partial = `${place.path}${PARTIAL_SUFFIX}${process.pid}`;
    if (place.makesDirectory) disk.makeDirectory(dirname(place.path), DEFAULT_DIRECTORY_MODE);
    try {
      removeDeadParts(disk, place.path);
      this.#fd = place.replaces
        ? createForOwner(disk, this.#partial, place.path)
        : disk.open(this.#partial, 'create', permissions);
    } catch (error) {
      this.#removeDirectory();
      throw error;
    }
  }

  write(bytes: Uint8Array): void {
    if (this.#batched + bytes.length > BATCH_BYTES) this.#flush();
    if (bytes.length > BATCH_BYTES) {
      writeFully(this.#disk, this.#fd, bytes, this.#position);
      this.#position += bytes.length;
      return;
    }
    this.#batch.set(bytes, this.#batched);
    this.#batched += bytes.length;
  }

  /** @throws RefusedError `EEXIST` if another process created the path. Call `discard` then. */
  finish(): void {
    const disk = this.#disk;
    const { path, makesDirectory, replaces } = this.#place;
    this.#flush();
    disk.sync(this.#fd);
    this.#close();
    // Reserve the name with an exclusive create, so that the rename cannot overwrite another file.
    try {
      if (!replaces) disk.close(disk.open(path, 'create'));
    } catch (error) {
      throw hasCode('EEXIST')(error)
        ? new RefusedError(
            'EEXIST',
            `${path}: another process created this file: choose another name`,
          )
        : error;
    }
    try {
      disk.rename(this.#partial, path);
    } catch (error) {
      if (!replaces) removeIfExists(disk, path);
      throw error;
    }
    disk.syncDirectory(dirname(path));
    if (makesDirectory) disk.syncDirectory(dirname(dirname(path)));
  }

  /** Removes the partial file, and its directory if that was created for it. */
  discard(): void {
    this.#close();
    removeIfExists(this.#disk, this.#partial);
    this.#removeDirectory();
  }

  #flush(): void {
    writeFully(this.#disk, this.#fd, this.#batch.subarray(0, this.#batched), this.#position);
    this.#position += this.#batched;
    this.#batched = 0;
  }

  #close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#disk.close(this.#fd);
  }

  #removeDirectory(): void {
    if (!this.#place.makesDirectory) return;
    // This fails harmlessly if another process has added files.
    bestEffort(() => this.#disk.removeDirectory(dirname(this.#place.path)));
  }
}

function removeDeadParts(disk: Disk, path: string): void {
  const prefix = `${basename(path)}${PARTIAL_SUFFIX}`;
  for (const { name } of disk.readDirectory(dirname(path))) {
    const pid = name.startsWith(prefix) ? Number(name.slice(prefix.length)) : NaN;
    // A file with our PID is from an earlier process, because ours has not been created yet.
    if (pid > 0 && (pid === process.pid || !processExists(pid))) {
      removeIfExists(disk, join(dirname(path), name));
    }
  }
}

/** Runs `write` and finishes the file. Discards the file on an error or interrupt. */
export function writeNewFile<T>(
  file: NewFile,
  onInterrupt: OnInterrupt | undefined,
  write: () => T | Promise<T>,
): Promise<T> {
  const discard = (): void => file.discard();
  return orDiscard(onInterrupt, discard, async () => {
    const result = await write();
    file.finish();
    return result;
  });
}
