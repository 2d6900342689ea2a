/*
 * `malachi settle` removes overruns. It locks the log directories, selects copies from the metadata
 * or a saved plan, and rejects seals that may be stale. seal-copies.ts then quarantines each
 * overrun, and truncates and fences the copy.
 */
import { countsOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { SEAL_OUTCOMES, type SealOutcome } from '../../policy/seal/seal-decision.js';
import type { UnreachedSegment } from '../../policy/seal/seal-standing.js';
import { checkNodeRoots } from '../../engine/cluster/nodes.js';
import type { OverrunInputs } from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import {
  sealCopies,
  type SealedCopies,
  type SealOptions,
  type SealServices,
} from './seal-copies.js';
import type { SealResult } from './seal-result.js';
import {
  workFromInputs,
  workFromOverrunPlan,
  refusal,
  type OverrunFindings,
  type SettleWork,
  type BatchCounts,
  type AccessByNode,
  type PendingCopy,
  type WorkItem,
} from './settle-work.js';
import {
  WriteSession,
  type SessionListener,
  type NodeAccess,
} from '../../engine/commit/write-session.js';
import { MetadataCheck, type ClusterFiles } from '../../policy/metadata/check-metadata.js';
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
import { withRaftDirectories } from '../../engine/raft/raft-sources.js';

export interface SettleRequest extends SealOptions {
  readonly inputs: OverrunInputs;
  /** Path of a saved plan to follow, instead of planning now. */
  readonly plan: string | null;
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata?: readonly string[] | undefined;
  readonly all: boolean;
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
export interface SettleListener extends SessionListener, SealServices {
  /** Called before a topic under legal hold is changed. */
  readonly legalHold?: (topic: string) => void;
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
    request.quarantine === null ? null : resolveNewQuarantine(disk, request.quarantine, roots);

  const session = new WriteSession(disk, { assumeUnused, ignoreFormat }, listener);
  try {
    const access = session.acquire(withRaftDirectories(disk, nodes, inputs.metadata), {
      apply,
      usesNames: true,
    });
    const cluster: SettleCluster = {
      nodes: new Map([...access].map(([node, { accessError }]) => [node, accessError === null])),
      withFiles: async (check) => check(await localFiles(disk, access.values())),
      seal: (items) => sealCopies(disk, access, items, { ...request, quarantine }, listener),
    };
    return await settleCluster(disk, request, cluster, listener);
  } finally {
    session.close();
  }
}

async function localFiles(disk: Disk, nodes: Iterable<NodeAccess>): Promise<ClusterFiles> {
  const listings = new Map<string, RootListing>();
  for (const { node, realRoot, readable } of nodes) {
    if (readable) listings.set(node, await RootListing.of(disk, realRoot, ANY_FORMAT));
  }
  return clusterFiles(disk, listings);
}

/** The nodes of one run, on this host or on others. */
export interface SettleCluster {
  readonly nodes: AccessByNode;
  /** @param check must be pure, because it may be repeated. */
  withFiles<T>(check: (files: ClusterFiles) => T): Promise<T>;
  seal(items: readonly WorkItem[]): Promise<SealedCopies>;
}

/** Selects a batch, checks it against the files and has the cluster settle it. */
export async function settleCluster(
  disk: Disk,
  request: SettleRequest,
  cluster: SettleCluster,
  { progress, legalHold }: SettleListener,
): Promise<SettleResult> {
  const { inputs, plan, apply, trustMetadata } = request;
  const planned =
    plan === null
      ? await workFromInputs(disk, inputs, cluster.nodes, { ...request, progress })
      : workFromOverrunPlan(disk, plan, inputs, cluster.nodes);
  const work = await cluster.withFiles((files) => guardWork(planned, files, trustMetadata));
  for (const { copy } of work.items) {
    const entry = work.metadata?.byName.get(copy.segment);
    if (entry?.legalHold) legalHold?.(entry.topic);
  }
  const { results, errors } = await cluster.seal(work.items);
  const outcomes = results.map(({ outcome }) => outcome);
  return {
    applied: apply,
    results,
    ...work.counts,
    ...work.findings,
    unreached: work.unreached?.(results) ?? null,
    summary: countsOf(SEAL_OUTCOMES, outcomes),
    errors: [...work.errors, ...errors],
    ...request.run?.result(),
  };
}

/**
 * Refuses copies whose recorded seal may be stale, and reports active segments that may have been
 * sealed after the metadata was saved.
 */
function guardWork(
  work: SettleWork,
  files: ClusterFiles,
  trusted: readonly string[] = [],
): SettleWork {
  const check = work.metadata && new MetadataCheck(work.metadata, files);
  const planned = new Map(work.plannedSeals.map((context) => [context.segment, context]));
  const doubtAbout = ({ segment, seal }: PendingCopy): StalenessReason | null => {
    if (isTrusted(segment, trusted, work.metadata)) return null;
    if (check) return check.stalenessOf(segment);
    const context = planned.get(segment);
    return context ? checkSeal(seal, context, files.copiesOf) : null;
  };
  const items = work.items.map((item) => {
    const reason = item.conflict ? null : doubtAbout(item.copy);
    if (reason === null) return item;
    const text = refusalText(item.copy.segment, reason, work.metadata);
    return { ...item, doubt: refusal('EMETADATA', text) };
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
