import { compareBigints } from '../../basics/bigints.js';
import { listOrCount } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import { isSameSegment, type Snapshot } from '../../control-plane/snapshot.js';
import { rangeKey } from '../../format/layout/names.js';

export type NewerSource = 'neither' | 'file' | 'raft' | 'unknown';

/**
 * Determines which of two snapshots is newer. Segments are only added, sealed and deleted, in that
 * order, so the ranges that both list usually decide. Otherwise the times do, if both are known.
 */
export function newerSource(
  file: Snapshot,
  raft: Snapshot,
  times: { readonly file: bigint | null; readonly raft: bigint | null },
): NewerSource {
  const isSubset = file.segments.every((entry) => {
    const other = raft.byName.get(entry.name);
    return other !== undefined && isSameSegment(entry, other);
  });
  if (isSubset && (file.isExcerpt || file.segments.length === raft.segments.length))
    return 'neither';
  const rangesOf = ({ segments }: Snapshot) => Map.groupBy(segments, rangeKey);
  const raftRanges = rangesOf(raft);
  const votes = new Set<NewerSource>();
  for (const [range, saved] of rangesOf(file)) {
    const current = raftRanges.get(range);
    // A range that has expired completely begins again at segment 0.
    const isComparable = current && !raft.deleted?.has(itemAt(saved, saved.length - 1).name);
    const order = isComparable ? compareProgress(saved, current) : 0;
    if (order !== 0) votes.add(order > 0 ? 'file' : 'raft');
  }
  if (votes.size === 1) return itemAt([...votes], 0);
  if (times.file === null || times.raft === null) return isSubset ? 'raft' : 'unknown';
  return times.raft > times.file || isSubset ? 'raft' : 'file';
}

/** Determines whether the supplied metadata or a Raft state is newer, with the times that they record. */
export function compareWithRaft(supplied: Snapshot, raft: Snapshot): NewerSource {
  return newerSource(supplied, raft, {
    file: supplied.takenAt ?? null,
    raft: raft.changedAt ?? null,
  });
}

/**
 * Returns the topics that a file omits, if it is current for all that it lists, as after `metadata --topic`.
 * Returns an empty list if any listed topic differs, or if the times suggest that the file predates the omitted topics.
 */
function omittedTopics(file: Snapshot, raft: Snapshot): string[] {
  const listed = new Set([...file.segments, ...(file.emptyRanges ?? [])].map(({ topic }) => topic));
  const segments = raft.segments.filter(({ topic }) => listed.has(topic));
  const omitted = raft.segments.filter(({ topic }) => !listed.has(topic));
  const isSame = compareWithRaft(file, { ...raft, segments }) === 'neither';
  if (listed.size === 0 || !isSame || mayPredate(file, raft, omitted)) return [];
  return [...new Set(omitted.map(({ topic }) => topic))];
}

/** A seal from before the file was saved shows that its topic was left out on purpose. */
function mayPredate(
  { takenAt }: Snapshot,
  { changedAt = null }: Snapshot,
  omitted: readonly ListedSegment[],
): boolean {
  if (takenAt === undefined || changedAt === null || changedAt <= takenAt) return false;
  return !omitted.some(
    (entry) => entry.state === 'sealed' && !!entry.sealedAt && entry.sealedAt <= takenAt,
  );
}

/**
 * Compares a metadata file with the Raft state, for a note.
 *
 * @param place where the Raft state is, such as "on disk".
 * @returns the note as `text`, which is `null` if both agree. `isPartial` is set if the file is current but omits topics.
 */
export function describeAge(file: Snapshot, raft: Snapshot, place: string) {
  const newer = compareWithRaft(file, raft);
  const omitted = newer === 'raft' ? omittedTopics(file, raft) : [];
  const isPartial = omitted.length > 0;
  const texts: Record<NewerSource, string | null> = {
    neither: null,
    raft: isPartial
      ? `The metadata file omits ${listOrCount(omitted, 'topic')}, but otherwise matches the Raft state ${place}.`
      : `The Raft state ${place} is newer than the metadata file.`,
    file: `The metadata file differs from the Raft state ${place}, and appears to be newer.`,
    unknown: `The metadata file and the Raft state ${place} differ, and it is not known which is newer.`,
  };
  return { newer, isPartial, text: texts[newer] };
}

/** Positive if the segments of the file, `a`, are newer than those of the Raft state, `b`. */
function compareProgress(a: readonly ListedSegment[], b: readonly ListedSegment[]): number {
  const [lastA, lastB] = [itemAt(a, a.length - 1), itemAt(b, b.length - 1)];
  return (
    compareBigints(lastA.segment, lastB.segment) ||
    Number(lastA.state === 'sealed') - Number(lastB.state === 'sealed') ||
    compareBigints(itemAt(a, 0).segment, itemAt(b, 0).segment) ||
    // A TTL deletes segments in between. Only the Raft state can show that, because a file may just omit them.
    Math.min(0, b.length - a.length)
  );
}
