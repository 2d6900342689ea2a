/*
 * A roll fences only the primary, so the running followers keep their preallocated space. That space is no remaining
 * work: it has no records, and cannot be truncated while its node serves. If it counted, a loop that settles the
 * stopped node would never end.
 */
import type { SavedOverrun } from '../../documents/overrun-plan-document.js';
import type { Disk } from '../../disk/disk.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import type { Measurement } from './measure-copies.js';
import { withEvidence } from './observe-cluster.js';
import type { OverrunInputs } from './overrun-inputs.js';

/**
 * Lists the overruns on serving peers that have blank space at the sealed size. Every batch repeats this, so
 * it samples each copy. A sample is enough, because these copies are only left out.
 */
export async function blankTailsOfPeers(
  disk: Disk,
  inputs: OverrunInputs,
  cluster: Pick<Measurement, 'state' | 'listings' | 'supplied'>,
  peers: readonly string[],
  overruns: readonly SavedOverrun[],
): Promise<CopyName[]> {
  const copiesByNode = new Map(cluster.supplied.map(({ node, copies }) => [node, copies]));
  const onPeers = overruns.filter(({ replica, segment, recordedBytes }) => {
    const copy = peers.includes(replica) ? copiesByNode.get(replica)?.get(segment) : null;
    // An interrupted settle must be finished, whatever follows the seal.
    return copy && copy.storedBytes > recordedBytes && copy.unfinished !== 'settle';
  });
  if (onPeers.length === 0) return [];

  return withEvidence(disk, inputs, cluster, ({ files }) => {
    const blank = onPeers.filter(({ replica, segment, recordedBytes }) => {
      const probe = files.copiesOf(segment).find(({ node }) => node === replica);
      return probe?.looksBlankFrom?.(recordedBytes);
    });
    return blank.map(({ replica, segment }) => ({ segment, replica }));
  });
}
