import type { NodeCopies } from '../../control-plane/inventory.js';
import type { Snapshot } from '../../control-plane/snapshot.js';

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
  const fences: CopyName[] = [];
  for (const { state, name, primary } of snapshot.segments) {
    if (state !== 'active') continue;
    const copy = nodes.get(primary)?.copies.get(name);
    if (copy?.fenced === true) fences.push({ replica: primary, segment: name });
  }
  return fences;
}
