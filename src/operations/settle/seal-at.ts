import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort } from '../../disk/durable.js';
import { MalachiError, isExpected } from '../../errors.js';
import { checkInterruptedChange } from '../../engine/commit/interrupted-change.js';
import {
  changeCopy,
  requireUntouched,
  type ChangeOptions,
  type CopyChange,
  type WriteOptions,
} from '../../engine/commit/change-copy.js';
import { removeLeftovers } from '../../engine/commit/apply-file-changes.js';
import { planSealSteps, type CopyToSeal, type PendingSeal } from './plan-copy.js';
import { prepareRewrite } from './rewrite.js';
import { failedResult, resultOf, type SealResult } from './seal-result.js';

export interface SealOptions extends ChangeOptions, WriteOptions {
  /** Also discard corrupt data (rot) after the sealed end. */
  readonly dropRot: boolean;
}

/**
 * Truncates one copy to its sealed length and fences it (the server's `seal_at`). The read phase
 * can be cancelled at any yield; the write phase is synchronous. The next call completes an
 * interrupted write. Expected errors are returned in the result, never thrown.
 */
export function* sealAtSteps(
  disk: Disk,
  copy: CopyToSeal,
  options: SealOptions,
): Interruptible<SealResult> {
  try {
    return sealAsPlanned(disk, copy, yield* planSealSteps(disk, copy, options.dropRot), options);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

/** Applies an existing plan, unless this is a dry run or the copy changed after it was read. */
export function sealAsPlanned(
  disk: Disk,
  copy: CopyToSeal,
  pending: PendingSeal,
  options: SealOptions,
): SealResult {
  try {
    const quarantine = options.apply ? apply(disk, copy, pending, options) : null;
    return resultOf(copy, pending, quarantine);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

function apply(
  disk: Disk,
  copy: CopyToSeal,
  { presentFiles, changes, rewrite, noted }: PendingSeal,
  options: SealOptions,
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
      requireUntouched(disk, change, options);
      const replacement = prepareRewrite(disk, copy.directory, rewrite);
      change = {
        ...change,
        changes: changes.map((one) => (one.name === rewrite.name ? replacement : one)),
      };
    }
    const interrupted = noted ? checkInterruptedChange(disk, change) : null;
    return changeCopy(disk, { ...change, begun: interrupted }, options);
  } catch (error) {
    if (rewrite && isExpected(error)) bestEffort(() => removeLeftovers(disk, copy.directory));
    throw error;
  }
}
