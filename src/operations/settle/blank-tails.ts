/*
 * While a replica is down, the server trims no copy of its segments. After each roll, the running followers
 * therefore keep their preallocated space. Refusing these copies would make every settle of the stopped node fail.
 */
import { renderCopyKey } from '../../control-plane/copy-key.js';
import type { Disk } from '../../disk/disk.js';
import { judge, type Measured, type OverrunInputs } from '../../engine/assess/plan-overrun.js';
import { observeNodes, situationFacts } from '../../engine/cluster/running-nodes.js';
import { probeIntegrity } from '../../policy/seal/integrity-probe.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import { situationOf } from '../../policy/rejoin/situation.js';

/** Lists the copies on serving nodes that exceed the sealed size only by blank space. */
export async function blankTailsOfPeers(
  disk: Disk,
  inputs: OverrunInputs,
  measurement: Measured,
): Promise<CopyName[]> {
  const { state, snapshot, supplied } = measurement;
  if (state.own.kind !== 'majority') return [];
  const facts = situationFacts(
    state,
    inputs.measured?.activities ?? observeNodes(disk, inputs.nodes),
  );
  // The given nodes can serve without the others, as they do after the loss of a host.
  const { kind, running } = situationOf({ ...facts, replicas: [] });
  if (kind !== 'serving') return [];
  const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
  const failed = new Set(inputs.failed.map(renderCopyKey));
  const { unsettled } = probeIntegrity(snapshot, nodes, { ...inputs, failed });
  return judge(disk, inputs, measurement, ({ files }) =>
    unsettled.flatMap(({ replica, segment: { name, byteSize } }) => {
      if (!running.includes(replica)) return [];
      const bytes =
        files
          .copiesOf(name)
          .find(({ node }) => node === replica)
          ?.recordBytes() ?? null;
      return bytes !== null && bytes <= byteSize ? { segment: name, replica } : [];
    }),
  );
}
