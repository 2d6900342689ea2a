/* Checks the names of the volumes that have no Raft state against the replica sets, before a repair fills their copies. */
import { sentenceList } from '../../basics/counting.js';
import type { Disk } from '../../disk/disk.js';
import { ownerOfRoot } from '../../engine/cluster/volumes.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { RefusedError } from '../../errors.js';
import { swappedNames } from '../../policy/volumes/segment-owners.js';
import type { TaskInputs } from './plan-tasks.js';
import type { RepairRequest } from './repair-request.js';

/**
 * A repair under swapped names fills the wrong volume, and so removes the only sign of the swap.
 *
 * @returns the refusal, for a dry run.
 * @throws RefusedError `EWANTSYES` in place of an unconfirmed repair.
 */
export function checkNodeNames(
  disk: Disk,
  { apply, out, yes, segments }: RepairRequest,
  { nodes, snapshot, runningNodes = [] }: TaskInputs,
): Problem[] {
  if (yes || out !== null || !snapshot) return [];

  // As in a diagnosis, selected segments say nothing about a volume. The directories may be exports of only those.
  if (segments.length > 0) return [];

  const volumes = nodes.flatMap(({ access: { node, root }, listing }) => {
    if (!listing?.complete) return [];
    const isConfirmed = runningNodes.includes(node) || ownerOfRoot(disk, root) !== null;
    return { node, root, segments: listing, isConfirmed };
  });
  const swapped = swappedNames(volumes, snapshot.segments);
  const [first] = swapped;
  if (!first) return [];

  const matches = swapped.map(
    ({ root, likelyNode }) => `${root} has the segments of ${likelyNode}`,
  );
  const refusal = new RefusedError(
    'EWANTSYES',
    `refused: the log directories look swapped: ${sentenceList(matches)}. Correct the mounts or the node names. Only if both are already correct, add --yes`,
  );
  if (apply) throw refusal;
  return [toProblem(first.root, refusal)];
}
