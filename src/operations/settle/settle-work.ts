import { groupBy } from '../../basics/lists.js';
import { renderCopyKey, copyName } from '../../control-plane/copy-key.js';
import { parseOverrunPlan, type PlannedAction } from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError } from '../../errors.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import {
  standingOnceSettled,
  type CopyAtSeal,
  type UnreachedSegment,
} from '../../policy/seal/seal-standing.js';
import { sealOf } from '../../policy/seal/seal-decision.js';
import { findUnreached } from '../../policy/seal/unreached-segments.js';
import type { CopyToSeal } from './plan-copy.js';
import type { SealResult } from './seal-result.js';
import { readText } from '../../engine/cluster/metadata.js';
import { readClusterState } from '../../engine/cluster/cluster-state.js';
import {
  measureInputs,
  planMeasured,
  type OverrunPlanResult,
  type OverrunInputs,
  type Measured,
} from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { Permit, SavedSeal } from '../../policy/metadata/authorize.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';
import type { SkipCounts, SkippedCopy } from '../../policy/seal/skipped-copies.js';

/** A reason to reject a copy without reading it. */
export type Blocker = Omit<Problem, 'path'>;

/** A copy to settle whose directory has not been located yet. */
export type PendingCopy = Omit<CopyToSeal, 'logRoot' | 'directory'>;

/** One copy of a batch with its verdict, as plain data. */
export type WorkItem = { readonly copy: PendingCopy } & (
  { readonly permit: Permit } | { readonly refusal: Blocker }
);

/** Findings about copies that this run does not change. */
export interface OverrunFindings {
  /** Counts of short copies and of fences without a recorded seal; `null` with a saved plan. */
  readonly shortCopies: number | null;
  readonly orphanedFences: number | null;
  /** The copies and segments that were not compared with a seal. Empty with a saved plan. */
  readonly skipped: readonly SkippedCopy[];
  readonly skippedByReason: SkipCounts;
  /** Overrun copies on the given nodes that no batch covers. */
  readonly skippedOverruns: number;
  /** Per-node counts of a saved plan's copies on nodes that were not given. */
  readonly elsewhere: readonly CopiesOfNode[];
}

export interface CopiesOfNode {
  readonly replica: string;
  readonly copies: number;
}

export interface BatchCounts {
  /** Cursor for the next batch; `null` if this batch is empty. */
  readonly nextAfter: string | null;
  /** The batch reaches the end of the list. */
  readonly isLast?: true;
  /** Number of copies left for later batches. */
  readonly remaining: number;
  /** Number of copies compared with their seal; `null` with a saved plan. */
  readonly measured: number | null;
  /** Number of segments skipped because a replica's node was not given. */
  readonly waiting: number;
}

export interface SettleWork extends Pick<Measured, 'state' | 'listings'> {
  readonly copies: readonly { readonly copy: PendingCopy; readonly saved?: SavedSeal }[];
  readonly counts: BatchCounts;
  readonly findings: OverrunFindings;
  /** Lists the segments in which no copy reaches the sealed length; `null` with a saved plan. */
  readonly unreached: ((results: readonly SealResult[]) => UnreachedSegment[]) | null;
  /** Errors that prevented copies from being planned. */
  readonly errors: readonly Problem[];
}

/** The nodes whose copies can be selected, and whether each passed the access checks. */
export type AccessByNode = ReadonlyMap<string, boolean>;

/**
 * Selects the copies of a saved plan that are on the given nodes.
 *
 * @param limit an explicit `--batch-size`.
 * @throws InvalidInputError if the plan is invalid, only covers other nodes, or exceeds `limit`.
 */
export function workFromOverrunPlan(
  disk: Disk,
  planPath: string,
  inputs: OverrunInputs,
  accessByNode: AccessByNode,
  limit = Infinity,
): SettleWork {
  const batch = parseOverrunPlan({ name: planPath, text: readText(disk, planPath) });
  const elsewhere = copiesElsewhere(batch.actions, accessByNode);
  if (batch.actions.length > 0 && !batch.actions.some(({ replica }) => accessByNode.has(replica))) {
    const planNodes = elsewhere.map(({ replica }) => replica).join(', ');
    const ownNodes = [...accessByNode.keys()].map((node) => JSON.stringify(node)).join(', ');
    throw new InvalidInputError(
      `${planPath}: the batch is for ${planNodes}, but the given nodes are ${ownNodes}. Name each log directory with --node NAME=LOG_DIR`,
    );
  }
  const state = readClusterState(disk, inputs, inputs.nodes);
  const contexts = new Map(batch.seals?.map((context) => [context.segment, context]));
  const copies = batch.actions
    .filter(({ replica }) => accessByNode.has(replica))
    .map(plannedCopy)
    .map((copy) => ({
      copy,
      saved: {
        replica: copy.replica,
        seal: copy.seal,
        context: contexts.get(copy.segment) ?? null,
      },
    }));
  if (copies.length > limit)
    throw new InvalidInputError(
      `--batch-size ${limit}: ${planPath} has ${copies.length} copies for these nodes. Plan again with that batch size, or omit the option`,
    );
  const { nextAfter, isLast, remaining, refusedOn } = batch;
  return {
    copies,
    state,
    listings: new Map(),
    counts: {
      nextAfter,
      ...(isLast && { isLast }),
      remaining: Number(remaining),
      measured: null,
      waiting: 0,
    },
    findings: {
      shortCopies: null,
      orphanedFences: null,
      skipped: [],
      skippedByReason: {},
      skippedOverruns: refusedOn.filter((node) => accessByNode.has(node)).length,
      elsewhere,
    },
    unreached: null,
    errors: inputs.measured?.errors ?? [],
  };
}

