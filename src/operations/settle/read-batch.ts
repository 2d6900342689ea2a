/*
 * Selects the batch of a `settle` and checks it against the files. Writes nothing.
 *
 * A reading is one pass over the metadata and the copies. Running nodes roll and expire segments during a reading,
 * which can look like a fault. An alarm is a finding that such routine work may have caused, for example a
 * copy that seems short because its node has just deleted it. If no node is running, there are no alarms.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Disk } from '../../disk/disk.js';
import { judge, type OverrunInputs } from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { OffsetRange } from '../../policy/common/offset-ranges.js';
import { authorize, type SealEvidence, type Verdict } from '../../policy/metadata/authorize.js';
import { segmentsOf, type BatchFindings } from '../../policy/metadata/batch-findings.js';
import { unownedAfter } from '../../policy/metadata/check-seal.js';
import { recordSizesOf } from '../../policy/metadata/cluster-files.js';
import { isOwnMetadata } from '../../policy/metadata/contradictions.js';
import {
  batchAlarms,
  transientDoubts,
  type BatchReading,
  type Doubts,
} from '../../policy/seal/batch-alarms.js';
import type { PendingCopy } from '../../policy/seal/select-copies.js';
import type { UnresolvedCopy } from '../../policy/seal/unresolved-copies.js';
import type { SealedCopies } from './seal-copies.js';
import {
  workFromInputs,
  workFromOverrunPlan,
  type AccessByNode,
  type BatchOptions,
  type Blocker,
  type OverrunFindings,
  type SettleWork,
  type WorkItem,
} from './settle-work.js';

/** The nodes of one run, on this host or on others. */
export interface SettleCluster {
  readonly inputs: OverrunInputs;
  readonly nodes: AccessByNode;
  /** Measures remote nodes again. Absent for local nodes, which each reading measures. */
  readonly measureAgain?: () => Promise<SettleCluster>;
  seal(items: readonly WorkItem[]): Promise<SealedCopies>;
}

export interface BatchRequest extends Pick<BatchOptions, 'all' | 'dropRot'> {
  /** Path of a saved plan to follow, instead of planning now. */
  readonly plan: string | null;
  /** The most copies that a saved plan may change, if the operator has set a batch size. */
  readonly planLimit?: number | undefined;
}

/**
 * Offsets after a segment's sealed end that the metadata assigns to no other segment. Example: s0 is sealed at
 * offset 15 and s1 starts at 20, so offsets 15 to 19 are unowned. A gap that an expiry explains does not count.
 */
export type UnownedOffsets = OffsetRange & { readonly segment: string };

interface CheckedBatch extends Pick<SettleWork, 'state' | 'counts' | 'unreached'> {
  readonly cluster: SettleCluster;
  readonly verdicts: readonly {
    readonly copy: PendingCopy;
    /** The refusal that a saved batch has recorded. */
    readonly refusal: Blocker | undefined;
    readonly verdict: Verdict;
  }[];
  readonly unowned: readonly UnownedOffsets[];
  /** The findings that the sizes show. */
  readonly sizeFindings: OverrunFindings;
  /** The findings that the comparison with the files adds. */
  readonly findings: BatchFindings;
  readonly errors: readonly Problem[];
  readonly reading: BatchReading;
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
): Promise<CheckedBatch> {
  let previous: BatchReading | null = null;
  let latest = await readBatch(disk, request, cluster, listener);
  for (let readings = 1; readings < MAX_READINGS; readings++) {
    const known = new Set(previous && batchAlarms(previous));
    if (batchAlarms(latest.reading).every((alarm) => known.has(alarm))) return latest;

    previous = latest.reading;
    await sleep(PAUSE_MS);
    const current = (await cluster.measureAgain?.()) ?? cluster;
    latest = await readBatch(disk, request, current, { progress: listener.progress });
  }

  // A snapshot file never catches up with the nodes, so all of its findings count.
  if (!previous || !isOwnMetadata(latest.state)) return latest;
  // A busy cluster can raise new alarms in every reading. Omit those that look like routine work.
  return withoutTransient(latest, transientDoubts(previous, latest.reading));
}

