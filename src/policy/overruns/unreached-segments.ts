import { renderCopyKey } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { sealOf, type Seal } from '../../control-plane/seal.js';
import { awaitsRelease } from './around-rot.js';
import {
  standingOfSegment,
  standingOfSize,
  UNKNOWN_COPY,
  unreachedSegment,
  type UnreachedSegment,
} from './seal-standing.js';
import type { CopyAtSeal } from './copy-at-seal.js';

/**
 * Lists the sealed segments for which no supplied copy has all records.
 *
 * @param standings results for copies that were read, by `SEGMENT/NODE`. All other copies are
 *   classified by size.
 */
export function findUnreached(
  snapshot: Snapshot,
  nodes: ReadonlyMap<string, NodeCopies>,
  standings: ReadonlyMap<string, CopyAtSeal> = new Map(),
): UnreachedSegment[] {
  return snapshot.segments.flatMap((segment) => {
    if (segment.state === 'active') return [];
    const seal = sealOf(segment);
    const copyOn = (replica: string): CopyAtSeal =>
      (standings.size > 0 ? standings.get(renderCopyKey({ segment, replica })) : undefined) ??
      bySize(segment, seal, nodes.get(replica));
    if (segment.replicaSet.some((replica) => copyOn(replica).standing === 'good')) return [];
    const copies = new Map(segment.replicaSet.map((replica) => [replica, copyOn(replica)]));
    return unreachedSegment(segment.name, seal, standingOfSegment(copies)) ?? [];
  });
}

function bySize(segment: SealedSegment, seal: Seal, node: NodeCopies | undefined): CopyAtSeal {
  const copy = node?.copies.get(segment.name);
  if (copy && awaitsRelease(segment, copy)) return UNKNOWN_COPY;
  if (copy) return standingOfSize(copy.storedBytes, seal, copy);
  const isAbsent = copy === undefined && node?.complete === true;
  return isAbsent ? standingOfSize(0n, seal, null) : UNKNOWN_COPY;
}
