/*
 * A stray is a copy on a node outside the replica set. The server ignores it only until healing adds that node again,
 * and then truncates its overrun without a backup. Example: s3 is on n1 and n2. The primary n2 fails with 25 records
 * beyond the seal, and healing replaces it with n3. When n2 starts, it becomes the third replica.
 *
 * Healing adds a node whenever fewer replicas are live than the replication factor. The volumes record neither that
 * factor nor which node will be down next, so every stray with a record beyond the seal counts as overrun.
 * Any other stray is harmless, because the server would remove no record from it.
 */
import type { SealedSegment } from '../../control-plane/listed-segment.js';
import { isSealedAroundRot, sealOf } from '../../control-plane/seal.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type { KnownState } from './authorize.js';
import type { ClusterFiles } from './cluster-files.js';
import { ownEntryOf } from './contradictions.js';
import { excessOf, isLarger, sampledExcess } from './exceeded-seals.js';
import { isOtherHistory, measuredCopies } from './protected-overruns.js';

export interface Stray {
  readonly node: string;
  readonly segment: SealedSegment;
}

/** Lists the strays whose size allows for an overrun. Reads no file. */
export function suspectStrays(state: KnownState, nodes: readonly NodeCopies[]): Stray[] {
  const suspects: Stray[] = [];
  for (const { node, copies } of nodes) {
    for (const [name, copy] of copies) {
      const segment = sealedEntryOf(name, state);
      if (!copy || !segment || segment.replicaSet.includes(node)) continue;

      // A file with a fault counts as 0 bytes, whatever it contains.
      const mayExceed = copy.storedBytes > segment.byteSize || copy.fileFault !== undefined;
      if (mayExceed && !isSealedAroundRot(segment)) suspects.push({ node, segment });
    }
  }
  return suspects;
}

/** A seal that only the nodes' Raft state has counts too, so that an old snapshot hides no overrun. */
function sealedEntryOf(name: string, { snapshot, own }: KnownState): SealedSegment | null {
  const supplied = snapshot?.byName.get(name);
  if (supplied?.state === 'sealed') return supplied;

  const recorded = ownEntryOf(name, own);
  return recorded?.state === 'sealed' ? recorded : null;
}

/**
 * Whether a stray has a record beyond the seal. A copy that is too large and cannot be read here counts, because
 * only `settle` on its host can tell. Samples the copy, and reads it in full only if the sample cannot decide.
 */
export function isOverrunStray(
  { node, segment }: Stray,
  files: ClusterFiles,
  nodes: readonly NodeCopies[],
): boolean {
  const copy = measuredCopies(files, nodes, segment.name).find((one) => one.node === node);
  if (!copy) return false;

  const seal = sealOf(segment);
  const sampled = sampledExcess(copy, seal);
  const excess = sampled === 'undecided' ? excessOf(copy, seal) : sampled;
  const isUnknown = excess === 'size_only' || excess === 'unreadable';
  if (isUnknown) return isLarger(copy, seal);

  if (excess !== 'intact') return false;
  return !isOtherHistory(node, segment.replicaSet, files.copiesOf(segment.name));
}

/** Marks the strays on their nodes, so that they are compared with the seal like replicas. */
export function withStrayOverruns<T extends NodeCopies>(
  nodes: readonly T[],
  strays: readonly Stray[],
): T[] {
  const byNode = Map.groupBy(strays, ({ node }) => node);
  return nodes.map((copies) => {
    const names = byNode.get(copies.node)?.map(({ segment }) => segment.name);
    return names ? { ...copies, strayOverruns: new Set(names) } : copies;
  });
}