function copiesElsewhere(
  actions: readonly PlannedAction[],
  accessByNode: AccessByNode,
): CopiesOfNode[] {
  return [...groupBy(actions, ({ replica }) => replica)]
    .filter(([replica]) => !accessByNode.has(replica))
    .map(([replica, { length }]) => ({ replica, copies: length }))
    .sort((a, b) => compareUtf8(a.replica, b.replica));
}

export interface BatchOptions {
  /** Ignore the batch size. */
  readonly all: boolean;
  /** Discard rot. Copies previously confirmed with rot are selected again. */
  readonly dropRot: boolean;
  readonly progress?: Progress | undefined;
  readonly note?: ((text: string) => void) | undefined;
}

/**
 * Plans from metadata and log directories: interrupted settles first, then one batch.
 *
 * @throws InvalidInputError for a `--failed` copy that may be a typo.
 */
export async function workFromInputs(
  disk: Disk,
  inputs: OverrunInputs,
  accessByNode: AccessByNode,
  { all, dropRot, progress, note }: BatchOptions,
): Promise<SettleWork> {
  const measurement = await measureInputs(disk, inputs, progress);
  const { snapshot, supplied } = measurement;
  const unmatched = unmatchedOptions(measurement.metadata, inputs.failed, inputs.trustMetadata);
  for (const { message, isUnsafe } of unmatched) {
    if (isUnsafe) throw new InvalidInputError(message);
    note?.(message);
  }
  const failedKeys = new Set(inputs.failed.map(renderCopyKey));
  const unfinished = interruptedCopies(snapshot, supplied, accessByNode).filter(
    (copy) => !failedKeys.has(copyName(copy)),
  );
  const unfinishedKeys = new Set(unfinished.map(copyName));
  const result = planMeasured(measurement, {
    ...inputs,
    batchSize: all ? Number.MAX_SAFE_INTEGER : inputs.batchSize,
    dropRot,
    selects: (copy) => accessByNode.has(copy.replica) && !unfinishedKeys.has(copyName(copy)),
  });
  const { actions, nextAfter, isLast, skipped, skippedByReason, skippedOverruns } = result;
  return {
    copies: [...unfinished, ...actions.map(plannedCopy)].map((copy) => ({ copy })),
    state: measurement.state,
    listings: measurement.listings,
    counts: {
      nextAfter,
      ...(isLast && { isLast }),
      remaining: result.remaining,
      measured: result.measured,
      waiting: inputs.partial ? 0 : waitingSegments(result),
    },
    findings: {
      shortCopies: result.short.length,
      orphanedFences: result.orphanedFences.length,
      skipped,
      skippedByReason,
      skippedOverruns,
      elsewhere: [],
    },
    unreached: (results) => {
      const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
      return findUnreached(snapshot, nodes, settledStates(snapshot, results));
    },
    errors: result.errors,
  };
}

/** The state of each examined copy after settling, by copy key. */
function settledStates(
  snapshot: Snapshot,
  results: readonly SealResult[],
): Map<string, CopyAtSeal> {
  const standings = new Map<string, CopyAtSeal>();
  for (const result of results) {
    const { outcome, heldRecords, byteSize: keptBytes, segment } = result;
    const listing = snapshot.byName.get(segment);
    if (heldRecords === null || keptBytes === null || listing?.state !== 'sealed') continue;
    const decision = { outcome, heldRecords, keptBytes };
    standings.set(copyName(result), standingOnceSettled(decision, sealOf(listing)));
  }
  return standings;
}

function waitingSegments({ skipped }: OverrunPlanResult): number {
  const waitingCopies = skipped.filter(({ reason }) => reason === 'replica_not_supplied');
  return new Set(waitingCopies.map(({ segment }) => segment)).size;
}

function plannedCopy(action: PlannedAction): PendingCopy {
  const { replica, segment, startOffset, endOffset, recordedBytes, storedBytes } = action;
  const seal = { startOffset, endOffset, byteSize: recordedBytes };
  return { replica, segment, seal, plannedBytes: storedBytes };
}

/** Selects the copy regardless of its size, if the metadata lists the segment as sealed. */
function sealedCopy(snapshot: Snapshot, { replica, segment }: CopyName): PendingCopy[] {
  const listing = snapshot.byName.get(segment);
  if (listing?.state !== 'sealed') return [];
  return [{ replica, segment, seal: sealOf(listing), plannedBytes: null }];
}

/** Lists the copies with an interrupted settle. An invalid intent marker is handled when the copy is read. */
function interruptedCopies(
  snapshot: Snapshot,
  nodes: Measured['supplied'],
  accessByNode: AccessByNode,
): PendingCopy[] {
  return nodes.flatMap(({ node: replica, settling = [] }) =>
    (accessByNode.get(replica) === true ? settling : []).flatMap(({ segment, endOffset }) =>
      sealedCopy(snapshot, { replica, segment }).filter(
        ({ seal }) => endOffset === null || endOffset === seal.endOffset,
      ),
    ),
  );
}
