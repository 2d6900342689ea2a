import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { MalachiError, isExpected } from '../../errors.js';
import { checkInterruptedChange } from '../../engine/commit/interrupted-change.js';
import {
  changeCopy,
  requireUntouched,
  type ChangeOptions,
  type Clearance,
  type CopyChange,
} from '../../engine/commit/change-copy.js';
import { removeLeftovers } from '../../engine/commit/apply-file-changes.js';
import type { CopyToSeal, PendingSeal } from './plan-copy.js';
import { prepareRewrite } from './rewrite.js';
import { failedResult, resultOf, type SealResult } from './seal-result.js';

/**
 * Applies an existing plan, unless the copy changed after it was read.
 *
 * @param clearance `null` for a dry run.
 */
export function sealAsPlanned(
  disk: Disk,
  clearance: Clearance | null,
  copy: CopyToSeal,
  pending: PendingSeal,
  options: ChangeOptions,
): SealResult {
  try {
    return resultOf(copy, pending, clearance && apply(disk, clearance, copy, pending, options));
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

function apply(
  disk: Disk,
  { volume, permit }: Clearance,
  copy: CopyToSeal,
  { presentFiles, changes, rewrite, noted }: PendingSeal,
  options: ChangeOptions,
): string | null {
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
      const replacement = prepareRewrite(disk, copy.directory, rewrite);
      change = {
        ...change,
        changes: changes.map((one) => (one.name === rewrite.name ? replacement : one)),
      };
    }
    const interrupted = noted ? checkInterruptedChange(disk, change) : null;
    return changeCopy(disk, volume, { ...change, permit, begun: interrupted }, options);
  } catch (error) {
    if (rewrite && isExpected(error)) bestEffort(() => removeLeftovers(disk, copy.directory));
    throw error;
  }
}
