/*
 * `malachi settle` removes overruns. It locks the log directories. read-batch.ts selects copies from the
 * metadata or a saved plan, and asks `authorize` about each seal. seal-copies.ts then quarantines each
 * overrun, and truncates and fences the copy. The copies that one run selects are its batch.
 */
import { countsOf } from '../../basics/lists.js';
import { copyName } from '../../control-plane/copy-key.js';
import { sealWarnings } from '../../control-plane/lost-safeguards.js';
import type { Disk } from '../../disk/disk.js';
import type { OverrunInputs } from '../../engine/assess/plan-overrun.js';
import { refusalOf } from '../../engine/cluster/cluster-files.js';
import { checkNodeRoots } from '../../engine/cluster/nodes.js';
import { observeNodes } from '../../engine/cluster/running-nodes.js';
import type { Previewed } from '../../engine/commit/preview.js';
import { WriteSession, type SessionListener } from '../../engine/commit/write-session.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { BatchFindings } from '../../policy/metadata/batch-findings.js';
import { nodesThatAre } from '../../policy/rejoin/situation.js';
import { SEAL_OUTCOMES, type SealOutcome } from '../../policy/seal/seal-decision.js';
import type { UnreachedSegment } from '../../policy/seal/seal-standing.js';
import {
  readSteadyBatch,
  type BatchRequest,
  type SettleCluster,
  type UnownedOffsets,
} from './read-batch.js';
import { sealCopies, type SealCopiesOptions, type SealServices } from './seal-copies.js';
import type { SealResult } from './seal-result.js';
import { withVerdict } from './with-verdict.js';
import type { BatchCounts, OverrunFindings, WorkItem } from './settle-work.js';

export interface SettleRequest extends SealCopiesOptions, BatchRequest, Previewed {
  readonly inputs: OverrunInputs;
}

export interface SettleResult extends OverrunFindings, BatchCounts, BatchFindings {
  readonly applied: boolean;
  readonly results: readonly SealResult[];
  /** Gaps in the metadata: offsets that follow a sealed segment and belong to no other segment. */
  readonly unowned: readonly UnownedOffsets[];
  /** Segments in which no copy reaches the sealed length; `null` with a saved plan. */
  readonly unreached: readonly UnreachedSegment[] | null;
  /** For a dry run: the running nodes whose copies would change. Absent if there are none. */
  readonly runningNodes?: readonly string[];
  readonly summary: Readonly<Record<SealOutcome, number>>;
  readonly errors: readonly Problem[];
  /** Absent if no backup was made or reused. */
  readonly run?: UndoableRun;
}

/** Callbacks and services supplied by the caller. */
export interface SettleListener extends SessionListener, SealServices {
  /** Called before a topic under legal hold is changed. */
  readonly legalHold?: (topic: string) => void;
  /** Receives the warnings about the batch, before any write. */
  readonly warn?: ((text: string) => void) | undefined;
  /** Reports options that match nothing, before any write. */
  readonly note?: (text: string) => void;
}

/**
 * Truncates each selected copy to its sealed length and fences it, or reports why it cannot.
 * Signals are handled between copies and during reads, never during a change.
 *
 * @throws InvalidInputError for invalid input.
 * @throws RefusedError if the quarantine is inside a log directory.
 */
export async function settle(
  disk: Disk,
  request: SettleRequest,
  listener: SettleListener,
): Promise<SettleResult> {
  const { inputs, apply, dropRot, run, assumeUnused } = request;
  const { nodes, ignoreFormat = false } = inputs;
  // The format is checked later, when the session acquires each log directory.
  checkNodeRoots(disk, nodes, { ignoreFormat: true });
  const roots = nodes.map(({ root }) => root);
  const quarantine =
    request.quarantine === null ? null : resolveNewQuarantine(disk, request.quarantine, roots);

  const session = new WriteSession(disk, { assumeUnused, ignoreFormat }, listener);
  try {
    const access = session.acquire(nodes, {
      apply,
      usesNames: true,
    });
    const cluster: SettleCluster = {
      inputs,
      nodes: new Map([...access].map(([node, { accessError }]) => [node, accessError === null])),
      seal: (items) =>
        sealCopies(
          disk,
          access,
          items,
          { apply, dropRot, run, assumeUnused, quarantine },
          listener,
        ),
    };
    return await settleCluster(disk, request, cluster, listener);
  } finally {
    session.close();
  }
}

/** Selects a batch, checks it against the files and has the cluster settle it. */
export async function settleCluster(
  disk: Disk,
  request: SettleRequest,
  initial: SettleCluster,
  listener: SettleListener,
): Promise<SettleResult> {
  const { apply } = request;
  const batch = await readSteadyBatch(disk, request, initial, listener);
  const { cluster, verdicts } = batch;
  for (const warning of sealWarnings(batch.findings)) listener.warn?.(warning);

  // A verdict is the result of `authorize` for one copy: a permit to change the copy, or a refusal.
  const items = verdicts.map(({ copy, verdict, refusal }): WorkItem => {
    if (verdict.kind === 'refused')
      return { copy, refusal: toProblem(copy.segment, refusalOf(verdict)) };
    if (refusal) return { copy, refusal };
    const unconfirmed = request.preview?.review(apply, copyName(copy), copy);
    if (unconfirmed) return { copy, refusal: toProblem(copy.segment, unconfirmed) };
    if (verdict.legalHold !== null) listener.legalHold?.(verdict.legalHold);
    return { copy, permit: verdict.permit };
  });
  const sealed = await cluster.seal(items);
  const verdictOn = new Map(verdicts.map(({ copy, verdict }) => [copyName(copy), verdict]));
  const results = sealed.results.map((result) =>
    withVerdict(result, verdictOn.get(copyName(result))),
  );

  const runningNodes = apply ? [] : runningOwners(disk, cluster.inputs, results);
  const outcomes = results.map(({ outcome }) => outcome);
  return {
    applied: apply,
    results,
    ...batch.counts,
    ...batch.sizeFindings,
    unowned: batch.unowned,
    ...batch.findings,
    unreached: batch.unreached?.(results) ?? null,
    ...(runningNodes.length > 0 && { runningNodes }),
    summary: countsOf(SEAL_OUTCOMES, outcomes),
    errors: [...batch.errors, ...sealed.errors],
    ...request.run?.result(),
  };
}

function runningOwners(
  disk: Disk,
  { measured, nodes }: OverrunInputs,
  results: readonly SealResult[],
): string[] {
  const owners = new Set(
    results.flatMap(({ replica, changedFiles }) => (changedFiles > 0 ? replica : [])),
  );
  const local = nodes.filter(({ node }) => owners.has(node));
  const activities = measured?.activities ?? observeNodes(disk, local);
  return nodesThatAre('running', activities).filter((node) => owners.has(node));
}
