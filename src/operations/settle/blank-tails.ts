/*
 * A roll fences only the primary, so the running followers keep their preallocated space.
 * Refusing these copies would make every settle of the stopped node fail.
 */
import type { Disk } from '../../disk/disk.js';
import { failedCopiesOf, type OverrunInputs } from '../../engine/assess/overrun-inputs.js';
import type { Measurement } from '../../engine/assess/measure-copies.js';
import { withEvidence } from '../../engine/assess/observe-cluster.js';
import { probeIntegrity } from '../../policy/seal/integrity-probe.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';

/**
 * Lists the copies on serving nodes that have blank space at the sealed size. Every batch repeats this, so
 * it samples each copy. A sample is enough, because these copies are only left out.
 */
export async function blankTailsOfPeers(
  disk: Disk,
  inputs: OverrunInputs,
  measurement: Measurement,
  running: readonly string[],
): Promise<CopyName[]> {
  if (running.length === 0) return [];

  const { selectedMetadata, supplied } = measurement;
  const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
  const options = { ...inputs, failed: failedCopiesOf(inputs) };
  const { unsettled } = probeIntegrity(selectedMetadata, nodes, options);
  const onPeers = unsettled.filter(({ replica }) => running.includes(replica));

  return withEvidence(disk, inputs, measurement, ({ files }) => {
    const blank = onPeers.filter(({ replica, segment }) => {
      const probe = files.copiesOf(segment.name).find(({ node }) => node === replica);
      return probe?.looksBlankFrom?.(segment.byteSize);
    });
    return blank.map(({ replica, segment }) => ({ segment: segment.name, replica }));
  });
}
