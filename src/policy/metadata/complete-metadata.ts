/* Completes metadata from a file or a copy of `ra/` with data from the nodes' Raft state. */
import type { PlacedPosition } from '../../control-plane/consumer-positions.js';
import { isSameSegment, withLegalHold, type Snapshot } from '../../control-plane/snapshot.js';
import { newerSource, compareWithRaft } from './compare-age.js';
import { segmentName, rangeKey } from '../../format/layout/names.js';
import { assuredRules, withRequiredReleases } from '../../control-plane/assured-rules.js';

/**
 * Adds the current consumer positions, the deletions, the legal holds, the release and the nodes that have no replica. If both
 * snapshots list the same segments, also copies the retired ranges.
 */
export function completeMetadata(supplied: Snapshot, own: Snapshot): Snapshot {
  const isSame = newerSource(supplied, own, { file: null, raft: null }) === 'neither';
  const { retiredRanges } = own;
  // Retired ranges mark unlisted segments as expired, so both snapshots must be complete.
  const isComplete = own.isCurrent === true && supplied.isExcerpt !== true;
  // If only one of them lists a name, its deletion may be that of the listed segment.
  const deleted = [...(own.deleted ?? [])].filter(
    ([name]) => supplied.byName.has(name) === own.byName.has(name),
  );
  return {
    ...withRequiredReleases(supplied, [assuredRules(own).since]),
    ...withRetention(supplied, own),
    deleted: new Map([...(supplied.deleted ?? []), ...deleted]),
    nodes: new Set([...supplied.nodes, ...own.nodes]),
    ...(own.positions && { positions: currentPositions(supplied, own) }),
    ...(isSame && isComplete && retiredRanges && { retiredRanges }),
  };
}

/**
 * A running node reports purge points, but neither a legal hold nor that a range has begun again since its purge.
 * Example: a hold follows a purge before the sweep has run. The server then keeps the purged segments, so they need repairs.
 */
function withRetention(supplied: Snapshot, own: Snapshot): Pick<Snapshot, 'segments' | 'byName'> {
  const heldTopics = new Set(
    own.segments.flatMap(({ topic, legalHold }) => (legalHold ? topic : [])),
  );
  // Older state may have missed the release of a hold.
  const addsNothing =
    (heldTopics.size === 0 && !own.expiredPurges) || compareWithRaft(supplied, own) === 'file';
  if (addsNothing) return { segments: supplied.segments, byName: supplied.byName };

  const segments = supplied.segments.map((entry) => {
    const { logicalStart, ...unpurged } = entry;
    const isExpired = logicalStart === own.expiredPurges?.get(rangeKey(entry));
    return withLegalHold(isExpired ? unpurged : entry, heldTopics);
  });
  return { segments, byName: new Map(segments.map((entry) => [entry.name, entry])) };
}

/** Uses the positions in `own` for each segment whose entry is the same in both snapshots, and each range that is empty in both. */
function currentPositions(
  supplied: Snapshot,
  own: Snapshot,
): Map<string, readonly PlacedPosition[]> {
  const positions = new Map<string, readonly PlacedPosition[]>();
  for (const entry of supplied.segments) {
    const other = own.byName.get(entry.name);
    const list = (other && isSameSegment(entry, other) ? own : supplied).positions?.get(entry.name);
    if (list) positions.set(entry.name, list);
  }
  for (const range of supplied.emptyRanges ?? []) {
    const name = segmentName({ ...range, segment: 0n });
    const list = own.positions?.get(name);
    if (list && !own.byName.has(name)) positions.set(name, list);
  }
  return positions;
}
