import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';

/**
 * The nodes that must not be stopped while others are down: each holds a copy of a segment of which one of those holds
 * another, so that the segment would be without two replicas.
 */
export function nodesToKeepUp(snapshot: Snapshot, down: ReadonlySet<string>): string[] {
  const keepUp = new Set<string>();
  for (const { replicaSet } of [...snapshot.segments, ...snapshot.foreign]) {
    if (!replicaSet.some((node) => down.has(node))) continue;
    for (const node of replicaSet) if (!down.has(node)) keepUp.add(node);
  }
  return [...keepUp].sort(compareUtf8);
}
