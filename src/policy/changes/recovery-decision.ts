import { DATA_LOSS } from '../../basics/next-command.js';
import type { Beyond } from '../../format/scan/find-frames.js';
import type { TailAction } from '../../format/scan/tail.js';

/** The scan result for a log's last file. Sizes are in bytes. */
export interface RecoverableFile {
  readonly sealed: boolean;
  readonly fileBytes: number;
  readonly validBytes: number;
  readonly action: TailAction;
  /** Intact frames after the first corrupt byte; `null` if there is no corruption. */
  readonly beyond: Pick<Beyond, 'newFrames'> | null;
}

export interface RecoveryOptions {
  /** Preallocation size that the node runs with, in bytes; 0 for none. */
  readonly preallocBytes: number;
  /** Discard the tail even if it contains intact records. */
  readonly discardRecoverable: boolean;
}

/**
 * The result of recovering a file:
 *
 * - `none`: no change is needed
 * - `discarded`: the torn tail is removed
 * - `extended`: the file is padded with zeros to the preallocation size
 * - `preserved`: the corruption is left in place and appends are refused
 * - `refused`: a node would discard the tail, but it contains intact records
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
const WAYS_OUT =
  'Run "malachi diagnose" on all volumes with --plan-out plan.json: a plan keeps the intact records. ' +
  `${DATA_LOSS}to discard them instead, salvage them first and add --discard-recoverable`;

/**
 * Decides how to recover a log's last file. Mirrors a node restart (`action_for/2`, then extension
 * to the preallocation size), with two differences:
 *
 * - Intact records are only discarded on request.
 * - The entire torn tail is removed. A preallocating node zeroes only the first 64 KiB and reports
 *   rot on its next start.
 */
export function decideRecovery(file: RecoverableFile, options: RecoveryOptions): RecoveryDecision {
  const { fileBytes, validBytes, action, beyond } = file;
  const { preallocBytes, discardRecoverable } = options;
  if (action === 'preserve') return unchanged('preserved', fileBytes);
  const discards = action === 'discard_tail';
  // A flipped bit in the length of offset 5 can make that frame pass the end of the file, like a torn
  // write. A node would then drop the acknowledged offsets 6 to 99 with it.
  if (discards && beyond && beyond.newFrames > 0 && !discardRecoverable) {
    const records =
      beyond.newFrames === 1
        ? '1 intact record follows'
        : `${beyond.newFrames} intact records follow`;
    const reason = `${records} the corruption. ${WAYS_OUT}`;
    return { ...unchanged('refused', fileBytes), reason };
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
