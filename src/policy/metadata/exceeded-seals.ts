/*
 * A write is acknowledged once a majority has it, and a failover seals after every such write. Records beyond a
 * seal on a majority of the replica set therefore put the seal in doubt. Example: an old snapshot seals s0 at
 * offset 2. n2 and n3 have 6 records, and n1 was down. Settling removes 4 acknowledged records from the cluster.
 *
 * A late catch-up can also spread an overrun, so this finding raises a warning and never causes a refusal.
 */
import { isMajority, majorityOf } from '../../basics/majority.js';
import { endOffset, type SealedSegment } from '../../control-plane/listed-segment.js';
import { readableRangesOf, type CopyHolding } from '../model/copy-holding.js';
import { sealOf, type Seal } from '../seal/seal-decision.js';
import { mayExceed } from './check-seal.js';
import type { ClusterFiles, CopyProbe } from './cluster-files.js';

/**
 * Whether a majority of the replicas has records beyond the seal, judged by their sizes and by samples.
 *
 * @param sizeOn returns the logical size of a node's copy, if it is known.
 */
export function isExceededBySize(
  entry: SealedSegment,
  sizeOn: (node: string) => bigint | null | undefined,
  files: Pick<ClusterFiles, 'copiesOf'>,
): boolean {
  const { name, replicaSet, byteSize } = entry;
  const larger = replicaSet.filter((node) => (sizeOn(node) ?? byteSize) > byteSize);
  if (!isMajority(larger.length, replicaSet.length)) return false;

  // An inventory has only sizes, and blank tails on the followers are normal. Its copies therefore count only if
  // every replica is too large, and every available copy has records beyond the seal.
  const available = files.copiesOf(name).filter(({ node }) => larger.includes(node));
  const majority = majorityOf(replicaSet.length);
  const isEveryCopyLarger = larger.length === replicaSet.length;
  const required = isEveryCopyLarger ? Math.min(majority, available.length) : majority;
  return haveRecordsBeyond(available, required, sealOf(entry));
}

/** Whether at least `required` of the copies have records beyond the seal. Reads copies in full only if the samples cannot decide. */
function haveRecordsBeyond(copies: readonly CopyProbe[], required: number, seal: Seal): boolean {
  let candidates = copies.length;
  const undecided: CopyProbe[] = [];
  for (const copy of copies) {
    if (candidates < required) return false;
    const sample = copy.sampleSeal?.(seal);
    if (sample === 'undecided') undecided.push(copy);
    else if (sample !== 'exceeds') candidates--;
  }
  if (candidates < required) return false;

  const missing = required - (candidates - undecided.length);
  return missing <= 0 || undecided.filter((copy) => mayExceed(copy, seal)).length >= missing;
}

/**
 * Whether a majority of the replicas has intact records beyond the seal, judged by a full read.
 *
 * @param copies keyed by node. Copies outside the replica set are ignored.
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
