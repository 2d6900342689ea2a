/* Backs up the records that the entries of one `restore` remove, and shares the free space among them. */
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  measureSpace,
  occupied,
  peakOf,
  shortagesOf,
  type SpaceNeed,
} from '../../engine/commit/space.js';
import { requireStorable, type Removal } from '../../engine/quarantine/kept-pieces.js';
import { deviceOf, existingAncestor } from '../../engine/quarantine/quarantine-durability.js';
import type { FoundEntry } from '../../engine/quarantine/quarantine-manifest.js';
import {
  RemovalBackups,
  failureOf,
  keepOrRefuse,
  noBackup,
  noBackupOnFullVolume,
} from '../../engine/quarantine/removal-backups.js';
import { spaceToUndo, type KeepRecords } from '../../engine/quarantine/restore-entry.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { isExpected, isStorageError, orNull } from '../../errors.js';
import {
  KeepingBudget,
  reserveFor,
  type Fit,
  type UndoSpace,
} from '../../policy/undo/keeping-budget.js';

/** An undo's use of the file system of its copy. */
interface MeasuredUndo extends UndoSpace {
  readonly entry: string;
  readonly needs: readonly SpaceNeed[];
  readonly device: string;
}

/** Only the undo of a repair removes records. */
export function mayRemoveRecords({ manifest }: FoundEntry): boolean {
  return manifest.operation === 'repair';
}

/** Receives the removals in the order of the undo, each with a disk that shows the copy as it is at that point. */
export class RecordKeeper {
  readonly #disk: Disk;
  readonly #mayDiscard: boolean;
  readonly #undos: ReadonlyMap<string, MeasuredUndo>;
  readonly #budgets = new Map<string, KeepingBudget>();
  readonly #fits = new Map<string, Fit>();
  readonly #backups = new RemovalBackups();

  /**
   * Measures the free space before anything changes, so that a dry run and the real run decide alike.
   *
   * @param mayDiscard the undo proceeds without the backups that fail.
   */
  constructor(disk: Disk, backups: readonly FoundEntry[], mayDiscard: boolean) {
    // An entry that cannot be measured fails when it is restored.
    const undos = backups.flatMap((one) => orNull(() => measure(disk, one), isExpected) ?? []);
    this.#disk = disk;
    this.#mayDiscard = mayDiscard;
    this.#undos = new Map(undos.map((undo) => [undo.entry, undo]));

    const undosByDevice = Map.groupBy(undos, ({ device }) => device);
    for (const { entry } of backups.filter(mayRemoveRecords)) {
      orNull(() => {
        const device = deviceOf(disk, entry);
        if (this.#budgets.has(device)) return;
        const reservedBytes = reserveFor(undosByDevice.get(device) ?? []);
        this.#budgets.set(device, new KeepingBudget(disk.freeBytes(entry, 'self'), reservedBytes));
      }, isStorageError);
    }
  }

  /** For a dry run. Returns whether the backup should succeed. */
  readonly predict: KeepRecords = (_, removal) => {
    const denial = failureOf(() => requireStorable(this.#disk, removal));
    const cause = denial ?? (this.#fitOf(removal) === 'never' ? 'ENOSPC' : null);
    if (cause !== null && !this.#mayDiscard) this.#backups.fail(removal, cause);
    return cause === null;
  };

  /** Precedes the first change. By default, it also tries a backup that should not fit, because the write decides. */
  keepAhead(disk: Disk, removal: Removal): void {
    if (this.#fitOf(removal) === 'in_turn') {
      // This backup must wait for space, but a missing permission can stop the undo now.
      this.predict(disk, removal);
      return;
    }

    const budget = this.#budgetOf(removal);
    if (this.#mayDiscard) this.keep(disk, removal);
    else this.#backups.store(disk, removal, budget ? budget.reservedBytes : 0);
  }

  /** Precedes each removal. It makes the backup if `keepAhead` has not. */
  readonly keep: KeepRecords = (disk, removal) => {
    // The operator needs the undo more than the backups, so they must not take its space.
    if (this.#mayDiscard && this.#fitOf(removal) === 'never') return false;
    return keepOrRefuse(disk, removal, this.#mayDiscard);
  };

  /** Ends a dry run, or the pass of `keepAhead`. Returns the errors that refuse the whole undo, if there are any. */
  finish(): Problem[] {
    const failure = this.#backups.finish(this.#disk);
    if (!failure) return [];

    const shortages = this.#shortages();
    const error = shortages.length > 0 ? noBackupOnFullVolume(failure) : noBackup(failure);
    return [toProblem(failure.path, error), ...shortages];
  }

  /**
   * Reports the file systems that are too full even without the backups, so that `--discard-recoverable` is not
   * enough. The figure includes the backups, because the operator should have to free space only once.
   */
  #shortages(): Problem[] {
    const undos = [...this.#undos.values()];
    const spaces = measureSpace(
      this.#disk,
      undos.flatMap(({ needs }) => needs),
    );

    const tooFull = spaces
      .filter(({ neededBytes, freeBytes }) => neededBytes > freeBytes)
      .map((space) => {
        const budget = this.#budgets.get(space.device);
        // Each entry also gets the record of its undo.
        const recordBytes = undos.length * occupied(1);
        return budget ? { ...space, neededBytes: budget.neededBytes + recordBytes } : space;
      });
    return shortagesOf(tooFull, 'for all changes').map((error) => toProblem(error.path, error));
  }

  #budgetOf({ entry }: Removal): KeepingBudget | undefined {
    return this.#budgets.get(deviceOf(this.#disk, entry));
  }

  /** Each entry claims its space once. */
  #fitOf(removal: Removal): Fit {
    const { entry, bytes } = removal;
    const undo = this.#undos.get(entry);
    const isSameDevice = undo?.device === deviceOf(this.#disk, entry);
    const freedBytes = isSameDevice ? Math.max(0, -undo.growthBytes) : 0;

    const fit =
      this.#fits.get(entry) ?? this.#budgetOf(removal)?.take(bytes, freedBytes) ?? 'at_once';
    this.#fits.set(entry, fit);
    return fit;
  }
}

function measure(disk: Disk, { entry, manifest }: FoundEntry): MeasuredUndo {
  const needs = spaceToUndo(disk, manifest);
  return {
    entry,
    needs,
    device: deviceOf(disk, existingAncestor(disk, manifest.directory)),
    peakBytes: peakOf(needs),
    growthBytes: sumOf(needs, ({ bytes }) => bytes),
  };
}
