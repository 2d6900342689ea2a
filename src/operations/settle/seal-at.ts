import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { attempt } from '../../disk/durable.js';
import { MalachiError, isExpected } from '../../errors.js';
import { lookAtBegunChange } from '../../engine/commit/begun-work.js';
import {
  changeCopy,
  requireUntouched,
  type ChangeOptions,
  type CopyChange,
  type WriteOptions,
} from '../../engine/commit/change-copy.js';
import { removeLeftOvers } from '../../engine/commit/take-steps.js';
import { lookSteps, type CopyToSeal, type SealPlan } from './look-at-copy.js';
import { prepareRewrite } from './rewrite.js';
import { failedResult, resultOf, type SealResult } from './seal-result.js';

export interface SealOptions extends ChangeOptions, WriteOptions {
  /** Also give up rot behind the recorded end. */
  readonly dropRot: boolean;
}

/**
 * Brings one copy down to its recorded end and fences it there (`seal_at`), or tells why not. Reads in steps,
 * which can be ended at any of them; then changes the copy in one go. If that is cut short, the next call
 * finishes it. Never throws an expected error: it is the result's.
 */
export function* sealAtSteps(
  disk: Disk,
  copy: CopyToSeal,
  options: SealOptions,
): Steps<SealResult> {
  try {
    return sealAsPlanned(disk, copy, yield* lookSteps(disk, copy, options.dropRot), options);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

/** The same for a copy that has been read: changes it, unless it is only to be told, or has changed since. */
export function sealAsPlanned(
  disk: Disk,
  copy: CopyToSeal,
  plan: SealPlan,
  options: SealOptions,
): SealResult {
  try {
    const quarantine = options.apply ? apply(disk, copy, plan, options) : null;
    return resultOf(copy, plan, quarantine);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

function apply(
  disk: Disk,
  copy: CopyToSeal,
  { presentFiles, changes, rewrite, noted }: SealPlan,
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
    const begunWork = noted ? lookAtBegunChange(disk, change) : null;
    return changeCopy(disk, { ...change, begun: begunWork }, options);
  } catch (error) {
    if (rewrite && isExpected(error)) attempt(() => removeLeftOvers(disk, copy.directory));
    throw error;
  }
}
