import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError, StorageError } from '../../errors.js';
import { hasBatches } from '../../policy/repair/mend-plan.js';
import { applyChanges } from '../changes/apply-changes.js';
import type { ChangeOptions, CopyWork, KeptEntry } from '../changes/change-copy.js';
import { changeCopy } from '../changes/change-copy.js';
import { writeRepairingNote } from '../changes/work-notes.js';
import { listForChange } from '../copies/copy-directory.js';
import { allowBatches } from '../copies/root-release.js';
import { quarantineCopy } from '../quarantine/quarantine-entry.js';
import type { PreparedMend } from './prepare.js';
import { discardPrepared } from './prepare.js';

export interface ApplyMendOptions extends ChangeOptions {
  /** The quarantine's directory, as `resolveQuarantine` gives it; `null` to keep nothing. */
  readonly quarantine: string | null;
}

/**
 * Lets the files that stand ready take their places, in one go: each rename, what seals them, the fence. The caller holds
 * the log root's lock.
 *
 * @returns the quarantine entry; `null` if nothing was to be changed, or kept.
 * @throws RefusedError if the copy is in use or has changed, StorageError: before the first rename nothing is left of it,
 *   and after it `finishMend` can go on.
 */
export function applyMend(
  disk: Disk,
  prepared: PreparedMend,
  options: ApplyMendOptions,
): string | null {
  const { plan, present, changes } = prepared;
  const { directory, logRoot } = plan;
  if (changes.length === 0) return null;
  let isBegun = false;
  const work: CopyWork = {
    keep: () => keep(disk, prepared, options),
    note: (entry) => {
      if (hasBatches(plan)) allowBatches(disk, logRoot);
      writeRepairingNote(disk, directory, entry);
    },
    change: () => {
      isBegun = true;
      applyChanges(disk, directory, changes);
      requireMended(disk, prepared);
    },
  };
  try {
    return changeCopy(disk, { logRoot, directory, present }, work, options);
  } catch (error) {
    const isExpected = error instanceof StorageError || error instanceof RefusedError;
    if (isExpected && !isBegun) discardPrepared(disk, plan);
    throw error;
  }
}

function keep(
  disk: Disk,
  { plan, present, changes, directoryMade }: PreparedMend,
  { quarantine }: ApplyMendOptions,
): KeptEntry | null {
  if (quarantine === null) return null;
  const { directory, logRoot, node, segment } = plan;
  const copy = { operation: 'repair', node, segment, logRoot, directory, present, changes };
  try {
    const entry = quarantineCopy(disk, quarantine, { ...copy, directoryMade }, new Date());
    return { entry, isNew: true };
  } catch (error) {
    if (error instanceof StorageError && error.code === 'EIO') throw unreadable(directory, error);
    throw error;
  }
}

/** A disk that fails under the old file would else bar the way for good. */
function unreadable(directory: string, error: StorageError): StorageError {
  const way =
    'what is replaced cannot be kept whole: copy what can be read of it elsewhere, then repair with --no-quarantine';
  return new StorageError('EIO', directory, `${directory}: ${error.message}; ${way}`, {
    cause: error,
  });
}

/** @throws StorageError if the copy's log files are not those of the plan. */
function requireMended(disk: Disk, { plan, present, changes }: PreparedMend): void {
  const { directory, logRoot, files, byteSize } = plan;
  const sizes = new Map(present.map(({ name, sizeBytes }) => [name, sizeBytes]));
  for (const change of changes) if (change.kind === 'replace') sizes.set(change.name, change.bytes);
  const logs = listForChange(disk, logRoot, directory).filter(({ kind }) => kind === 'log');
  const isAsPlanned =
    logs.length === files.length &&
    files.every(
      ({ name }, at) => logs[at]?.name === name && logs[at].sizeBytes === sizes.get(name),
    );
  const logicalBytes = files.reduce((sum, { bytes }) => sum + BigInt(bytes), 0n);
  if (isAsPlanned && (byteSize === null || logicalBytes === byteSize)) return;
  const stored = sumOf(logs, ({ sizeBytes }) => sizeBytes);
  const message = `${directory} is not as it was written: ${logs.length} log files of ${stored} bytes`;
  throw new StorageError('ECHANGED', directory, message);
}
