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
import { isFullNodeName } from '../../engine/cluster/volumes.js';
import { WriteSession, type LockedVolume } from '../../engine/commit/write-session.js';

export interface SealOptions extends ChangeOptions, WriteOptions {
  /** Also discard corrupt data (rot) after the sealed end. */
  readonly dropRot: boolean;
  /** Proceed even if `malachi.format` is not recognized. */
  readonly ignoreFormat?: boolean;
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
  const session = new WriteSession(disk, options);
  try {
    const pending = yield* planSealSteps(disk, copy, options.dropRot);
    // A cancelled generator does not reach `finally`, so the lock is taken after the last yield.
    const node = isFullNodeName(copy.replica) ? copy.replica : null;
    const volume = options.apply ? session.open({ node, root: copy.logRoot }) : null;
    return sealAsPlanned(disk, volume, copy, pending, options);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  } finally {
    session.close();
  }
}

/**
 * Applies an existing plan, unless the copy changed after it was read.
 *
 * @param volume `null` for a dry run.
 */
export function sealAsPlanned(
  disk: Disk,
  volume: LockedVolume | null,
  copy: CopyToSeal,
  pending: PendingSeal,
  options: ChangeOptions,
): SealResult {
  try {
    return resultOf(copy, pending, volume && apply(disk, volume, copy, pending, options));
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

function apply(
  disk: Disk,
  volume: LockedVolume,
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
    return changeCopy(disk, volume, { ...change, begun: interrupted }, options);
  } catch (error) {
    if (rewrite && isExpected(error)) bestEffort(() => removeLeftovers(disk, copy.directory));
    throw error;
  }
}
