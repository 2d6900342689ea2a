/* Completes metadata from a file or a copy of `ra/` with what only the nodes' own Raft state shows. */
import type { PlacedPosition } from '../../control-plane/consumer-positions.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import { isSameSegment, type Snapshot } from '../../control-plane/snapshot.js';
import { newerSource } from './compare-age.js';

/**
 * Adds the nodes that have no replica and the current consumer positions, and marks the entries that
 * the own state contradicts. If both list the same segments, also takes the retired ranges.
 *
 * @param hasMajority otherwise the own state may only be lagging.
 */
export function completeMetadata(
  supplied: Snapshot,
  own: Snapshot,
  hasMajority: boolean,
): Snapshot {
  const contradicted = supplied.segments.flatMap((entry) =>
    contradicts(own.byName.get(entry.name), entry, hasMajority) ? entry.name : [],
  );
  const isSame = newerSource(supplied, own, { file: null, raft: null }) === 'neither';
  const { retiredRanges } = own;
  // An omitted segment has expired only if neither side can be incomplete.
  const isComplete = own.isCurrent === true && supplied.isExcerpt !== true;
  return {
    ...supplied,
    nodes: new Set([...supplied.nodes, ...own.nodes]),
    contradicted: new Set(contradicted),
    ...(own.positions && { positions: currentPositions(supplied, own) }),
    ...(isSame && isComplete && retiredRanges && { retiredRanges }),
  };
}

/** A later seal in the own state is no contradiction: the older entry leads to the same records. */
function contradicts(
  own: ListedSegment | undefined,
  entry: ListedSegment,
  hasMajority: boolean,
): boolean {
  if (!own || own.uncertain) return false;
  if (own.startOffset !== entry.startOffset) return true;
  if (hasMajority && own.replicaSet.every((node) => !entry.replicaSet.includes(node))) return true;
  if (entry.state === 'active') return false;
  return own.state === 'sealed' ? own.length !== entry.length : hasMajority;
}

/** The own positions are valid for each segment that both list alike. */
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
  return positions;
}
