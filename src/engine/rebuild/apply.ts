import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { attempt } from '../../disk/durable.js';
import { StorageError, isExpected } from '../../errors.js';
import { hasBatches } from '../../policy/model/repair-plan.js';
import { changeCopy, type ChangeOptions } from '../commit/change-copy.js';
import { listForChange } from '../copies/copy-directory.js';
import { removeIfMade, type PreparedMend } from './prepare.js';

/**
 * Lets the files that stand ready take their places, in one go: each rename, what seals them, the fence. The caller holds
 * the log root's lock.
 *
 * @returns the quarantine entry; `null` if nothing was to be changed, or kept.
 * @throws RefusedError if the copy is in use or has changed, StorageError: before the first rename nothing is left of it,
 *   and after it `endBegunRepair` can go on.
 */
export function applyMend(disk: Disk, mend: PreparedMend, options: ChangeOptions): string | null {
  const { plan, changes } = mend;
  if (changes.length === 0) return null;
  const change = {
    ...plan,
    ...mend,
    operation: 'repair',
    bringsBatches: hasBatches(plan),
  } as const;
  try {
    return changeCopy(disk, change, options, () => requireMended(disk, mend));
  } catch (error) {
    if (isExpected(error)) attempt(() => removeIfMade(disk, plan));
    throw error;
  }
}

/** @throws StorageError if the copy's log files are not those of the plan. */
function requireMended(disk: Disk, { plan, presentFiles, changes }: PreparedMend): void {
  const { directory, logRoot, files, byteSize } = plan;
  const sizes = new Map(presentFiles.map(({ name, sizeBytes }) => [name, sizeBytes]));
  for (const change of changes) if (change.kind === 'replace') sizes.set(change.name, change.bytes);
  const logs = listForChange(disk, logRoot, directory).filter(({ kind }) => kind === 'log');
  const isAsPlanned =
    logs.length === files.length &&
    files.every(
      ({ name }, at) => logs[at]?.name === name && logs[at].sizeBytes === sizes.get(name),
    );
  const logicalBytes = files.reduce((sum, { bytes }) => sum + BigInt(bytes), 0n);
  if (isAsPlanned && (byteSize === null || logicalBytes === byteSize)) return;
  const storedBytes = sumOf(logs, ({ sizeBytes }) => sizeBytes);
  const message = `${directory} is not as it was written: ${logs.length} log files of ${storedBytes} bytes`;
  throw new StorageError('ECHANGED', directory, message);
}