async function readBatch(
  disk: Disk,
  { plan, planLimit, all, dropRot }: BatchRequest,
  cluster: SettleCluster,
  { progress, note }: Listener,
): Promise<CheckedBatch> {
  const { inputs } = cluster;
  const work =
    plan === null
      ? await workFromInputs(disk, inputs, cluster.nodes, { all, dropRot, progress, note })
      : await workFromOverrunPlan(disk, plan, inputs, cluster.nodes, planLimit);

  // `judge` gathers the evidence (the metadata, the Raft state and the nodes' files) and passes it to the callback.
  const checked = await judge(disk, inputs, work, async (evidence) => ({
    verdicts: work.copies.map(({ copy, saved, refusal }) => ({
      copy,
      refusal,
      verdict: authorize(evidence, { segment: copy.segment, saved }),
    })),
    unowned: unownedIn(evidence),
    newer: work.reading.running.length > 0 ? newerSegments(evidence) : [],
    ...(await work.review(evidence)),
  }));
  // The review reports an error for each segment that may have been sealed since the metadata was saved.
  const { verdicts, unowned, newer, findings, doubts: staleMetadataErrors } = checked;
  const errors = [...work.errors, ...staleMetadataErrors];

  const hostFailures = inputs.measured?.errors ?? [];
  const reading = {
    ...work.reading,
    newer,
    selected: verdicts.map(({ copy }) => copy),
    refused: verdicts.flatMap(({ copy, verdict }) => (verdict.kind === 'refused' ? copy : [])),
    unresolved: work.findings.unresolvedCopies ?? [],
    errors: errors.filter((error) => !hostFailures.includes(error)),
  };

  const { state, counts, unreached, findings: sizeFindings } = work;
  return {
    cluster,
    state,
    counts,
    unreached,
    verdicts,
    unowned,
    sizeFindings,
    findings,
    errors,
    reading,
  };
}

function newerSegments({ files, check }: SealEvidence): string[] {
  return [...new Set(files.segments)].filter((segment) => check?.classify(segment) === 'newer');
}

function unownedIn({ snapshot, files }: SealEvidence): UnownedOffsets[] {
  if (!snapshot?.unowned) return [];
  return [...snapshot.unowned.keys()].flatMap((segment) => {
    const gap = unownedAfter(segment, snapshot, () => recordSizesOf(files.copiesOf(segment)));
    return gap ? { segment, ...gap } : [];
  });
}

/** Removes the transient findings from each list and each count that reports them. */
function withoutTransient(batch: CheckedBatch, transient: Doubts): CheckedBatch {
  const { unreached } = batch;
  const isKept = (segment: string): boolean => !transient.unreached.includes(segment);
  const { possiblyExpired = [], ...findings } = batch.findings;
  // A possible expiry only explains the missing copies of its segment.
  const explained = new Set([...transient.unreached, ...segmentsOf(transient.unresolved)]);
  const stillExpired = possiblyExpired.filter((segment) => !explained.has(segment));
  return {
    ...batch,
    sizeFindings: withoutCopies(batch.sizeFindings, transient.unresolved),
    findings: { ...findings, ...(stillExpired.length > 0 && { possiblyExpired: stillExpired }) },
    unreached:
      unreached && ((results) => unreached(results).filter(({ segment }) => isKept(segment))),
    errors: batch.errors.filter((error) => !transient.errors.includes(error)),
  };
}

function withoutCopies(
  { unresolvedCopies = [], ...findings }: OverrunFindings,
  dropped: readonly UnresolvedCopy[],
): OverrunFindings {
  const countOf = (kind: UnresolvedCopy['finding']): number =>
    dropped.filter(({ finding }) => finding === kind).length;
  const { shortCopies, orphanedFences, skippedOverruns } = findings;
  const kept = unresolvedCopies.filter((copy) => !dropped.includes(copy));
  return {
    ...findings,
    shortCopies: shortCopies === null ? null : shortCopies - countOf('short'),
    orphanedFences: orphanedFences === null ? null : orphanedFences - countOf('orphaned_fence'),
    skippedOverruns: skippedOverruns - countOf('overrun'),
    ...(kept.length > 0 && { unresolvedCopies: kept }),
  };
}
