/*
 * A write is acknowledged once a majority has it, and a failover seals after every such write. Records beyond a
 * seal on a majority of the replica set therefore put the seal in doubt. Example: an old snapshot seals s0 at
 * offset 2. n2 and n3 have 6 records, and n1 was down. Settling removes 4 acknowledged records from the cluster.
 *
 * This is no proof, because a late catch-up can spread an overrun. It raises a warning, and refuses nothing.
 */
import { isMajority } from '../../basics/majority.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import { endOffset, type SealedSegment } from '../../control-plane/listed-segment.js';
import { readableRangesOf, type CopyHolding } from '../model/copy-holding.js';
import { sealOf } from '../seal/seal-decision.js';
import { mayExceed } from './check-seal.js';
import type { ClusterFiles, CopyProbe } from './cluster-files.js';

/** For `plan-overrun` and `settle`, which have only measured the copies. */
export function isExceededBySize(
  entry: SealedSegment,
  nodes: ReadonlyMap<string, NodeCopies>,
  files: Pick<ClusterFiles, 'copiesOf'>,
): boolean {
  const { name, replicaSet, byteSize } = entry;
  const larger = replicaSet.filter((node) => {
    const copy = nodes.get(node)?.copies.get(name);
    return copy && copy.storedBytes > byteSize;
  });
  if (!isMajority(larger.length, replicaSet.length)) return false;

  // An inventory has only sizes, and blank tails on the followers are normal. Sizes therefore count only if every
  // replica is too large, and no copy that can be read explains that.
  const isEveryCopyLarger = larger.length === replicaSet.length;
  const available = files.copiesOf(name).filter(({ node }) => larger.includes(node));
  const raiseDoubt = (copies: readonly CopyProbe[]): boolean =>
    isMajority(copies.length, replicaSet.length) ||
    (isEveryCopyLarger && copies.length === available.length);

  // A sample tells records from a blank tail or a torn write. On a healthy cluster, the first one decides.
  let withData = available;
  for (const copy of available) {
    if (!raiseDoubt(withData)) return false;
    if (copy.looksExceededFrom?.(byteSize) !== true)
      withData = withData.filter((one) => one !== copy);
  }
  if (!raiseDoubt(withData)) return false;
  if (!isEveryCopyLarger) return true;

  // No copy confirms the sealed size. If only that size is wrong, the records still end at the seal.
  return raiseDoubt(withData.filter((copy) => mayExceed(copy, sealOf(entry))));
}

/**
 * For a diagnosis, which has read the records.
 *
 * @param copies by node. Those outside the replica set do not count.
 */
export function isExceededByRecords(
  entry: SealedSegment,
  copies: ReadonlyMap<string, Pick<CopyHolding, 'files' | 'behindDamage'>>,
): boolean {
  const longer = entry.replicaSet.filter((node) => {
    const copy = copies.get(node);
    const intact = copy ? [...readableRangesOf(copy), ...(copy.behindDamage ?? [])] : [];
    return intact.some(({ last }) => last >= endOffset(entry));
  });
  return isMajority(longer.length, entry.replicaSet.length);
}
