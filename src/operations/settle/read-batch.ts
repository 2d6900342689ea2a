/* Selects the batch of a `settle` and checks it against the volumes, again if running nodes disturb that. Writes nothing. */
import type { Disk } from '../../disk/disk.js';
import type { OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { readSteadily } from '../../engine/overruns/read-steadily.js';
import { withoutTransientFindings } from '../../policy/metadata/batch-findings.js';
import type { Doubts } from '../../policy/overruns/batch-alarms.js';
import type { UnresolvedCopy } from '../../policy/overruns/unresolved-copies.js';
import { checkBatch, type CheckedBatch } from './check-batch.js';
import { selectNewBatch, type BatchOptions } from './select-new-batch.js';
import { selectSavedBatch } from './select-saved-batch.js';
import type { AccessByNode, SizeFindings } from './selected-batch.js';
import type { SettledCopies, WorkItem } from './settle-copies.js';

/** The nodes of one run, on this host or on others. */
export interface SettleCluster {
  readonly inputs: OverrunInputs;
  readonly accessByNode: AccessByNode;
  /** Measures remote nodes again. Absent for local nodes, which each reading measures. */
  readonly measureAgain?: () => Promise<SettleCluster>;
  /** Runs the function `settleCopies` on the host of each copy. */
  settleCopies(items: readonly WorkItem[]): Promise<SettledCopies>;
}

export interface BatchRequest extends Pick<BatchOptions, 'all' | 'dropRot'> {
  /** Path of a saved plan to follow, instead of planning now. */
  readonly plan: string | null;
  /** The most copies that a saved plan may change, if the operator has set a batch size. */
  readonly planLimit?: number | undefined;
}

export interface SteadyBatch extends CheckedBatch {
  /** The nodes as the latest reading measured them. */
  readonly cluster: SettleCluster;
  /** The segments that seemed to have no complete copy only because of routine work. */
  readonly transientUnreached: readonly string[];
}

type Listener = Pick<BatchOptions, 'progress' | 'note'>;

/** A stopped cluster is read once. See `readSteadily` for running nodes. */
export function readSteadyBatch(
  disk: Disk,
  request: BatchRequest,
  cluster: SettleCluster,
  listener: Listener,
): Promise<SteadyBatch> {
  const read = async (isRepeated: boolean): Promise<SteadyBatch> => {
    if (!isRepeated) return readBatchOnce(disk, request, cluster, listener);

    const remeasured = (await cluster.measureAgain?.()) ?? cluster;
    return readBatchOnce(disk, request, remeasured, { progress: listener.progress });
  };
  return readSteadily({ read, without: withoutTransient });
}

async function readBatchOnce(
  disk: Disk,
  { plan, planLimit, all, dropRot }: BatchRequest,
  cluster: SettleCluster,
  { progress, note }: Listener,
): Promise<SteadyBatch> {
  const { inputs, accessByNode } = cluster;
  const selected =
    plan === null
      ? await selectNewBatch(disk, inputs, accessByNode, { all, dropRot, progress, note })
      : await selectSavedBatch(disk, plan, inputs, accessByNode, planLimit);

  const checked = await checkBatch(disk, inputs, selected, dropRot);
  return { ...checked, cluster, transientUnreached: [] };
}

/** The selected copies stay. */
function withoutTransient(batch: SteadyBatch, transient: Doubts): SteadyBatch {
  return {
    ...batch,
    sizeFindings: withoutCopies(batch.sizeFindings, transient.unresolved),
    volumeFindings: withoutTransientFindings(batch.volumeFindings, transient),
    errors: batch.errors.filter((error) => !transient.errors.includes(error)),
    transientUnreached: transient.unreached,
  };
}

/** An unresolved copy is both listed, and counted with the other copies that have its finding. */
function withoutCopies(
  { unresolvedCopies = [], ...findings }: SizeFindings,
  dropped: readonly UnresolvedCopy[],
): SizeFindings {
  const countOf = (kind: UnresolvedCopy['finding']): number =>
    dropped.filter(({ finding }) => finding === kind).length;
  const { shortCopies, orphanedFences, skippedOverruns } = findings;
  const recounted = {
    ...findings,
    shortCopies: shortCopies - countOf('short'),
    orphanedFences: orphanedFences - countOf('orphaned_fence'),
    skippedOverruns: skippedOverruns - countOf('overrun'),
  };

  const kept = unresolvedCopies.filter((copy) => !dropped.includes(copy));
  return kept.length > 0 ? { ...recounted, unresolvedCopies: kept } : recounted;
}
