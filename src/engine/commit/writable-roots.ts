import type { Disk } from '../../disk/disk.js';
import { lockLogRoot, type LogRootLock } from '../../disk/lock.js';
import { MalachiError } from '../../errors.js';

/** Locks each log directory on first use and keeps the locks until `release`. */
export class WritableRoots {
  readonly #disk: Disk;
  readonly #locks = new Map<string, LogRootLock | MalachiError>();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** @throws RefusedError `ELOCKED`, StorageError. Later calls rethrow without retrying. */
  lock(root: string): void {
    const lock = this.#locks.get(root) ?? this.#take(root);
    this.#locks.set(root, lock);
    if (lock instanceof MalachiError) throw lock;
  }

  #take(root: string): LogRootLock | MalachiError {
    try {
      return lockLogRoot(this.#disk, root);
    } catch (error) {
      if (error instanceof MalachiError) return error;
      throw error;
    }
  }

  /** Releases the locks. Idempotent. */
  release(): void {
    for (const lock of this.#locks.values()) if (!(lock instanceof MalachiError)) lock.release();
    this.#locks.clear();
  }
}
