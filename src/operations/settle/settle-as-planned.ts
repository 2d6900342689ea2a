/* Hands the changes that `planCopy` has planned for one copy to `changeCopy`, which backs up and writes. */
import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { removeTemporaryFiles } from '../../engine/commit/apply-file-changes.js';
import {
  changeCopy,
  requireUntouched,
  type ChangeOptions,
  type Clearance,
  type CopyChange,
} from '../../engine/commit/change-copy.js';
import { checkInterruptedChange } from '../../engine/commit/interrupted-change.js';
import {
  requireSpace,
  spaceForChange,
  writeOf,
  type SpaceNeed,
} from '../../engine/commit/space.js';
import { MalachiError, isExpected } from '../../errors.js';
import { failedResult, resultOf, type CopyResult } from './copy-result.js';
import type { CopyToSettle, PendingSettle } from './plan-copy.js';
import { prepareRewrite } from './rewrite.js';

/**
 * Makes the planned changes, unless the copy changed after it was read. Expected errors become the result.
 *
 * @param clearance `null` for a dry run.
 * @param forecast receives the space that a dry run finds necessary.
 */
export function settleAsPlanned(
  disk: Disk,
  clearance: Clearance | null,
  copy: CopyToSettle,
  pending: PendingSettle,
  options: ChangeOptions,
  forecast?: SpaceNeed[],
): CopyResult {
  try {
    if (clearance === null) {
      forecast?.push(...spaceToSettle(disk, copy, pending, options));
      return resultOf(copy, pending, null);
    }

    const quarantineEntry = prepareAndChangeCopy(disk, clearance, copy, pending, options);
    return resultOf(copy, pending, quarantineEntry);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

/** @returns the quarantine entry; `null` if nothing was backed up. */
function prepareAndChangeCopy(
  disk: Disk,
  { volume, permit }: Clearance,
  copy: CopyToSettle,
  pending: PendingSettle,
  options: ChangeOptions,
): string | null {
  const { presentFiles, changes, rewrite, hasIntentMarker } = pending;

  // A run that was killed after its last change leaves only its intent marker, which `changeCopy` removes.
  if (changes.length === 0 && !hasIntentMarker) return null;

  let change: CopyChange = {
    ...copy,
    operation: 'settle',
    node: copy.replica,
    presentFiles,
    changes,
  };
  try {
    // A file cannot be truncated inside a batch, so a prepared file replaces it. Preparing that file is
    // already a write, and needs the same checks.
    if (rewrite) {
      requireUntouched(disk, volume, change);
      requireSpace(disk, spaceToSettle(disk, copy, pending, options));
      const replacement = prepareRewrite(disk, copy.directory, rewrite);
      const withReplacement = changes.map((one) => (one.name === rewrite.name ? replacement : one));
      change = { ...change, changes: withReplacement };
    }

    // The backup of an interrupted settle is reused, because it has the bytes that are already gone.
    const interrupted = hasIntentMarker ? checkInterruptedChange(disk, change) : null;
    const resumedEntry = interrupted?.action === 'resume' ? interrupted.entry : null;

    return changeCopy(disk, volume, { ...change, permit, resumedEntry }, options);
  } catch (error) {
    if (rewrite && isExpected(error)) bestEffort(() => removeTemporaryFiles(disk, copy.directory));
    throw error;
  }
}

function spaceToSettle(
  disk: Disk,
  { directory }: CopyToSettle,
  { presentFiles, changes, rewrite, hasIntentMarker }: PendingSettle,
  options: ChangeOptions,
): SpaceNeed[] {
  const writes = changes.map((change) => {
    if (change.name !== rewrite?.name) return writeOf(change);

    const newBytes = rewrite.keepBytes + rewrite.lastBatch.length;
    return { name: change.name, leftBytes: 0, newBytes, scratchBytes: 0 };
  });

  // An interrupted change already has its backup.
  const quarantine = hasIntentMarker ? null : options.quarantine;
  return spaceForChange(disk, { directory, presentFiles }, writes, { ...options, quarantine });
}
