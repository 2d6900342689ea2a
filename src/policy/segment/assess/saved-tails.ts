/*
 * Decides whether a saved copy is needed because of its corrupt tail, which a repair may reconstruct.
 * Example: offsets 8 and 9 of the only copy were corrupt. The operator saved it as s0.bak, and truncated s0 after offset 7.
 * uncovered-tails.ts has the overview.
 */
import { larger } from '../../../basics/bigints.js';
import { isMajority } from '../../../basics/majority.js';
import { MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import { subtractRanges } from '../../../basics/offset-ranges.js';
import type { SegmentTarget } from '../model/assessment-request.js';
import { coversTail, intactEndOf, type CopyHolding } from '../model/copy-holding.js';
import type { LogTail, TailFrames } from '../model/evidence.js';
import { offsetsIn, type SavedCopy } from './stray-files.js';
import { hasRecordsFrom, mayBeExpiredTail } from './uncovered-tails.js';

/** The segment that a saved copy belongs to. */
export interface LiveSegment {
  /** The live copies, by node. */
  readonly replicas: ReadonlyMap<string, CopyHolding>;
  readonly target: Pick<SegmentTarget, 'seal' | 'primary' | 'replicas' | 'earlier'>;
  /** The number of replicas that are missing or corrupt, or whose corrupt tail is now only in a saved copy. */
  readonly unknownEndCount: number;
  readonly isPrimaryServing: boolean;
}

/** Whether the corrupt tail of a saved copy may have records that the replicas lack. */
export function tailMayAddRecords(saved: SavedCopy, segment: LiveSegment): boolean {
  const { replicas, target } = segment;
  const tail = measureRemovedTail(saved);
  if (!tail) return false;
  const { tailOffset, frames } = tail;

  const stored = offsetsIn(replicas);
  const replicasLackOffsetBefore = (endOffset: bigint): boolean =>
    endOffset > tailOffset &&
    subtractRanges([{ first: tailOffset, last: endOffset - 1n }], stored).length > 0;
  // The end of the tail, if even garbage counts as one record.
  const presumedEndOffset = larger(frames.end, tailOffset + 1n);

  // The seal proves that the record after the intact ones existed. If the replicas lack it, even garbage may be that record.
  if (target.seal) return replicasLackOffsetBefore(presumedEndOffset);

  const unknownEnds = {
    count: segment.unknownEndCount,
    replicas: target.replicas ?? replicas.size,
  };
  // Asks only about the unidentified bytes, which follow the recognized frames.
  const mayHaveDestroyedRecords = (): boolean =>
    hasRecordsFrom(frames.end, frames, unknownEnds, () => isAccountedFor(frames, saved, replicas));

  // The primary's copy was renamed or replaced. The primary would reuse the offsets of the tail, so even garbage counts.
  // On a follower, that rule would forbid every start, and the follower could never fetch its copy again.
  const isOnPrimary = saved.node === target.primary;
  if (isOnPrimary && saved.differsFromLive)
    return replicasLackOffsetBefore(presumedEndOffset) || mayHaveDestroyedRecords();

  const hasIntactRecord = tailOffset !== saved.holding.firstOffset;
  if (mayBeExpiredTail(hasIntactRecord, target.earlier, unknownEnds)) return false;

  // A follower may rejoin a serving primary despite one corrupt record, as it could under the segment's own name.
  const mayRejoin =
    segment.isPrimaryServing &&
    !isOnPrimary &&
    !isMajority(unknownEnds.count, unknownEnds.replicas);
  if (mayRejoin && !mayHaveSeveralRecords(tailOffset, frames)) return false;

  return replicasLackOffsetBefore(frames.end) || mayHaveDestroyedRecords();
}

/**
 * The corrupt tail of a saved copy, if the live copy beside it is missing, or lacks some of its records.
 * Returns `null` if the live copy was truncated exactly before a single last record that cannot be reconstructed.
 */
export function removedTailOf({ tail, differsFromLive, extendsLive }: SavedCopy): LogTail | null {
  if (!differsFromLive && !extendsLive) return null;
  if (!tail || tail.damagedBytes === 0) return null;

  // A torn write was never acknowledged. A file is sealed after its last write, so a sealed file has none.
  const isTornWrite = tail.unfinished && !tail.sealed;
  return isTornWrite ? null : tail;
}

interface MeasuredTail {
  /** The offset after the last intact record of the saved copy. */
  readonly tailOffset: bigint;
  readonly frames: TailFrames;
}

function measureRemovedTail(saved: SavedCopy): MeasuredTail | null {
  const { holding } = saved;
  const tail = removedTailOf(saved);
  const tailOffset = intactEndOf(holding);
  if (!tail || tailOffset === null) return null;
  const frames = tail.frames ?? estimateFrames(tail, tailOffset, holding);

  // `unfinished` describes the first corruption of a file. If that is an earlier one, only the absence of frames and
  // of unidentified bytes shows that the tail is a torn write.
  const hasNoRecord = frames.end === tailOffset && frames.unidentifiedBytes === 0;
  return hasNoRecord && !tail.sealed ? null : { tailOffset, frames };
}

/** An inventory without `tail.frames` has only the size of a tail, and the end offset that its batches declare. */
function estimateFrames(tail: LogTail, tailOffset: bigint, holding: CopyHolding): TailFrames {
  const { damagedBytes, declaredEnd: endOffset = tailOffset } = tail;
  const lastFile = holding.files.at(-1);
  const position = lastFile ? lastFile.valid : 0;

  // The bytes may be just the declared batches, or a torn write after earlier corruption.
  const mayBeExplained = endOffset > tailOffset || holding.behindDamage !== undefined;
  return { end: endOffset, position, unidentifiedBytes: mayBeExplained ? 0 : damagedBytes };
}

/** Whether one replica's records are large enough to have filled the unidentified bytes. */
function isAccountedFor(
  frames: TailFrames,
  saved: SavedCopy,
  replicas: LiveSegment['replicas'],
): boolean {
  // For a replica with records after corruption, only the size of the files is known, which includes blank space.
  const measurable = [...replicas.values()].filter(({ behindDamage }) => !behindDamage);
  return measurable.some((replica) => coversTail(replica, saved.holding, frames));
}

/**
 * Whether a corrupt tail that begins at `offset` may be more than one record. A live copy that ends exactly before
 * a single destroyed record may be the result of a repair, in which that loss was accepted.
 *
 * @param frames absent if nothing was written after the intact records.
 */
export function mayHaveSeveralRecords(offset: bigint, frames: TailFrames | undefined): boolean {
  if (!frames) return false;
  const recognized = Number(frames.end - offset);
  const mostUnidentified = Math.floor(frames.unidentifiedBytes / MIN_FRAME_BYTES);
  return recognized + mostUnidentified > 1;
}
