/* Completes metadata from a file or a copy of `ra/` with what only the nodes' own Raft state shows. */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { newerSource } from './compare-age.js';

/**
 * Adds the nodes that have no replica, and marks the entries that the own state contradicts. If both
 * list the same segments, also takes the consumer positions and the retired ranges.
 */
export function completeMetadata(supplied: Snapshot, own: Snapshot): Snapshot {
  const contradicted = supplied.segments.flatMap((entry) =>
    contradicts(own.byName.get(entry.name), entry) ? entry.name : [],
  );
  const isSame = newerSource(supplied, own, { file: null, raft: null }) === 'neither';
  const { positions, retiredRanges } = own;
  // An omitted segment has expired only if neither side can be incomplete.
  const isComplete = own.isCurrent === true && supplied.isExcerpt !== true;
  return {
    ...supplied,
    nodes: new Set([...supplied.nodes, ...own.nodes]),
    contradicted: new Set(contradicted),
    ...(isSame && positions && { positions }),
    ...(isSame && isComplete && retiredRanges && { retiredRanges }),
  };
}

/** A later seal or a moved replica is no contradiction: the older entry leads to the same records. */
function contradicts(own: ListedSegment | undefined, entry: ListedSegment): boolean {
  if (!own || own.uncertain) return false;
  return (
    own.startOffset !== entry.startOffset ||
    own.replicaSet.every((node) => !entry.replicaSet.includes(node)) ||
    (own.state === 'sealed' && entry.state === 'sealed' && own.length !== entry.length)
  );
}
