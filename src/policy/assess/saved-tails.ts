/*
 * Decides whether a saved copy is needed because of its corrupt tail, which a repair may reconstruct.
 * Example: offsets 8 and 9 of the only copy were corrupt. The operator saved it as s0.bak, and truncated s0 after offset 7.
 */
import { larger } from '../../basics/bigints.js';
import { sumOf } from '../../basics/lists.js';
import { isMajority } from '../../basics/majority.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { subtractRanges } from '../common/offset-ranges.js';
import type { SegmentTarget } from '../model/assessment-request.js';
import { coversTail, intactEndOf, type CopyHolding } from '../model/copy-holding.js';
import type { LogTail, TailFrames } from '../model/evidence.js';
import { offsetsIn, type SavedCopy } from './stray-files.js';
import { hasRecordsFrom, mayBeExpiredTail } from './uncovered-tails.js';

/**
 * Whether a corrupt tail that begins at `offset` may be more than one record. A live copy that ends exactly before
 * a single record may be the result of a repair, in which that loss was accepted.
 */
export function mayHaveSeveralRecords(offset: bigint, frames: TailFrames | undefined): boolean {
  if (!frames) return false;
  return Number(frames.end - offset) + Math.floor(frames.unidentifiedBytes / MIN_FRAME_BYTES) > 1;
}

/** The corrupt tail of a saved copy, if the live copy beside it lacks records. A torn write was never acknowledged. */
export function removedTailOf({ tail, differsFromLive, extendsLive }: SavedCopy): LogTail | null {
  const isCorrupt = tail && tail.damagedBytes > 0 && (tail.sealed || !tail.unfinished);
  return isCorrupt && (differsFromLive ?? extendsLive) ? tail : null;
}

/**
 * Whether the corrupt tail of a saved copy may have records that the replicas lack.
 *
 * @param unknownEnds the number of replicas that are missing or corrupt, or that have such a saved tail.
 */
export function tailMayAddRecords(
  saved: SavedCopy,
  replicas: ReadonlyMap<string, CopyHolding>,
  target: Pick<SegmentTarget, 'seal' | 'primary' | 'replicas' | 'earlier'>,
  unknownEnds: number,
  isPrimaryServing = false,
): boolean {
  const { node, holding, differsFromLive } = saved;
  const [tail, first] = [removedTailOf(saved), intactEndOf(holding)];
  if (!tail || first === null) return false;
  const { damagedBytes, declaredEnd = first } = tail;
  const frames = tail.frames ?? {
    end: declaredEnd,
    position: sumOf(holding.files.slice(-1), ({ valid }) => valid),
    // In an older inventory, the bytes may be the declared batches, or a torn write after earlier corruption.
    unidentifiedBytes: declaredEnd > first || holding.behindDamage ? 0 : damagedBytes,
  };
  // After earlier corruption, only the frames show that the tail is a torn write.
  if (!tail.sealed && frames.end === first && frames.unidentifiedBytes === 0) return false;
  const stored = offsetsIn(replicas);
  // A follower that was set aside because of garbage must be able to start, and to fetch its copy again.
  const countsAnyBytes = target.seal !== null || (node === target.primary && differsFromLive);
  const ends = { count: unknownEnds, replicas: target.replicas ?? replicas.size };
  if (!countsAnyBytes && mayBeExpiredTail(first !== holding.firstOffset, target.earlier, ends))
    return false;
  // The follower may rejoin, as it could under the segment's name. Its refilled copy will end exactly before that record.
  const mayRejoin =
    isPrimaryServing &&
    !countsAnyBytes &&
    node !== target.primary &&
    !isMajority(ends.count, ends.replicas);
  if (mayRejoin && !mayHaveSeveralRecords(first, frames)) return false;
  const last = countsAnyBytes ? larger(first, frames.end - 1n) : frames.end - 1n;
  if (last >= first && subtractRanges([{ first, last }], stored).length > 0) return true;
  const isAccountedFor = () =>
    [...replicas.values()].some((one) => !one.behindDamage && coversTail(one, holding, frames));
  return !target.seal && hasRecordsFrom(frames.end, frames, ends, isAccountedFor);
}
