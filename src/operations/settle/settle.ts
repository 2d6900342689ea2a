/*
 * `malachi settle` removes overruns. It locks the log directories, selects copies from the metadata
 * or a saved plan, and rejects seals that may be stale. Jobs read the copies; the calling thread
 * then quarantines the overrun, truncates and fences one copy at a time.
 */
import { countsOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { SEAL_OUTCOMES, type SealOutcome } from '../../policy/seal/seal-decision.js';
import type { UnreachedSegment } from '../../policy/seal/seal-standing.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { clearLeftovers } from '../../engine/commit/leftovers.js';
import { checkNodeRoots } from '../../engine/cluster/nodes.js';
import type { CopyToSeal } from './plan-copy.js';
import { settleJob, type SettleInput } from './settle-job.js';
import type { Job } from '../../engine/runtime/job-queue.js';
import { inProcessRunner, type JobRunner } from '../../engine/runtime/jobs.js';
import type { OverrunInputs } from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { totalBytes, withProgress, type Progress } from '../../engine/runtime/progress.js';
import type { CurrentRun, UndoableRun } from '../../engine/quarantine/current-run.js';
import { resolveQuarantine } from '../../engine/quarantine/quarantine-place.js';
import { sealAsPlanned } from './seal-at.js';
import { failedResult, type SealResult } from './seal-result.js';
import {
  workFromInputs,
  workFromOverrunPlan,
  type OverrunFindings,
  type SettleWork,
  type BatchCounts,
} from './settle-work.js';
import {
  WriteSession,
  type SessionListener,
  type NodeAccess,
} from '../../engine/commit/write-session.js';
import { RefusedError } from '../../errors.js';
import { MetadataCheck } from '../../policy/metadata/check-metadata.js';
import { checkSeal } from '../../policy/metadata/check-seal.js';
import {
  STALENESS_TEXT,
  refusalText,
  isTrusted,
  type StalenessReason,
} from '../../policy/metadata/staleness.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import { clusterFiles, metadataProblem } from '../../engine/cluster/cluster-files.js';

export interface SettleRequest {
  readonly inputs: OverrunInputs;
  /** Path of a saved plan to follow, instead of planning now. */
  readonly plan: string | null;
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata?: readonly string[] | undefined;
  readonly apply: boolean;
  readonly all: boolean;
  readonly dropRot: boolean;
  /** Unresolved path of the quarantine for truncated data; `null` disables the backup. */
  readonly quarantine: string | null;
  /** The run to record in the quarantine. */
  readonly run?: CurrentRun | undefined;
  readonly assumeUnused: boolean;
}

export interface SettleResult extends OverrunFindings, BatchCounts {
  readonly applied: boolean;
  readonly results: readonly SealResult[];

  /** Segments in which no copy reaches the sealed length; `null` with a saved plan. */
  readonly unreached: readonly UnreachedSegment[] | null;
  readonly summary: Readonly<Record<SealOutcome, number>>;
  readonly errors: readonly Problem[];
  /** Absent if no backup was made or reused. */
  readonly run?: UndoableRun;
}

/** Callbacks and services supplied by the caller. */
export interface SettleListener extends SessionListener {
  /** Called before a topic under legal hold is changed. */
  readonly legalHold?: (topic: string) => void;
  readonly progress?: Progress | undefined;
  /** Runs the read jobs. Defaults to the calling thread. */
  readonly runner?: JobRunner;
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
  const { inputs, apply, assumeUnused } = request;
  const { nodes, ignoreFormat = false } = inputs;
  checkNodeRoots(disk, nodes, { ignoreFormat: true });
  const roots = nodes.map(({ root }) => root);
  const quarantine =
    request.quarantine === null ? null : resolveQuarantine(disk, request.quarantine, roots);

  const session = new WriteSession(disk, listener);
  try {
    const accessByNode = session.acquire(nodes, { apply, assumeUnused, ignoreFormat });
    const planned =
      request.plan === null
        ? await workFromInputs(disk, inputs, accessByNode, {
            ...request,
            progress: listener.progress,
          })
        : await workFromOverrunPlan(disk, request.plan, inputs.metadata, accessByNode);
    const work = await guardWork(
      disk,
      planned,
      accessByNode.values(),
      request.trustMetadata,
      listener.legalHold,
    );
    const results = await sealAll(disk, work, { ...request, quarantine }, listener);

    const errors = [...work.errors];
    for (const { copy, blocker } of work.items) {
      if (!blocker) clearLeftovers(disk, copy, request, errors);
    }
    const head = { applied: apply, results, ...work.counts, ...work.findings };
    const unreachedSegments = work.unreached?.(results) ?? null;
    const summary = countsOf(
      SEAL_OUTCOMES,
      results.map(({ outcome }) => outcome),
    );
    return { ...head, unreached: unreachedSegments, summary, errors, ...request.run?.result() };
  } finally {
    session.close();
  }
}

async function sealAll(
  disk: Disk,
  { items }: SettleWork,
  options: SettleRequest,
  { progress, runner = inProcessRunner(disk, progress) }: SettleListener,
): Promise<SealResult[]> {
  const results: SealResult[] = [];
  const jobs = items
    .filter(({ blocker }) => !blocker)
    .map(({ copy }) => jobOf(copy, options.dropRot));
  await withProgress(progress, totalBytes(jobs), 'bytes', async () => {
    const outcomes = runner.run(settleJob, jobs);
    try {
      for (const { copy, blocker } of items) {
        await yieldToEventLoop();
        const outcome = blocker ? null : (await outcomes.next()).value;
        const problem = blocker ?? (outcome?.ok === false ? outcome.problem : null);
        if (problem) results.push(failedResult(disk, copy, problem));
        if (problem || outcome?.ok !== true) continue;
        results.push(sealAsPlanned(disk, copy, outcome.value, options));
      }
    } finally {
      await outcomes.return();
    }
  });
  return results;
}

/** Progress weight of a copy whose size is unknown. */
const UNMEASURED_BYTES = 0n;

function jobOf(copy: CopyToSeal, dropRot: boolean): Job<SettleInput> {
  const bytes = Number(copy.plannedBytes ?? UNMEASURED_BYTES);
  return { path: copy.directory, bytes, input: { copy, dropRot } };
}

/**
 * Refuses copies whose recorded seal may be stale, and reports active segments that may have been
 * sealed after the metadata was saved.
 */
async function guardWork(
  disk: Disk,
  work: SettleWork,
  nodes: Iterable<NodeAccess>,
  trusted: readonly string[] = [],
  onLegalHold?: (topic: string) => void,
): Promise<SettleWork> {
  const listings = new Map<string, RootListing>();
  for (const { node, realRoot, readable } of nodes) {
    if (readable) listings.set(node, await RootListing.of(disk, realRoot, ANY_FORMAT));
  }
  const files = clusterFiles(disk, listings);
  const check = work.metadata && new MetadataCheck(work.metadata, files);
  const planned = new Map(work.plannedSeals.map((context) => [context.segment, context]));
  const doubtAbout = ({ segment, seal }: CopyToSeal): StalenessReason | null => {
    if (isTrusted(segment, trusted, work.metadata)) return null;
    if (check) return check.stalenessOf(segment);
    const context = planned.get(segment);
    return context ? checkSeal(seal, context, files.copiesOf) : null;
  };
  const items = work.items.map((item) => {
    const doubt = item.blocker ? null : doubtAbout(item.copy);
    const entry = work.metadata?.byName.get(item.copy.segment);
    if (entry?.legalHold) onLegalHold?.(entry.topic);
    if (doubt === null) return item;
    return {
      ...item,
      blocker: new RefusedError('EMETADATA', refusalText(item.copy.segment, doubt, work.metadata)),
    };
  });
  const rolled = work.activeSegments
    .filter(
      (name) => !isTrusted(name, trusted, work.metadata) && check?.stalenessOf(name) === 'rolled',
    )
    .map((name) =>
      metadataProblem(
        name,
        `${name} ${STALENESS_TEXT.rolled}. Refresh the metadata with "malachi metadata"`,
      ),
    );
  return { ...work, items, errors: [...work.errors, ...rolled] };
}
