/*
 * A roll fences only the primary, so the running followers keep their preallocated space.
 * Refusing these copies would make every settle of the stopped node fail.
 */
import { renderCopyKey } from '../../control-plane/copy-key.js';
import type { Disk } from '../../disk/disk.js';
import { judge, type Measured, type OverrunInputs } from '../../engine/assess/plan-overrun.js';
import { probeIntegrity } from '../../policy/seal/integrity-probe.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';

/**
 * Lists the copies on serving nodes that have blank space at the sealed size. Every batch repeats this, so
 * it samples each copy. A sample is enough, because these copies are only left out.
 */
export async function blankTailsOfPeers(
  disk: Disk,
  inputs: OverrunInputs,
  measurement: Measured,
  running: readonly string[],
): Promise<CopyName[]> {
  if (running.length === 0) return [];
  const { snapshot, supplied } = measurement;
  const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
  const failed = new Set(inputs.failed.map(renderCopyKey));
  const { unsettled } = probeIntegrity(snapshot, nodes, { ...inputs, failed });
  return judge(disk, inputs, measurement, ({ files }) =>
    unsettled.flatMap(({ replica, segment: { name, byteSize } }) => {
      if (!running.includes(replica)) return [];
      const probe = files.copiesOf(name).find(({ node }) => node === replica);
      return probe?.looksBlankFrom?.(byteSize) ? { segment: name, replica } : [];
    }),
  );
}
