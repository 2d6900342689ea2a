/* Shares the free space among the entries of one `restore`, for the records that their undos remove. */
import { groupBy, sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { deviceOf, peakOf } from '../../engine/commit/space.js';
import { canStore, storeRemoval } from '../../engine/quarantine/kept-pieces.js';
import { existingAncestor } from '../../engine/quarantine/quarantine-durability.js';
import type { FoundEntry } from '../../engine/quarantine/quarantine-manifest.js';
import { spaceToUndo, type KeepRecords } from '../../engine/quarantine/restore-entry.js';
import { isExpected, isStorageError, orNull } from '../../errors.js';
import { KeepingBudget, reserveFor, type UndoSpace } from '../../policy/changes/keeping-budget.js';

/** An undo's use of the file system of its copy. */
interface MeasuredUndo extends UndoSpace {
  readonly entry: string;
  readonly device: string;
}

/**
 * Measures the free space before anything changes, so that a dry run and the real run decide alike.
 *
 * @returns `undefined` if no entry is from a repair, so that no record is removed.
 */
export function recordKeeper(
  disk: Disk,
  backups: readonly FoundEntry[],
  apply: boolean,
): KeepRecords | undefined {
  const repairs = backups.filter(({ manifest }) => manifest.operation === 'repair');
  if (repairs.length === 0) return undefined;

  // An entry that cannot be measured fails when it is restored.
  const undos = backups.flatMap((one) => orNull(() => measure(disk, one), isExpected) ?? []);
  const undosByDevice = groupBy(undos, ({ device }) => device);
  const undoOfEntry = new Map(undos.map((undo) => [undo.entry, undo]));

  const budgets = new Map<string, KeepingBudget>();
  for (const { entry } of repairs) {
    orNull(() => {
      const device = deviceOf(disk, entry);
      if (budgets.has(device)) return;
      const reservedBytes = reserveFor(undosByDevice.get(device) ?? []);
      budgets.set(device, new KeepingBudget(disk.freeBytes(entry), reservedBytes));
    }, isStorageError);
  }

  return (removal) => {
    if (!canStore(disk, removal)) return false;

    const device = deviceOf(disk, removal.entry);
    const undo = undoOfEntry.get(removal.entry);
    const freedBytes = undo?.device === device ? Math.max(0, -undo.growthBytes) : 0;
    if (budgets.get(device)?.take(removal.bytes, freedBytes) !== true) return false;

    if (!apply) return true;
    return storeRemoval(disk, removal);
  };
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
