/*
 * Decides whether a corrupt tail has more records than the repair restores. Without a seal, nothing else shows that they existed.
 * Example: offsets 7 to 9 are corrupt on n1 and n2, and n3 ends with offset 7. A resync from n3 would drop two acknowledged records.
 */
import { itemAt } from '../../basics/lists.js';
import { isMajority } from '../../basics/majority.js';
import { isDamage } from '../../format/scan/tail.js';
import { sourcesOf } from '../membership/histories.js';
import { reachOf } from '../membership/reach.js';
import type { AssessmentRequest } from '../model/assessment-request.js';
import type { ChosenSpan, VersionOutline } from '../model/choice.js';
import {
  remainderOf,
  type CorruptTail,
  type Evidence,
  type TailFrames,
} from '../model/evidence.js';
import { endOf, filesOf, sourceOf, type Source } from '../model/outline.js';
import { corruptTailOf, sourcesWithRole, type CopyRange } from './copy-range.js';

/** How many replicas could have stored records after the last known one. */
export interface UnknownEnds {
  /** The replicas whose end is corrupt, or whose copy is lost. */
  readonly count: number;
  /** The size of the replica set. */
  readonly replicas: number;
}

/**
 * Whether a tail may have records from `end` onward. Recognized frames always count, as intact ones do.
 *
 * Other bytes count only if a majority could have acknowledged records there. Otherwise one bad sector
 * that reaches into the blank space of one replica would be reported as a loss.
 *
 * @param isAccountedFor whether the records before `end` are large enough to have filled those bytes.
 */
export function hasRecordsFrom(
  end: bigint,
  frames: TailFrames,
  { count, replicas }: UnknownEnds,
  isAccountedFor: () => boolean,
): boolean {
  if (frames.end > end) return true;
  return frames.unidentifiedBytes > 0 && isMajority(count, replicas) && !isAccountedFor();
}

/** Under a reused name, a copy without an intact record may be the expired segment. Only a majority makes its frames count. */
export function mayBeExpiredTail(
  hasIntactRecord: boolean,
  earlier: AssessmentRequest['earlier'] = [],
  { count, replicas }: UnknownEnds,
): boolean {
  return !hasIntactRecord && earlier.length > 0 && !isMajority(count, replicas);
}

/** Sets `damage` on the ranges that would drop the rest of their own tail, or of a donor's. */
export function withUncoveredTails<V extends VersionOutline>(
  ranges: readonly (CopyRange | null)[],
  spans: readonly ChosenSpan<V>[],
  evidence: Evidence<V>,
  { seal, activeFrom, earlier, replicas = ranges.length, lost = [] }: AssessmentRequest,
): readonly (CopyRange | null)[] {
  const { outline } = evidence;
  const start = activeFrom ?? spans[0]?.first;
  if (seal || start === undefined || !outline.files.some(({ verdict }) => isDamage(verdict)))
    return ranges;
  const last = spans.at(-1);
  const end = last?.end ?? start;
  const sources = outline.sources.map(({ role, rejectedFrom }, at) => {
    const reach = reachOf(outline, at, start);
    const tail = rejectedFrom === undefined ? corruptTailOf(evidence, at, reach, true) : null;
    return { role, reach, tail };
  });
  const donors = sourcesWithRole(outline, 'donor');
  const hasKnownEnd = (source: number | null = null): boolean =>
    source !== null && !itemAt(sources, source).tail && filesOf(outline.files, source).length > 0;
  // `--without` also names the replicas whose records are among the donors.
  const unknownEnds =
    ranges.filter((range) => !hasKnownEnd(range?.source)).length +
    (donors.length > 0 ? 0 : lost.length);
  const agrees = (source: number): boolean => evidence.compareTail?.(source, spans) === 'agrees';
  const restOf = (source: number, count: number): CorruptTail | null => {
    const { tail, reach } = itemAt(sources, source);
    const frames = tail?.frames;
    const ends = { count, replicas };
    if (
      !frames ||
      !hasRecordsFrom(end, frames, ends, () => evidence.accountsFor(source, frames, spans))
    )
      return null;
    const rest = remainderOf(tail, end) ?? { bytes: null };
    if (reach >= end || agrees(source)) return rest;
    return mayBeExpiredTail(reach > start, earlier, ends) ? null : { ...rest, mayDiverge: true };
  };
  const [donated = null] = donors.flatMap((source) => {
    const { reach } = itemAt(sources, source);
    // The tail of another history, or of an expired segment, must not be reconstructed into this one.
    const isRelated =
      reach === start
        ? !earlier?.length || agrees(source)
        : hasChosenRecord(evidence, source, reach, spans);
    // Replicas that lack even the intact records of a donor show nothing about its end.
    const isAhead = sources.every(
      (one) => one.reach < reach || (one.role === 'donor' && one.tail !== null),
    );
    const rest = isRelated && restOf(source, isAhead ? replicas : unknownEnds);
    return rest ? { ...rest, isOfDonor: true as const } : [];
  });
  const isReconstructed = last?.kind === 'known' && last.version.holders.length === 0;
  return ranges.map((range) => {
    if (!range || range.damage) return range;
    const own = range.source === null ? null : restOf(range.source, unknownEnds);
    if (range.isActive) return { ...range, damage: own ?? donated };
    // Without metadata, `coverCorruptTail` has already compared the tail with the records of other sources.
    return isReconstructed && range.end === end ? { ...range, damage: own } : range;
  });
}

/**
 * Rejects, from the end of the chosen records, the sources whose corrupt tails belong to another history.
 *
 * @param needsAgreement a shorter copy must prove its history, because neither a longest replica nor a replica's batch header shows further records.
 */
export function withoutDivergentTails<V extends VersionOutline>(
  evidence: Evidence<V>,
  spans: readonly ChosenSpan<V>[],
  needsAgreement: boolean,
): readonly Source[] {
  const { outline } = evidence;
  const [start, end] = [spans[0]?.first, spans.at(-1)?.end];
  if (start === undefined || end === undefined) return outline.sources;
  return outline.sources.map((source, at) => {
    const reach = reachOf(outline, at, start);
    const isOverruled =
      source.role === 'donor' &&
      reach > start &&
      reach <= end &&
      outline.runs.some((run) => sourceOf(outline, run) === at && endOf(run) === reach) &&
      !hasChosenRecord(evidence, at, reach, spans);
    const comparison = reach < end ? evidence.compareTail?.(at, spans) : 'agrees';
    const diverges =
      isOverruled || (needsAgreement ? comparison !== 'agrees' : comparison === 'differs');
    return diverges ? { rejectedFrom: end, ...source } : source;
  });
}

/** Whether the source has the chosen version of the record before `end`. */
function hasChosenRecord<V extends VersionOutline>(
  { outline }: Evidence<V>,
  source: number,
  end: bigint,
  spans: readonly ChosenSpan<V>[],
): boolean {
  const span = spans.find((one) => one.first < end && end <= one.end);
  return span?.kind === 'known' && sourcesOf(outline, span.version).includes(source);
}
