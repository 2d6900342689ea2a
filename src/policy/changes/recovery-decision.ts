import { DATA_LOSS } from '../../basics/next-command.js';
import type { Beyond } from '../../format/scan/find-frames.js';
import type { TailAction } from '../../format/scan/tail.js';
import type { ServerRules } from '../../format/server-rules.js';

/** The scan result for a log's last file. Sizes are in bytes. */
export interface RecoverableFile {
  readonly sealed: boolean;
  readonly fileBytes: number;
  readonly validBytes: number;
  readonly action: TailAction;
  /** Intact frames after the first corrupt byte; `null` if there is no corruption. */
  readonly beyond: Pick<Beyond, 'newFrames'> | null;
  /** The tail is a full-length frame, so its write may have finished. */
  readonly mayBeRecord: boolean;
  /** Set if the seal declares holes in the file. */
  readonly holes?: readonly unknown[];
}

export interface RecoveryOptions {
  /** Preallocation size that the node runs with, in bytes; 0 for none. */
  readonly preallocBytes: number;
  /** Discard the tail even if it contains intact records or a full-length frame. */
  readonly discardRecoverable: boolean;
}

/**
 * The result of recovering a file:
 *
 * - `none`: no change is needed
 * - `discarded`: the torn tail is removed
 * - `extended`: the file is padded with zeros to the preallocation size, as before Malachi 0.28.3
 * - `preserved`: the corruption is left in place and appends are refused
 * - `refused`: a node would discard the tail, but it contains intact records or a full-length frame
 */
export type RecoveryOutcome = 'none' | 'discarded' | 'extended' | 'preserved' | 'refused';

/** Truncate the file to `keepBytes`, then pad it with zeros to `sizeBytes`. */
export interface TailChange {
  readonly kind: 'cut';
  readonly keepBytes: number;
  readonly sizeBytes: number;
}

export interface RecoveryDecision {
  readonly outcome: RecoveryOutcome;
  readonly cut: TailChange | null;
  readonly afterBytes: number;
  /** Set if the outcome is `refused`. */
  readonly reason: string | null;
}

/** A plan can correct a flipped bit without another replica, so it is offered first even on a single node. */
const MAKE_A_PLAN = 'Run "malachi diagnose" on all volumes with --plan-out plan.json';

/**
 * Decides how to recover a log's last file. Mirrors a node restart (`action_for/2`, then any extension
 * to the preallocation size), with two differences:
 *
 * - Intact records and full-length frames are only discarded on request.
 * - The entire torn tail is removed. Before 0.30, a preallocating node zeroes only the first 64 KiB
 *   and reports rot on its next start.
 */
export function decideRecovery(
  file: RecoverableFile,
  options: RecoveryOptions,
  { extendsInRecovery }: Pick<ServerRules, 'extendsInRecovery'>,
): RecoveryDecision {
  const { fileBytes, validBytes, action } = file;
  const { preallocBytes, discardRecoverable } = options;
  if (action === 'preserve') return unchanged('preserved', fileBytes);
  // The manifest of a file with holes is valid only for the file's present size.
  if (file.holes) return unchanged(action === 'none' ? 'none' : 'preserved', fileBytes);
  const discards = action === 'discard_tail';
  const reason = discards && !discardRecoverable ? reasonToKeep(file) : null;
  if (reason !== null) return { ...unchanged('refused', fileBytes), reason };
  const truncates = discards && preallocBytes === 0;
  const keptBytes = truncates ? validBytes : fileBytes;
  const sizeBytes =
    extendsInRecovery && !file.sealed ? Math.max(keptBytes, preallocBytes) : keptBytes;
  if (!discards && sizeBytes === fileBytes) return unchanged('none', fileBytes);
  const cut = { kind: 'cut', keepBytes: discards ? validBytes : fileBytes, sizeBytes } as const;
  return { outcome: discards ? 'discarded' : 'extended', cut, afterBytes: sizeBytes, reason: null };
}

/** Explains why a tail that a node would discard may have acknowledged records. Returns `null` for a torn write. */
function reasonToKeep({ beyond, mayBeRecord }: RecoverableFile): string | null {
  // A flipped bit in the length of offset 5 can make that frame pass the end of the file, like a torn
  // write. A node would then drop the acknowledged offsets 6 to 99 with it.
  if (beyond && beyond.newFrames > 0) {
    const records =
      beyond.newFrames === 1
        ? '1 intact record follows'
        : `${beyond.newFrames} intact records follow`;
    return (
      `${records} the corruption. ${MAKE_A_PLAN}: a plan keeps the intact records. ` +
      `${DATA_LOSS}to discard them instead, salvage them first and add --discard-recoverable`
    );
  }

  // A record without headers ends in zeros. If it is the last one, a flipped bit in its value makes it look torn.
  if (mayBeRecord) {
    return (
      `the last frame is full length, so it may be acknowledged data that became corrupt, and not a torn write. ${MAKE_A_PLAN}: ` +
      'a plan restores the frame from another replica, or attempts to reconstruct it. ' +
      `${DATA_LOSS}to discard the frame instead, add --discard-recoverable`
    );
  }
  return null;
}

function unchanged(outcome: RecoveryOutcome, afterBytes: number): RecoveryDecision {
  return { outcome, cut: null, afterBytes, reason: null };
}
