import type { NodeCopies } from '../../documents/inventory.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { outlookOf, type Outlook } from '../common/failover.js';
import { assuredRules } from '../../control-plane/assured-rules.js';

type Nodes = ReadonlyMap<string, NodeCopies>;

/** The fenced copies of the active segments that have this outlook, in segment order. */
export function fencesWithOutlook(snapshot: Snapshot, nodes: Nodes, outlook: Outlook) {
  const rules = assuredRules(snapshot);
  return snapshot.segments.flatMap((entry) => {
    const { state, name, primary, replicaSet } = entry;
    if (state !== 'active') return [];
    const fenced = [...new Set([primary, ...replicaSet])].filter(
      (node) => fenceOn(node, entry, nodes) === true,
    );
    const isPrimaryKnown = fenceOn(primary, entry, nodes) !== null;
    // An inventory cannot tell a lost node from one that was not given.
    const states = { replicas: replicaSet.length, primary, isPrimaryKnown, fenced, lost: [] };
    if (outlookOf({ ...states, rules }) !== outlook) return [];
    return fenced.map((replica) => ({ replica, segment: name, isPrimary: replica === primary }));
  });
}

/** `null` if the node was not given, or its copy could not be listed. */
function fenceOn(node: string, { name }: ListedSegment, nodes: Nodes): boolean | null {
  const copies = nodes.get(node)?.copies;
  if (!copies) return null;
  const copy = copies.get(name);
  return copy ? copy.fenced : false;
}
