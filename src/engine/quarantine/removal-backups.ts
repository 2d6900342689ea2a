/*
 * An undo makes its backups before its first change, so that a backup which fails has removed nothing.
 * Only the write shows whether a backup is possible: a quota or a container's limits appear in no free-space figure.
 */
import { count } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { DATA_LOSS } from '../../basics/next-command.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { RefusedError, SPACE_ADVICE, StorageError, isStorageError } from '../../errors.js';
import { deleteRemoval, storeRemoval, type Removal } from './kept-pieces.js';
import { quarantineOfEntry } from './quarantine-name.js';

export const NO_BACKUP = 'ENOBACKUP';

export interface BackupFailure {
  readonly path: string;
  readonly records: number;
  /** The code of the storage error. */
  readonly cause: string;
}

export function noBackup(failure: BackupFailure): RefusedError {
  return new RefusedError(
    NO_BACKUP,
    `${failureText(failure)}. ${DATA_LOSS}to undo without that backup instead, add --discard-recoverable`,
  );
}

/** For a volume that is too full for the undo itself, where `--discard-recoverable` is no alternative. */
export function noBackupOnFullVolume(failure: BackupFailure): StorageError {
  return new StorageError(NO_BACKUP, failure.path, failureText(failure));
}

function failureText({ path, records, cause }: BackupFailure): string {
  const advice =
    SPACE_ADVICE[cause] ??
    'make the quarantine and its entries writable, or run the command as its owner';
  return `${path}: refused, the undo cannot back up ${count(records, 'record')} that it would remove (${cause}). To proceed, ${advice}`;
}

/** Returns the code of the storage error with which `write` fails, or `null`. */
export function failureOf(write: () => void): string | null {
  try {
    write();
    return null;
  } catch (error) {
    if (!isStorageError(error)) throw error;
    return error.code;
  }
}

/**
 * Backs up the records immediately before their removal, unless an earlier step has.
 *
 * @returns whether the entry has them.
 * @throws RefusedError `ENOBACKUP`, unless `mayDiscard`.
 */
export function keepOrRefuse(disk: Disk, removal: Removal, mayDiscard: boolean): boolean {
  const cause = failureOf(() => storeRemoval(disk, removal));
  if (cause === null) return true;
  if (mayDiscard) return false;
  throw noBackup({ path: removal.entry, records: removal.records, cause });
}

/** Collects the backups that precede an undo, or the failures that a dry run predicts for them. */
export class RemovalBackups {
  readonly #stored: Removal[] = [];
  readonly #failed: { readonly removal: Removal; readonly cause: string }[] = [];

  /**
   * @param disk shows the copy as it will be when this entry is undone.
   * @param reservedBytes the space that the undo itself needs on the entry's file system.
   */
  store(disk: Disk, removal: Removal, reservedBytes: number): void {
    const cause = failureOf(() => {
      storeRemoval(disk, removal);
      this.#stored.push(removal);
      if (removal.bytes > 0 && disk.freeBytes(removal.entry) < reservedBytes) {
        throw new StorageError('ENOSPC', removal.entry, 'no space is left for the undo');
      }
    });
    if (cause !== null) this.fail(removal, cause);
  }

  fail(removal: Removal, cause: string): void {
    this.#failed.push({ removal, cause });
  }

  /**
   * Returns the failure that stops the undo, if there is one. The new backups are then deleted, because the copies
   * still have their records, and a volume that they have filled would keep its node from starting.
   */
  finish(disk: Disk): BackupFailure | null {
    const [first] = this.#failed;
    if (!first) return null;

    for (const removal of this.#stored) bestEffort(() => deleteRemoval(disk, removal));

    const records = sumOf(this.#failed, ({ removal }) => removal.records);
    return { path: quarantineOfEntry(first.removal.entry), records, cause: first.cause };
  }
}
