import type { NodeCopies } from '../../documents/inventory.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { fencesWithOutlook } from './fence-outlook.js';

export interface CopyName {
  readonly replica: string;
  /** The name of the copy's directory. */
  readonly segment: string;
}

/**
 * Lists fenced primary copies of active segments, in segment order. Every write to such a segment
 * fails. This is the inverse of an overrun, where the metadata has a seal that the copy missed.
 */
export function findOrphanedFences(
  snapshot: Snapshot,
  nodes: ReadonlyMap<string, NodeCopies>,
): CopyName[] {
  return fencesWithOutlook(snapshot, nodes, 'finishes_seal').flatMap(({ isPrimary, ...copy }) =>
    isPrimary ? copy : [],
  );
}
