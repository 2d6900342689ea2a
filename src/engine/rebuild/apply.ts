import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { StorageError, isExpected } from '../../errors.js';
import { hasBatches } from '../../policy/model/rebuild.js';
import { changeCopy, type ChangeOptions } from '../commit/change-copy.js';
import { listForChange } from '../copies/copy-directory.js';
import { removeIfMade, type PreparedRepair } from './prepare.js';

/**
 * Renames the prepared files into place: logs, then indexes and seals, then the fence. The caller
 * must hold the log directory's lock.
 *
 * @returns the quarantine entry; `null` if there was no change or no backup.
 * @throws RefusedError if the copy is in use or has changed; StorageError. A failure before the
 *   first rename leaves the copy unchanged. After that, `resumeInterruptedRepair` can continue.
 */
export function applyRepair(
  disk: Disk,
  prepared: PreparedRepair,
  options: ChangeOptions,
): string | null {
  const { rebuild, changes } = prepared;
  if (changes.length === 0) return null;
  const change = {
    ...rebuild,
    ...prepared,
    operation: 'repair',
    bringsBatches: hasBatches(rebuild),
  } as const;
  try {
    return changeCopy(disk, change, options, () => requireRepaired(disk, prepared));
  } catch (error) {
    if (isExpected(error)) bestEffort(() => removeIfMade(disk, rebuild));
    throw error;
  }
}

/** @throws StorageError if the names or sizes of the log files differ from the plan. */
function requireRepaired(disk: Disk, { rebuild, presentFiles, changes }: PreparedRepair): void {
  const { directory, logRoot, files, byteSize } = rebuild;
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
  const message = `${directory} does not match the repair plan after writing: found ${logs.length} log files of ${storedBytes} bytes`;
  throw new StorageError('ECHANGED', directory, message);
}
