/* Backs up the records that the entries of one `restore` remove, and shares the free space among them. */
import { groupBy, sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { deviceOf, peakOf } from '../../engine/commit/space.js';
import { requireStorable, type Removal } from '../../engine/quarantine/kept-pieces.js';
import { existingAncestor } from '../../engine/quarantine/quarantine-durability.js';
import type { FoundEntry } from '../../engine/quarantine/quarantine-manifest.js';
import {
  RemovalBackups,
  failureOf,
  keepOrRefuse,
} from '../../engine/quarantine/removal-backups.js';
import { spaceToUndo, type KeepRecords } from '../../engine/quarantine/restore-entry.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { isExpected, isStorageError, orNull } from '../../errors.js';
import {
  KeepingBudget,
  reserveFor,
  type Fit,
  type UndoSpace,
} from '../../policy/changes/keeping-budget.js';

/** An undo's use of the file system of its copy. */
interface MeasuredUndo extends UndoSpace {
  readonly entry: string;
  readonly device: string;
}

/** Only the undo of a repair removes records. */
export function mayRemoveRecords({ manifest }: FoundEntry): boolean {
  return manifest.operation === 'repair';
}

/** Receives the removals in the order of the undo, each with a disk that shows the copy as it is at that point. */
export class RecordKeeper {
  readonly #disk: Disk;
  readonly #undos: ReadonlyMap<string, MeasuredUndo>;
  readonly #budgets = new Map<string, KeepingBudget>();
  readonly #backups = new RemovalBackups();

  /** Measures the free space before anything changes, so that a dry run and the real run decide alike. */
  constructor(disk: Disk, backups: readonly FoundEntry[]) {
    // An entry that cannot be measured fails when it is restored.
    const undos = backups.flatMap((one) => orNull(() => measure(disk, one), isExpected) ?? []);
    this.#disk = disk;
    this.#undos = new Map(undos.map((undo) => [undo.entry, undo]));

    const undosByDevice = groupBy(undos, ({ device }) => device);
    for (const { entry } of backups.filter(mayRemoveRecords)) {
      orNull(() => {
        const device = deviceOf(disk, entry);
        if (this.#budgets.has(device)) return;
        const reservedBytes = reserveFor(undosByDevice.get(device) ?? []);
        this.#budgets.set(device, new KeepingBudget(disk.freeBytes(entry, 'self'), reservedBytes));
      }, isStorageError);
    }
  }

  /** The hook for the pass that restores the entries, or predicts that. */
  hookFor({
    apply,
    discardRecoverable,
  }: {
    readonly apply: boolean;
    readonly discardRecoverable?: boolean;
  }): KeepRecords {
    if (!apply) return (_, removal) => this.#predict(removal);
    if (!discardRecoverable) return (disk, removal) => keepOrRefuse(disk, removal, false);
    // The operator needs the undo more than the backups, so they must not take its space.
    return (disk, removal) => this.#take(removal) !== 'never' && keepOrRefuse(disk, removal, true);
  }

  #predict(removal: Removal): boolean {
    const denial = failureOf(() => requireStorable(this.#disk, removal));
    const cause = denial ?? (this.#take(removal) === 'never' ? 'ENOSPC' : null);
    if (cause !== null) this.#backups.fail(removal, cause);
    return cause === null;
  }

  /** Precedes the first change. It also tries a backup that is predicted to fail, because the write decides. */
  keepAhead(disk: Disk, removal: Removal): void {
    if (this.#take(removal) === 'in_turn') return;
    const budget = this.#budgetOf(removal);
    this.#backups.store(disk, removal, budget ? budget.reservedBytes : 0);
  }

  /** Ends a dry run, or the pass of `keepAhead`. Returns the refusal of the undo, if there is one. */
  finish(): Problem[] {
    return this.#backups.finish(this.#disk);
  }

  #budgetOf({ entry }: Removal): KeepingBudget | undefined {
    return this.#budgets.get(deviceOf(this.#disk, entry));
  }

  #take(removal: Removal): Fit {
    const undo = this.#undos.get(removal.entry);
    const isSameDevice = undo?.device === deviceOf(this.#disk, removal.entry);
    const freedBytes = isSameDevice ? Math.max(0, -undo.growthBytes) : 0;
    return this.#budgetOf(removal)?.take(removal.bytes, freedBytes) ?? 'at_once';
  }
}

function measure(disk: Disk, { entry, manifest }: FoundEntry): MeasuredUndo {
  const needs = spaceToUndo(disk, manifest);
  return {
    entry,
    device: deviceOf(disk, existingAncestor(disk, manifest.directory)),
    peakBytes: peakOf(needs),
    growthBytes: sumOf(needs, ({ bytes }) => bytes),
  };
}
