import type { Snapshot } from '../../../control-plane/snapshot.js';
import { compareUtf8 } from '../../../control-plane/utf8-order.js';

/**
 * Returns the nodes that share a segment with a node that is down. Stopping any of them would take
 * a second replica of that segment offline.
 */
export function nodesToKeepUp(snapshot: Snapshot, down: ReadonlySet<string>): string[] {
  const keepUp = new Set<string>();
  for (const { replicaSet } of [...snapshot.segments, ...snapshot.foreign]) {
    if (!replicaSet.some((node) => down.has(node))) continue;
    for (const node of replicaSet) if (!down.has(node)) keepUp.add(node);
  }
  return [...keepUp].sort(compareUtf8);
}
