/*
 * The rules for corrupt tails. A tail is whatever was written after the last intact record of a source, which is a
 * node's copy or a donor. An active segment has no seal, so only a corrupt tail shows that its last records existed.
 * Example: offsets 7 to 9 are corrupt on n1 and n2, and n3 ends with offset 7. A resync from n3 would drop two
 * acknowledged records. A repair must take them from a longer source, reconstruct them, or report DATA LOSS.
 *
 * `chooseRecords` in assess.ts first chooses the intact records. It then asks these questions, in this order:
 *
 * 1. Which frames does each tail have? `measureTail` (frame-runs/corrupt-regions.ts) counts the frames whose lengths can
 *    be trusted, and a last record that ends exactly where the data does. Any bytes after them are "unidentified":
 *    they may be garbage or destroyed records. A torn write does not count, because it was never acknowledged.
 * 2. Does a longest copy end corrupt? Then `rangeOf` (copy-range.ts) sets `damage` on its range, whatever the tail
 *    contains. It does the same for a shorter copy whose batch headers declare later offsets.
 * 3. Does any other tail have records after the chosen ones? If so, it is "uncovered", and `withUncoveredTails` sets
 *    `damage` too. It relies on two comparisons (repair/compare-tails.ts): `accountsFor` compares the size of the
 *    unidentified bytes with the chosen records. Unless `compareTail` finds the last chosen record in a tail that
 *    should contain it, that tail is marked `mayDiverge`: it is reported, but is no reason to reconstruct.
 *    Unidentified bytes count only if most replicas end corrupt or are lost, or in a donor that is ahead of them all.
 * 4. Which tails may supply those records? `withoutDivergentTails` (divergent-tails.ts) excludes other histories.
 *    The repair then reconstructs as many records as it can, unless the surviving headers of other sources outvote
 *    them (repair/contested-frames.ts).
 * 5. What remains? `withUncoveredTails` is asked again. The plan reports any `damage` that is left as DATA LOSS.
 *    That includes the tails of a majority whose headers contradict the chosen records (`replacedTailsOf`).
 *
 * A saved copy such as s0.bak is no source. `tailMayAddRecords` (saved-tails.ts) decides whether its tail is a reason
 * to make it one.
 */
import { itemAt } from '../../../basics/lists.js';
import { isMajority } from '../../../basics/majority.js';
import { isDamage } from '../../../format/scan/tail.js';
import { reachOf } from '../proof/reach.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import type { ChosenSpan, VersionOutline } from '../model/choice.js';
import {
  remainderOf,
  type CorruptTail,
  type Evidence,
  type TailFrames,
} from '../model/evidence.js';
import { filesOf, type Source } from '../model/outline.js';
import { corruptTailOf, sourcesWithRole, type CopyRange } from './copy-range.js';
import { hasChosenRecordBefore } from './divergent-tails.js';

/** How many replicas could have stored records after the last known one. */
export interface UnknownEnds {
  /** The replicas whose end is corrupt, or whose copy is lost. */
  readonly count: number;
  /** The size of the replica set. */
  readonly replicas: number;
}

/** How one source ends. */
interface SourceEnd {
  readonly role: Source['role'];
  /** The offset at which its tail begins. The source proves that all earlier records existed. */
  readonly tailOffset: bigint;
  /** `null` if the source ends with an intact record or a torn write, or if the operator has rejected its history. */
  readonly tail: CorruptTail | null;
}

/** The chosen records of a segment, and the ends of its sources. */
interface ChosenSegment<V extends VersionOutline> {
  readonly evidence: Evidence<V>;
  readonly spans: readonly ChosenSpan<V>[];
  readonly startOffset: bigint;
  /** The offset after the last chosen record. */
  readonly endOffset: bigint;
  /** Parallel to the outline's sources. */
  readonly sourceEnds: readonly SourceEnd[];
  /** The deleted segments that had this name. */
  readonly earlier: AssessmentRequest['earlier'];
}

/**
 * Sets `damage` on the ranges whose repair would drop records in their own tail, or in a donor's.
 *
 * @param ranges the offsets that each replica should have after the repair.
 */
