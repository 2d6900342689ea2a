import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { attempt } from '../../disk/durable.js';
import { MalachiError } from '../../errors.js';
import { applyChanges, removeTemporaries } from '../changes/apply-changes.js';
import type { ChangeOptions, CopyWork, KeptEntry } from '../changes/change-copy.js';
import { changeCopy } from '../changes/change-copy.js';
import type { CopyToSeal, LookedAt } from './look-at-copy.js';
import { lookSteps } from './look-at-copy.js';
import { entryCovers } from '../quarantine/quarantine-cover.js';
import type { EndangeredCopy } from '../quarantine/quarantine-entry.js';
import { quarantineCopy } from '../quarantine/quarantine-entry.js';
import { prepareRewrite } from './rewrite.js';
import type { SealResult } from './seal-result.js';
import { failedResult, resultOf } from './seal-result.js';
import { writeSettlingNote } from '../changes/work-notes.js';

export interface SealOptions extends ChangeOptions {
  /** Change the copy; else only tell what would be done. */
  readonly apply: boolean;
  /** The quarantine's directory, as `resolveQuarantine` gives it; `null` to keep nothing. */
  readonly quarantine: string | null;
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
  let looked: LookedAt;
  try {
    looked = yield* lookSteps(disk, copy, options.dropRot);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
  return sealLookedAt(disk, copy, looked, options);
}

/** The same for a copy that has been read: changes it, unless it is only to be told, or has changed since. */
export function sealLookedAt(
  disk: Disk,
  copy: CopyToSeal,
  looked: LookedAt,
  options: SealOptions,
): SealResult {
  try {
    const quarantine = options.apply ? apply(disk, copy, looked, options) : null;
    return resultOf(copy, looked, quarantine);
  } catch (error) {
    if (!(error instanceof MalachiError)) throw error;
    return failedResult(disk, copy, error);
  }
}

function apply(
  disk: Disk,
  copy: CopyToSeal,
  { present, changes: planned, rewrite, unfinished, noted }: LookedAt,
  options: SealOptions,
): string | null {
  const { directory, seal } = copy;
  let changes = planned;
  if (changes.length === 0 && !noted) return null;
  const judged = { ...copy, present };
  const endangered = { ...judged, operation: 'settle', node: copy.replica };
  const work: CopyWork = {
    keep: () => {
      const ready = rewrite && prepareRewrite(disk, directory, rewrite);
      changes = planned.map((change) => (change.name === ready?.name ? ready : change));
      return keep(
        disk,
        { ...endangered, changes },
        unfinished?.quarantine ?? null,
        options.quarantine,
      );
    },
    note: (quarantine) => {
      if (changes.length > 0) writeSettlingNote(disk, directory, { ...seal, quarantine });
    },
    change: () => applyChanges(disk, directory, changes),
  };
  try {
    return changeCopy(disk, judged, work, options);
  } catch (error) {
    if (rewrite && error instanceof MalachiError) attempt(() => removeTemporaries(disk, directory));
    throw error;
  }
}

function keep(
  disk: Disk,
  copy: EndangeredCopy,
  earlierEntry: string | null,
  quarantine: string | null,
): KeptEntry | null {
  if (earlierEntry !== null && entryCovers(disk, earlierEntry, copy)) {
    return { entry: earlierEntry, isNew: false };
  }
  if (quarantine === null || copy.changes.length === 0) return null;
  return { entry: quarantineCopy(disk, quarantine, copy, new Date()), isNew: true };
}
