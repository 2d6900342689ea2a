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
import type { CopyToSeal, PendingSeal } from './plan-copy.js';
import { prepareRewrite } from './rewrite.js';
import { failedResult, resultOf, type SealResult } from './seal-result.js';

/**
 * Applies an existing plan, unless the copy changed after it was read.
 *
 * @param clearance `null` for a dry run.
 * @param forecast receives the space that a dry run finds necessary.
 */
export function sealAsPlanned(
  disk: Disk,
  clearance: Clearance | null,
  copy: CopyToSeal,
  pending: PendingSeal,
  options: ChangeOptions,
  forecast?: SpaceNeed[],
): SealResult {
  try {
    if (!clearance) forecast?.push(...spaceToSeal(disk, copy, pending, options));
    return resultOf(copy, pending, clearance && apply(disk, clearance, copy, pending, options));
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

function spaceToSeal(
  disk: Disk,
  { directory }: CopyToSeal,
  { presentFiles, changes, rewrite, noted }: PendingSeal,
  options: ChangeOptions,
): SpaceNeed[] {
  const writes = changes.map((change) => {
    if (change.name !== rewrite?.name) return writeOf(change);
    const newBytes = rewrite.keepBytes + rewrite.lastBatch.length;
    return { name: change.name, leftBytes: 0, newBytes, scratchBytes: 0 };
  });
  // An interrupted change already has its backup.
  const quarantine = noted ? null : options.quarantine;
  return spaceForChange(disk, { directory, presentFiles }, writes, { ...options, quarantine });
}

function apply(
  disk: Disk,
  { volume, permit }: Clearance,
  copy: CopyToSeal,
  pending: PendingSeal,
  options: ChangeOptions,
): string | null {
  const { presentFiles, changes, rewrite, noted } = pending;
  if (changes.length === 0 && !noted) return null;
  let change: CopyChange = {
    ...copy,
    operation: 'settle',
    node: copy.replica,
    presentFiles,
    changes,
  };
  try {
    if (rewrite) {
      requireUntouched(disk, volume, change);
      requireSpace(disk, spaceToSeal(disk, copy, pending, options));
      const replacement = prepareRewrite(disk, copy.directory, rewrite);
      change = {
        ...change,
        changes: changes.map((one) => (one.name === rewrite.name ? replacement : one)),
      };
    }
    const interrupted = noted ? checkInterruptedChange(disk, change) : null;
    return changeCopy(disk, volume, { ...change, permit, begun: interrupted }, options);
  } catch (error) {
    if (rewrite && isExpected(error)) bestEffort(() => removeTemporaryFiles(disk, copy.directory));
    throw error;
  }
}