export function withUncoveredTails<V extends VersionOutline>(
  ranges: readonly (CopyRange | null)[],
  spans: readonly ChosenSpan<V>[],
  evidence: Evidence<V>,
  request: AssessmentRequest,
): readonly (CopyRange | null)[] {
  // A seal gives the end, so a record that no source has is already known to be missing.
  if (request.seal) return ranges;
  if (!evidence.outline.files.some(({ verdict }) => isDamage(verdict))) return ranges;
  const segment = chosenSegmentOf(evidence, spans, request);
  if (!segment) return ranges;

  const unknownEnds = countUnknownEnds(segment, ranges, request);
  const donorTail = firstUncoveredDonorTail(segment, unknownEnds);
  const ownTailOf = ({ source }: CopyRange): CorruptTail | null =>
    source === null ? null : uncoveredPartOf(segment, source, unknownEnds);

  const replacedTails = replacedTailsOf(segment, unknownEnds);

  return ranges.map((range) => {
    if (!range || range.damage) return range;
    if (range.isActive) {
      const isReplaced = range.source !== null && replacedTails.includes(range.source);
      return { ...range, damage: ownTailOf(range) ?? (isReplaced ? REPLACED_TAIL : donorTail) };
    }

    // Without metadata, each copy keeps its own end, and `rangeOf` has already compared its tail with the other
    // sources. Only a copy that has since grown by reconstructed records needs a new answer.
    const hasGrown = endsWithReconstructedRecord(spans) && range.end === segment.endOffset;
    return hasGrown ? { ...range, damage: ownTailOf(range) } : range;
  });
}

/** Returns `null` if neither the metadata nor a chosen record shows where the segment starts. */
function chosenSegmentOf<V extends VersionOutline>(
  evidence: Evidence<V>,
  spans: readonly ChosenSpan<V>[],
  { activeFrom, earlier }: AssessmentRequest,
): ChosenSegment<V> | null {
  const startOffset = activeFrom ?? spans[0]?.first;
  if (startOffset === undefined) return null;
  const endOffset = spans.at(-1)?.end ?? startOffset;

  const { outline } = evidence;
  const sourceEnds = outline.sources.map(({ role, rejectedFrom }, source): SourceEnd => {
    const tailOffset = reachOf(outline, source, startOffset);
    if (rejectedFrom !== undefined) return { role, tailOffset, tail: null };
    const tail = corruptTailOf(evidence, source, tailOffset, { leavesUnfinished: true });
    return { role, tailOffset, tail };
  });
  return { evidence, spans, startOffset, endOffset, sourceEnds, earlier };
}

function endsWithReconstructedRecord(spans: readonly ChosenSpan<VersionOutline>[]): boolean {
  const last = spans.at(-1);
  return last?.kind === 'known' && last.version.holders.length === 0;
}

/** Counts the replicas that are corrupt at their end, have no log file, or are declared lost. One that was not read does not count. */
function countUnknownEnds<V extends VersionOutline>(
  { evidence: { outline }, sourceEnds }: ChosenSegment<V>,
  ranges: readonly (CopyRange | null)[],
  { replicas = ranges.length, lost = [] }: AssessmentRequest,
): UnknownEnds {
  const isEndUnknown = (range: CopyRange | null): boolean => {
    if (!range || range.source === null) return true;
    if (filesOf(outline.files, range.source).length === 0) return true;
    return itemAt(sourceEnds, range.source).tail !== null;
  };
  // The operator also declares a replica lost (`--without`) to supply its copy as a donor. Nothing says which
  // replica a donor is, so any donor is assumed to show the end of every lost replica, even if its own tail is corrupt.
  const hasDonors = sourcesWithRole(outline, 'donor').length > 0;
  const lostReplicas = hasDonors ? 0 : lost.length;
  return { count: ranges.filter(isEndUnknown).length + lostReplicas, replicas };
}

const REPLACED_TAIL: CorruptTail = { bytes: null, mayDiverge: true, isReplaced: true };

/**
 * Returns the replicas whose tails have other records than the chosen ones, if they are a majority.
 * Example: offset 7 is garbled on n1 and n2, and intact on n3, but with another checksum. The copy of n3 covers both
 * tails, yet a majority may have acknowledged the record that it replaces.
 */
function replacedTailsOf<V extends VersionOutline>(
  { evidence, spans, sourceEnds }: ChosenSegment<V>,
  { count, replicas }: UnknownEnds,
): number[] {
  if (!isMajority(count, replicas)) return [];
  const divergent = sourcesWithRole(evidence.outline, 'replica').filter(
    (source) =>
      itemAt(sourceEnds, source).tail !== null &&
      evidence.compareTail?.(source, spans) === 'differs',
  );
  return isMajority(divergent.length, replicas) ? divergent : [];
}

