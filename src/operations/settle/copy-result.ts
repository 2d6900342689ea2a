import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { isExpected, orNull } from '../../errors.js';
import { FENCE_MARKER } from '../../format/layout/names.js';
import type { SealOutcome } from '../../policy/overruns/seal-decision.js';
import { failureOf } from '../../engine/commit/change-copy.js';
import type { CopyToSettle, PendingSettle } from './plan-copy.js';
import { readSettlingMarker } from '../../engine/commit/intent-markers.js';
import type { Problem } from '../../engine/runtime/problem.js';

/** The removed bytes: from `position` in `firstFile` to the end of `lastFile`. */
interface TruncatedRange {
  readonly firstFile: string;
  readonly position: number;
  readonly lastFile: string;
}

/** The result of settling one copy. Sizes are in bytes; `null` means not measured. */
export interface CopyResult {
  readonly replica: string;
  readonly segment: string;
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** The offsets that the seal declares lost. Absent for an ordinary seal. */
  readonly lost?: readonly LostStretch[];
  readonly outcome: SealOutcome;
  /** Set with `failed` if the host did not report its changes, so the copy may be settled. */
  readonly outcomeUnknown?: true;
  /** Set with `damaged` if the records may be intact, and the sealed length or size wrong. */
  readonly sizeMismatch?: true;
  readonly heldRecords: number | null;
  readonly droppedRecords: number | null;
  readonly droppedBytes: number | null;
  /** Size of the remaining records, up to the sealed end. */
  readonly byteSize: number | null;
  /** Number of files changed (in a dry run, planned); 0 if the copy needs no change. */
  readonly changedFiles: number;
  /** Whether the copy is fenced; in a dry run, whether it would be. */
  readonly fenced: boolean | null;
  /** The quarantine entry; `null` if nothing was backed up. */
  readonly quarantine: string | null;
  readonly cut: TruncatedRange | null;
  /** Why the copy is not settled. */
  readonly reason: string | null;
  readonly error: Pick<Problem, 'code' | 'message' | 'advice'> | null;
}

export function resultOf(
  copy: CopyToSettle,
  pending: PendingSettle,
  quarantine: string | null,
): CopyResult {
  const { decision, presentFiles, unreachableRecords, changes, hasIntentMarker } = pending;
  const keptBytes = sumOf(decision.keep, ({ sizeBytes }) => sizeBytes);
  return {
    ...headOf(copy),
    outcome: decision.outcome,
    ...(decision.sizeMismatch && { sizeMismatch: true }),
    heldRecords: decision.heldRecords,
    droppedRecords: decision.droppedRecords + unreachableRecords,
    droppedBytes: Math.max(0, pending.storedBytes - keptBytes),
    byteSize: decision.keptBytes,
    // A run that was killed after its last change has left only its intent marker to remove.
    changedFiles: changes.length === 0 && hasIntentMarker ? 1 : changes.length,
    fenced: decision.fence || presentFiles.some(({ kind }) => kind === 'fence'),
    quarantine,
    cut: truncatedRange(pending),
    reason: decision.reason,
    error: null,
  };
}

/** Builds the result for a copy that could not be read or settled. */
export function failedResult(
  disk: Disk,
  copy: CopyToSettle,
  problem: Omit<Problem, 'path'>,
): CopyResult {
  const { directory } = copy;
  return {
    ...unknownResult(copy, problem),
    // Ignore secondary errors, which would hide the original error.
    fenced: orNull(() => pathExists(disk, join(directory, FENCE_MARKER)), isExpected),
    quarantine: orNull(() => readSettlingMarker(disk, directory), isExpected)?.quarantine ?? null,
  };
}

/** The result for a copy about which only the error is known, as when its host fails. */
export function unknownResult(
  copy: Pick<CopyToSettle, 'replica' | 'segment' | 'seal'>,
  { code, message, exitCode, advice }: Omit<Problem, 'path'>,
): CopyResult {
  return {
    ...headOf(copy),
    outcome: failureOf({ code, exitCode }),
    heldRecords: null,
    droppedRecords: null,
    droppedBytes: null,
    byteSize: null,
    changedFiles: 0,
    fenced: null,
    quarantine: null,
    cut: null,
    reason: null,
    error: { code, message, ...(advice && { advice }) },
  };
}

function headOf(
  copy: Pick<CopyToSettle, 'replica' | 'segment' | 'seal'>,
): Pick<CopyResult, 'replica' | 'segment' | 'startOffset' | 'endOffset' | 'lost'> {
  const { replica, segment, seal } = copy;
  const { startOffset, endOffset, lost } = seal;
  return { replica, segment, startOffset, endOffset, ...(lost.length > 0 && { lost }) };
}

function truncatedRange({ decision, rewrite }: PendingSettle): TruncatedRange | null {
  if (rewrite)
    return {
      firstFile: rewrite.name,
      position: rewrite.keepBytes,
      lastFile: (decision.remove.at(-1) ?? rewrite).name,
    };
  const cuts = [
    ...decision.keep.filter(({ file, sizeBytes }) => sizeBytes < file.sizeBytes),
    ...decision.remove.map((file) => ({ file, sizeBytes: 0 })),
  ];
  const [first, last] = [cuts[0], cuts.at(-1)];
  if (!first || !last) return null;
  return { firstFile: first.file.name, position: first.sizeBytes, lastFile: last.file.name };
}
