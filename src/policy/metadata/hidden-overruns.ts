/*
 * Finds the overruns that the files show although the metadata has no seal for them. Example: a snapshot from before
 * a failover lists s3 as active. n1 and n2 have it up to offset 73, where an unlisted s4 starts, and n3 has it up to 76.
 * Only the seal can justify a truncation, so such a copy is reported, but never planned.
 */
import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import { groupBy } from '../../basics/lists.js';
import { isMajority } from '../../basics/majority.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { parseSegmentName, rangeKey } from '../../format/layout/names.js';
import type { CopyName } from '../seal/orphaned-fence.js';
import type { SealEvidence } from './authorize.js';
import { CLOCK_SKEW_MS, mayExceed } from './check-seal.js';
import { mayEndAt, type CopyProbe } from './cluster-files.js';

export interface HiddenOverrun extends CopyName {
  /** The next segment on disk, and its first offset. */
  readonly next: string;
  readonly offset: bigint;
}

/** @param unsealed the segments to check, which the metadata lists as active or not at all. */
export function findHiddenOverruns(
  { snapshot, own, check, files, trusted }: SealEvidence,
  unsealed: readonly string[],
): HiddenOverrun[] {
  // A Raft majority has the seals themselves, which `hiddenBySnapshot` compares.
  if (own.kind === 'majority' || !check?.isOutdated()) return [];
  // A current snapshot or an excerpt omits a topic on purpose. An outdated snapshot may predate it.
  const isNewer = (segment: string): boolean => {
    const kind = check.classify(segment);
    return kind === 'newer' || (kind === 'topic' && !snapshot?.isExcerpt);
  };
  const newer = [...new Set(files.segments)].filter(isNewer).flatMap(withId);
  const byRange = groupBy(
    newer.sort((a, b) => compareBigints(a.segment, b.segment)),
    rangeKey,
  );
  // A leftover can fit a lagging copy by chance, so the operator can overrule this check.
  return unsealed
    .filter((name) => !trusted.includes(name))
    .filter((name) => check.classify(name) === null || isNewer(name))
    .flatMap(withId)
    .flatMap(({ name, ...id }) => {
      // A segment that was sealed without records has no log file, and so no start.
      const next = byRange
        .get(rangeKey(id))
        ?.find(
          (other) => other.segment > id.segment && startsOf(files.copiesOf(other.name)).length > 0,
        );
      if (!next) return [];
      return overlapping(files.copiesOf(name), files.copiesOf(next.name)).map((copy) => ({
        ...copy,
        segment: name,
        next: next.name,
      }));
    });
}

function startsOf(copies: readonly CopyProbe[]): bigint[] {
  return copies.flatMap((copy) => copy.baseOffset() ?? []);
}

function withId(name: string) {
  const id = parseSegmentName(name);
  return id ? [{ ...id, name }] : [];
}

/**
 * Names are reused, so the next segment must continue the copy's history. Either it is no older, or the offsets fit
 * a failover: a copy ends at its start, and no majority is longer. Example: a range has begun again, and its active
 * s0 has 60 records on n1 and n2. n3 lags, and still has last month's s1 from offset 10. Nothing is overrun.
 */
function overlapping(copies: readonly CopyProbe[], next: readonly CopyProbe[]) {
  if (!mayDiffer(copies)) return [];
  // The starts differ if a copy is a leftover, or has lost its first file.
  const starts = startsOf(next);
  // A running node may have deleted the next segment since it was found.
  if (starts.length === 0) return [];
  return copies.flatMap((copy) => {
    const [base, time] = [copy.baseOffset(), copy.firstTimestamp()];
    const related = copies.filter(
      (other) => time === null || (other.firstTimestamp() ?? time) === time,
    );
    const exact = starts.filter((start) => related.some((other) => mayEndAt(other, start)));
    const offset = (exact.length > 0 ? exact : starts).reduce(larger);
    const exceeds = (other: CopyProbe): boolean => mayExceed(other, { endOffset: offset });
    if (base === null || base > offset || !exceeds(copy)) return [];
    const isLater = (other: CopyProbe): boolean => {
      const nextTime = other.firstIntactTimestamp();
      return time !== null && nextTime !== null && nextTime + CLOCK_SKEW_MS >= time;
    };
    const longer = related.filter(exceeds).length;
    const fitsFailover =
      (exact.length > 0 || base === offset) && !isMajority(longer, related.length);
    const mayFollowOtherHistory = longer === related.length && related.length < copies.length;
    const isContinued = fitsFailover || (next.every(isLater) && !mayFollowOtherHistory);
    return isContinued ? { replica: copy.node, offset } : [];
  });
}

/** Saves a full read of the usual copies, which differ at most in preallocated space. */
function mayDiffer(copies: readonly CopyProbe[]): boolean {
  const sizes = copies.flatMap((copy) => copy.logicalBytes() ?? []);
  if (sizes.length < 2) return false;
  const size = sizes.reduce(smaller);
  // If even the smallest copy ends in blank space, the sizes say nothing about the records.
  const nearEnd = larger(0n, size - BigInt(FRAME_HEADER_BYTES));
  return copies.some((copy) =>
    copy.logicalBytes() === size ? copy.looksBlankFrom?.(nearEnd) : !copy.looksBlankFrom?.(size),
  );
}

export function hiddenOverrunText({ segment, replica, next, offset }: HiddenOverrun): string {
  return `${segment} may have been sealed since the metadata was saved: its copy on ${replica} has records from offset ${offset}, where ${next} starts`;
}
