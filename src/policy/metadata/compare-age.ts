import { compareBigints } from '../../basics/bigints.js';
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

function compareProgress(a: readonly ListedSegment[], b: readonly ListedSegment[]): number {
  const [lastA, lastB] = [itemAt(a, a.length - 1), itemAt(b, b.length - 1)];
  return (
    compareBigints(lastA.segment, lastB.segment) ||
    Number(lastA.state === 'sealed') - Number(lastB.state === 'sealed') ||
    compareBigints(itemAt(a, 0).segment, itemAt(b, 0).segment)
  );
}
