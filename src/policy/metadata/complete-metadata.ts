/* Completes metadata from a file or a copy of `ra/` with data from the nodes' Raft state. */
import type { PlacedPosition } from '../../control-plane/consumer-positions.js';
import { isSameSegment, type Snapshot } from '../../control-plane/snapshot.js';
import { newerSource } from './compare-age.js';
import { segmentName } from '../../format/layout/names.js';
import { assuredRules, withRequiredReleases } from '../../control-plane/assured-rules.js';

/**
 * Adds the current consumer positions, the deletions, the release and the nodes that have no replica. If both snapshots list the
 * same segments, also copies the retired ranges.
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
    deleted: new Map([...(supplied.deleted ?? []), ...deleted]),
    nodes: new Set([...supplied.nodes, ...own.nodes]),
    ...(own.positions && { positions: currentPositions(supplied, own) }),
    ...(isSame && isComplete && retiredRanges && { retiredRanges }),
  };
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
