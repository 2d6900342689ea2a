import type { Beyond } from '../../format/scan/resync.js';
import type { TailAction } from '../../format/scan/tail.js';

/** What is known of a log's last file. Sizes in bytes. */
export interface RecoverableFile {
  readonly sealed: boolean;
  readonly fileBytes: number;
  readonly validBytes: number;
  readonly action: TailAction;
  /** What is whole behind the first unreadable byte; `null` without damage. */
  readonly beyond: Pick<Beyond, 'newFrames'> | null;
}

export interface RecoveryOptions {
  /** Preallocation size that the node runs with, in bytes; 0 for none. */
  readonly preallocBytes: number;
  /** Also discard a tail with whole records in it. */
  readonly discardRecoverable: boolean;
}

/**
 * What recovery comes to:
 *
 * - `none`: nothing is to be done
 * - `discarded`: the torn tail goes
 * - `extended`: zeros up to the preallocation size
 * - `preserved`: damage that is kept, and appends are refused
 * - `refused`: a node would discard it, and the toolkit does not
 */
export type RecoveryOutcome = 'none' | 'discarded' | 'extended' | 'preserved' | 'refused';

/** What the tail becomes: the file keeps its first bytes and has zeros from there to its new size. */
export interface TailChange {
  readonly kind: 'cut';
  readonly keepBytes: number;
  readonly sizeBytes: number;
}

export interface RecoveryDecision {
  readonly outcome: RecoveryOutcome;
  readonly cut: TailChange | null;
  readonly afterBytes: number;
  /** Why it is refused. */
  readonly reason: string | null;
}

/**
 * Decides what is to become of a log's last file: what a node's restart does (`action_for/2`, then the
 * extension to the preallocation size), except where that would lose whole records. Where a node that preallocates blanks
 * the first 64 KiB of a torn tail alone, and finds rot when it starts again, all of the tail goes.
 */
export function decideRecovery(file: RecoverableFile, options: RecoveryOptions): RecoveryDecision {
  const { fileBytes, validBytes, action, beyond } = file;
  const { preallocBytes, discardRecoverable } = options;
  if (action === 'preserve') return unchanged('preserved', fileBytes);
  const discards = action === 'discard_tail';
  if (discards && beyond && beyond.newFrames > 0 && !discardRecoverable) {
    const records =
      beyond.newFrames === 1 ? '1 whole record stands' : `${beyond.newFrames} whole records stand`;
    const next = 'salvage them first, or add --discard-recoverable';
    return { ...unchanged('refused', fileBytes), reason: `${records} behind the damage: ${next}` };
  }
  const truncates = discards && preallocBytes === 0;
  const keptBytes = truncates ? validBytes : fileBytes;
  const sizeBytes = file.sealed ? keptBytes : Math.max(keptBytes, preallocBytes);
  if (!discards && sizeBytes === fileBytes) return unchanged('none', fileBytes);
  const cut = { kind: 'cut', keepBytes: discards ? validBytes : fileBytes, sizeBytes } as const;
  return { outcome: discards ? 'discarded' : 'extended', cut, afterBytes: sizeBytes, reason: null };
}

function unchanged(outcome: RecoveryOutcome, afterBytes: number): RecoveryDecision {
  return { outcome, cut: null, afterBytes, reason: null };
}
