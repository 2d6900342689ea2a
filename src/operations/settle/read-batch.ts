/*
 * Selects the batch of a `settle` and checks it against the volumes, again if running nodes disturb that. Writes nothing.
 *
 * A reading is one pass over the metadata and the copies. Running nodes roll and expire segments during a reading,
 * which can look like a fault. An alarm is a finding that such routine work may have caused, for example a
 * copy that seems short because its node has just deleted it. If no node is running, there are no alarms.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Disk } from '../../disk/disk.js';
import type { OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { segmentsOf, type BatchFindings } from '../../policy/metadata/batch-findings.js';
import { isOwnMetadata } from '../../policy/metadata/contradictions.js';
import {
  batchAlarms,
  transientDoubts,
  type BatchReading,
  type Doubts,
} from '../../policy/overruns/batch-alarms.js';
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

/** Lets a roll or an expiry reach every running node. */
const PAUSE_MS = 500;
const MAX_READINGS = 4;

/**
 * Reads up to `MAX_READINGS` times, until a reading has no alarm that the previous one lacked. If the last one still
 * has new alarms and the metadata is the nodes' own Raft state, the findings that routine work explains are omitted.
 * The latest reading alone decides about each selected copy, so a refusal always stands.
 */
export async function readSteadyBatch(
  disk: Disk,
  request: BatchRequest,
  cluster: SettleCluster,
  listener: Listener,
): Promise<SteadyBatch> {
  let previous: BatchReading | null = null;
  let latest = await readBatchOnce(disk, request, cluster, listener);
  for (let readings = 1; readings < MAX_READINGS; readings++) {
    if (!hasNewAlarm(latest.reading, previous)) return latest;

    previous = latest.reading;
    await sleep(PAUSE_MS);
    const remeasured = (await cluster.measureAgain?.()) ?? cluster;

    // The first reading has printed the notes.
    latest = await readBatchOnce(disk, request, remeasured, { progress: listener.progress });
  }

  // A snapshot file never catches up with the nodes, so all of its findings count.
  if (!previous || !isOwnMetadata(latest.state)) return latest;

  // A busy cluster can raise new alarms in every reading. Omit those that look like routine work.
  return withoutTransient(latest, transientDoubts(previous, latest.reading));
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

function hasNewAlarm(latest: BatchReading, previous: BatchReading | null): boolean {
  const known = new Set(previous && batchAlarms(previous));
  return batchAlarms(latest).some((alarm) => !known.has(alarm));
}

/** Removes the transient doubts from each part of the batch that reports them. The selected copies stay. */
function withoutTransient(batch: SteadyBatch, transient: Doubts): SteadyBatch {
  const segments = [...transient.unreached, ...segmentsOf(transient.unresolved)];
  return {
    ...batch,
    sizeFindings: withoutCopies(batch.sizeFindings, transient.unresolved),
    volumeFindings: withoutPossibleExpiries(batch.volumeFindings, new Set(segments)),
    errors: batch.errors.filter((error) => !transient.errors.includes(error)),
    transientUnreached: transient.unreached,
  };
}

/** A possible expiry is reported only to explain the missing copies of its segment, so it goes with them. */
function withoutPossibleExpiries(
  { possiblyExpired = [], ...findings }: BatchFindings,
  segments: ReadonlySet<string>,
): BatchFindings {
  const kept = possiblyExpired.filter((segment) => !segments.has(segment));
  return kept.length > 0 ? { ...findings, possiblyExpired: kept } : findings;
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