/** Returns the first uncovered tail of a donor. A donor is never changed, so the loss is reported with the replicas. */
function firstUncoveredDonorTail<V extends VersionOutline>(
  segment: ChosenSegment<V>,
  unknownEnds: UnknownEnds,
): CorruptTail | null {
  for (const donor of sourcesWithRole(segment.evidence.outline, 'donor')) {
    if (!isOfChosenHistory(segment, donor)) continue;

    // Replicas that lack even the intact records of the donor show nothing about its end, so all ends count as unknown.
    const count = isAheadOfOtherSources(segment, donor) ? unknownEnds.replicas : unknownEnds.count;
    const tail = uncoveredPartOf(segment, donor, { ...unknownEnds, count });
    if (tail) return { ...tail, isOfDonor: true };
  }
  return null;
}

/** The tail of another history, or of an expired segment, has none of this segment's records. */
function isOfChosenHistory<V extends VersionOutline>(
  segment: ChosenSegment<V>,
  donor: number,
): boolean {
  const { evidence, spans, startOffset, earlier = [] } = segment;
  const { tailOffset } = itemAt(segment.sourceEnds, donor);
  if (tailOffset !== startOffset)
    return hasChosenRecordBefore(tailOffset, donor, evidence.outline, spans);

  // The donor has no intact record to compare. That matters only if an earlier segment had the same name.
  return earlier.length === 0 || tailAgrees(segment, donor);
}

/** Donors with a corrupt tail are not compared. Two backups of one file would otherwise hide each other's tail. */
function isAheadOfOtherSources<V extends VersionOutline>(
  { sourceEnds }: ChosenSegment<V>,
  donor: number,
): boolean {
  const { tailOffset } = itemAt(sourceEnds, donor);
  return sourceEnds
    .filter(({ role, tail }) => role !== 'donor' || tail === null)
    .every((other) => other.tailOffset < tailOffset);
}

/** The part of a source's tail that may have records after the chosen ones; `null` if there is none. */
function uncoveredPartOf<V extends VersionOutline>(
  segment: ChosenSegment<V>,
  source: number,
  unknownEnds: UnknownEnds,
): CorruptTail | null {
  const { evidence, spans, startOffset, endOffset, earlier } = segment;
  const { tail, tailOffset } = itemAt(segment.sourceEnds, source);
  // An old inventory lacks `tail.frames`. The repair on the host then finds the frames.
  const frames = tail?.frames;
  if (!frames) return null;
  const isAccountedFor = (): boolean => evidence.accountsFor(source, frames, spans);
  if (!hasRecordsFrom(endOffset, frames, unknownEnds, isAccountedFor)) return null;

  // The size of that part is unknown. Only the headers of batches declare where it ends.
  const uncovered = remainderOf(tail, endOffset) ?? { bytes: null };
  const followsChosenRecords = tailOffset >= endOffset || tailAgrees(segment, source);
  if (followsChosenRecords) return uncovered;

  // The tail differs from the chosen records, or cannot be compared. Its loss is still reported, unless it may be an
  // expired segment.
  const hasIntactRecord = tailOffset > startOffset;
  if (mayBeExpiredTail(hasIntactRecord, earlier, unknownEnds)) return null;
  return { ...uncovered, mayDiverge: true };
}

/** Whether a source's tail is known to contain the last chosen record. An inventory has no bytes to show that. */
function tailAgrees<V extends VersionOutline>(
  { evidence, spans }: ChosenSegment<V>,
  source: number,
): boolean {
  return evidence.compareTail?.(source, spans) === 'agrees';
}

/**
 * Whether a tail may have records from `offset` onward.
 *
 * @param isAccountedFor whether the records before `offset` are large enough to have filled the unidentified bytes.
 */
export function hasRecordsFrom(
  offset: bigint,
  { end: framesEndOffset, unidentifiedBytes }: TailFrames,
  { count, replicas }: UnknownEnds,
  isAccountedFor: () => boolean,
): boolean {
  // A recognized frame counts even on one replica, as an intact record does.
  if (framesEndOffset > offset) return true;
  if (unidentifiedBytes === 0) return false;

  // Unless most ends are unknown, no majority can have acknowledged a later record. Without this condition, one
  // bad sector that reaches into the blank space of one replica would be reported as a loss.
  if (!isMajority(count, replicas)) return false;
  return !isAccountedFor();
}

/**
 * Whether a tail may be left over from a deleted segment of the same name. Example: a range has expired and begun
 * again with s0. A node that was down still has the old s0, whose every record is corrupt.
 */
export function mayBeExpiredTail(
  hasIntactRecord: boolean,
  earlier: AssessmentRequest['earlier'] = [],
  { count, replicas }: UnknownEnds,
): boolean {
  // The rules for reused names judge a copy by its intact records.
  if (hasIntactRecord) return false;
  if (earlier.length === 0) return false;

  // If most ends are unknown, the tail may instead contain acknowledged records of the current segment.
  return !isMajority(count, replicas);
}
