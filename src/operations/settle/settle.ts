/*
 * The workflow of `settle`. The copies that one run selects are its batch.
 *
 * 1. `settleLocalNodes` locks the log directories. For other hosts, `settleHosts` takes its place.
 * 2. `readSteadyBatch` selects the copies by size or from a saved batch, and asks `authorize` about each seal.
 * 3. `settleCopies` reads each permitted copy in full, backs up its overrun, and truncates and fences it.
 */
import { countsOf } from '../../basics/lists.js';
import { copyName } from '../../control-plane/copy-key.js';
import { sealWarnings } from '../../control-plane/lost-safeguards.js';
import type { Disk } from '../../disk/disk.js';
import type { OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { refusalOf } from '../../engine/cluster/cluster-files.js';
import { checkNodeRoots } from '../../engine/cluster/nodes.js';
import { observeNodes } from '../../engine/cluster/running-nodes.js';
import type { Prediction } from '../../engine/commit/forecast.js';
import type { Previewed } from '../../engine/commit/preview.js';
import { WriteSession, type SessionListener } from '../../engine/commit/write-session.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Refusal } from '../../policy/metadata/authorize.js';
import type { BatchFindings } from '../../policy/metadata/batch-findings.js';
import { nodesThatAre } from '../../policy/nodes/rejoin/situation.js';
import { SEAL_OUTCOMES, type SealOutcome } from '../../policy/overruns/seal-decision.js';
import type { UnreachedSegment } from '../../policy/overruns/seal-standing.js';
import { operatorSealLosses } from './acknowledged-records.js';
import type { CheckedCopy, UnownedOffsets } from './check-batch.js';
import type { CopyResult } from './copy-result.js';
import {
  readSteadyBatch,
  type BatchRequest,
  type SettleCluster,
  type SteadyBatch,
} from './read-batch.js';
import type { BatchCounts, Blocker, SizeFindings } from './selected-batch.js';
import {
  settleCopies,
  type SettleCopiesOptions,
  type SettleServices,
  type WorkItem,
} from './settle-copies.js';
import { unreachedAfter } from './unreached.js';
import { withVerdict } from './with-verdict.js';

export interface SettleRequest extends SettleCopiesOptions, BatchRequest, Previewed {
  readonly inputs: OverrunInputs;
}

export interface SettleResult extends SizeFindings, BatchCounts, BatchFindings, Prediction {
  readonly applied: boolean;
  readonly results: readonly CopyResult[];
  /** Gaps in the metadata: offsets that follow a sealed segment and belong to no other segment. */
  readonly unowned: readonly UnownedOffsets[];
  /** Segments in which no copy reaches the sealed length. */
  readonly unreached: readonly UnreachedSegment[];
  /** For a dry run: the running nodes whose copies would change. Absent if there are none. */
  readonly runningNodes?: readonly string[];
  readonly summary: Readonly<Record<SealOutcome, number>>;
  readonly errors: readonly Problem[];
  /** Absent if no backup was made or reused. */
  readonly run?: UndoableRun;
}

/** Callbacks and services supplied by the caller. */
export interface SettleListener extends SessionListener, SettleServices {
  /** Called before a topic under legal hold is changed. */
  readonly legalHold?: (topic: string) => void;
  /** Receives the warnings about the batch before any write, and then those about the removed records. */
  readonly warn?: ((text: string) => void) | undefined;
  /** Reports options that match nothing, before any write. */
  readonly note?: (text: string) => void;
}

/**
 * Runs `settleBatch` on log directories of this host, and holds their locks meanwhile.
 * Signals are handled between copies and during reads, never during a change.
 *
 * @throws InvalidInputError for invalid input.
 * @throws RefusedError if the quarantine is inside a log directory.
 */
export async function settleLocalNodes(
  disk: Disk,
  request: SettleRequest,
  listener: SettleListener,
): Promise<SettleResult> {
  const { inputs, apply, dropRot, run, assumeStopped } = request;
  const { nodes, ignoreFormat = false } = inputs;

  // The format is checked later, when the session acquires each log directory.
  checkNodeRoots(disk, nodes, { ignoreFormat: true });
  const roots = nodes.map(({ root }) => root);
  const quarantine =
    request.quarantine === null ? null : resolveNewQuarantine(disk, request.quarantine, roots);
  const options = { apply, dropRot, run, assumeStopped, quarantine };

  const session = new WriteSession(disk, { assumeStopped, ignoreFormat }, listener);
  try {
    // A log directory that cannot be acquired blocks only its own copies.
    const access = session.acquire(nodes, { apply, usesNames: true });
    const cluster: SettleCluster = {
      inputs,
      accessByNode: new Map([...access].map(([node, one]) => [node, one.accessError === null])),
      settleCopies: (items) => settleCopies(disk, access, items, options, listener),
    };
    return await settleBatch(disk, request, cluster, listener);
  } finally {
    session.close();
  }
}

/**
 * Selects one batch on local or remote nodes. Truncates each of its copies to the sealed length and fences it, or
 * reports why it cannot.
 */
export async function settleBatch(
  disk: Disk,
  request: SettleRequest,
  cluster: SettleCluster,
  listener: SettleListener,
): Promise<SettleResult> {
  const batch = await readSteadyBatch(disk, request, cluster, listener);
  for (const warning of sealWarnings(batch.volumeFindings)) listener.warn?.(warning);

  const items = batch.copies.map((checked) => permitOrRefuse(checked, request, listener));
  const settled = await batch.cluster.settleCopies(items);

  const verdicts = new Map(
    batch.copies.map((one) => [copyName(one.copy), one.truncationRefusal ?? one.verdict]),
  );
  const results = settled.results.map((one) => withVerdict(one, verdicts.get(copyName(one))));
  const outcomes = results.map(({ outcome }) => outcome);

  for (const loss of operatorSealLosses({ applied: request.apply, results })) listener.warn?.(loss);

  // A dry run works on a running node, but says that `--apply` would not.
  const runningNodes = request.apply ? [] : runningOwners(disk, batch.cluster.inputs, results);

  return {
    applied: request.apply,
    results,
    ...batch.counts,
    ...batch.sizeFindings,
    unowned: batch.unowned,
    ...batch.volumeFindings,
    unreached: lastingUnreached(batch, results),
    ...(runningNodes.length > 0 && { runningNodes }),
    ...(settled.predictedRefusal && { predictedRefusal: settled.predictedRefusal }),
    summary: countsOf(SEAL_OUTCOMES, outcomes),
    errors: [...batch.errors, ...settled.errors],
    ...request.run?.result(),
  };
}

/** A copy keeps the permit of `authorize` only if neither its saved batch nor the prompt rules it out. */
function permitOrRefuse(
  { copy, verdict, truncationRefusal, refusal: savedRefusal }: CheckedCopy,
  { apply, preview }: SettleRequest,
  listener: SettleListener,
): WorkItem {
  if (verdict.kind === 'refused') return { copy, refusal: blockerOf(verdict) };
  if (savedRefusal) return { copy, refusal: savedRefusal };

  // After a prompt, only the changes that the operator saw may be made.
  const unconfirmed = preview?.review(apply, copyName(copy), copy);
  if (unconfirmed) return { copy, refusal: toProblem(copy.segment, unconfirmed) };

  if (verdict.legalHold !== null) listener.legalHold?.(verdict.legalHold);
  const ifTruncated = truncationRefusal && blockerOf(truncationRefusal);
  return { copy, permit: verdict.permit, ifTruncated };
}

function blockerOf(refusal: Refusal): Blocker {
  const { code, message, exitCode } = refusalOf(refusal);
  return { code, message, exitCode, ...(refusal.advice && { advice: refusal.advice }) };
}

function lastingUnreached(
  { source, transientUnreached }: SteadyBatch,
  results: readonly CopyResult[],
): UnreachedSegment[] {
  const unreached = unreachedAfter(source, results);
  return unreached.filter(({ segment }) => !transientUnreached.includes(segment));
}

/** The running nodes that have a copy with planned changes. */
function runningOwners(
  disk: Disk,
  { remoteMeasurement, nodes }: OverrunInputs,
  results: readonly CopyResult[],
): string[] {
  const changing = results.filter(({ changedFiles }) => changedFiles > 0);
  const owners = new Set(changing.map(({ replica }) => replica));

  const localOwners = nodes.filter(({ node }) => owners.has(node));
  const activities = remoteMeasurement?.activities ?? observeNodes(disk, localOwners);
  return nodesThatAre('running', activities).filter((node) => owners.has(node));
}
