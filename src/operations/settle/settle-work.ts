import { groupBy } from '../../basics/lists.js';
import { renderCopyKey, copyName } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import {
  parseOverrunPlan,
  type PlannedAction,
  type SealContext,
} from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isExpected, orNull, RefusedError } from '../../errors.js';
import type { OffsetRange } from '../../policy/common/offset-ranges.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import {
  standingOnceSettled,
  type CopyAtSeal,
  type UnreachedSegment,
} from '../../policy/seal/seal-standing.js';
import { sealOf } from '../../policy/seal/seal-decision.js';
import { findUnreached } from '../../policy/seal/unreached-segments.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import type { CopyToSeal } from './plan-copy.js';
import type { SealResult } from './seal-result.js';
import { readSettlingMarker } from '../../engine/commit/intent-markers.js';
import { readMetadata, readText } from '../../engine/cluster/metadata.js';
import {
  measureInputs,
  planMeasured,
  type OverrunPlanResult,
  type OverrunInputs,
} from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { NodeAccess } from '../../engine/commit/write-session.js';
import { endOffset } from '../../control-plane/listed-segment.js';

/** One copy to settle. If `blocker` is set, the copy is rejected without being read. */
export interface WorkItem {
  readonly copy: CopyToSeal;
  readonly blocker: Omit<Problem, 'path'> | null;
}

/** Findings about copies that this run does not change. */
export interface OverrunFindings {
  /** Counts of short copies and of fences without a recorded seal; `null` with a saved plan. */
  readonly shortCopies: number | null;
  readonly orphanedFences: number | null;
  /** Offsets after a segment's sealed end that the metadata assigns to no other segment. */
  readonly unowned: readonly (OffsetRange & { readonly segment: string })[];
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
  /** Number of copies left for later batches. */
  readonly remaining: number;
  /** Number of copies compared with their seal; `null` with a saved plan. */
  readonly measured: number | null;
  /** Number of segments skipped because a replica's node was not given. */
  readonly waiting: number;
}

export interface SettleWork {
  readonly items: readonly WorkItem[];
  readonly metadata: Snapshot | null;
  readonly plannedSeals: readonly SealContext[];
  /** Selected segments that were skipped because the metadata lists them as active. */
  readonly activeSegments: readonly string[];
  readonly counts: BatchCounts;
  readonly findings: OverrunFindings;
  /** Lists the segments in which no copy reaches the sealed length; `null` with a saved plan. */
  readonly unreached: ((results: readonly SealResult[]) => UnreachedSegment[]) | null;
  /** Errors that prevented copies from being planned. */
  readonly errors: readonly Problem[];
}

type AccessByNode = ReadonlyMap<string, NodeAccess>;

/** A copy to settle whose directory has not been located yet. */
type PendingCopy = Omit<CopyToSeal, 'logRoot' | 'directory'>;

/**
 * Selects the copies of a saved plan that are on the given nodes.
 *
 * @throws InvalidInputError if the plan is invalid or only covers other nodes.
 */
export async function workFromOverrunPlan(
  disk: Disk,
  planPath: string,
  metadata: readonly string[],
  accessByNode: AccessByNode,
): Promise<SettleWork> {
  const batch = parseOverrunPlan({ name: planPath, text: readText(disk, planPath) });
  const elsewhere = copiesElsewhere(batch.actions, accessByNode);
  if (batch.actions.length > 0 && !batch.actions.some(({ replica }) => accessByNode.has(replica))) {
    const planNodes = elsewhere.map(({ replica }) => replica).join(', ');
    const ownNodes = [...accessByNode.keys()].map((node) => JSON.stringify(node)).join(', ');
    throw new InvalidInputError(
      `${planPath}: expected a --node that the plan is for (${planNodes}), found ${ownNodes}`,
    );
  }
  const snapshot = metadata.length > 0 ? readMetadata(disk, metadata) : null;
  const ownActions = batch.actions.filter(({ replica }) => accessByNode.has(replica));
  const items = (await locate(disk, accessByNode, ownActions.map(plannedCopy))).map(
    ({ copy, blocker }) => {
      return { copy, blocker: (snapshot && metadataConflict(copy, snapshot)) ?? blocker };
    },
  );
  const { nextAfter, remaining } = batch;
  return {
    items,
    metadata: snapshot,
    plannedSeals: batch.seals ?? [],
    activeSegments: [],
    counts: { nextAfter, remaining: Number(remaining), measured: null, waiting: 0 },
    findings: { shortCopies: null, orphanedFences: null, unowned: unownedIn(snapshot), elsewhere },
    unreached: null,
    errors: [],
  };
}

function unownedIn(snapshot: Snapshot | null): OverrunFindings['unowned'] {
  if (!snapshot?.unowned) return [];
  return [...snapshot.unowned].map(([segment, offsets]) => ({ segment, ...offsets }));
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
}

/** Plans from metadata and log directories: interrupted settles first, then one batch. */
export async function workFromInputs(
  disk: Disk,
  inputs: OverrunInputs,
  accessByNode: AccessByNode,
  { all, dropRot, progress }: BatchOptions,
): Promise<SettleWork> {
  const measurement = await measureInputs(disk, inputs, progress);
  const { snapshot, supplied } = measurement;
  const failedKeys = new Set(inputs.failed.map(renderCopyKey));
  const marked = interruptedCopies(snapshot, supplied, accessByNode).filter(
    (copy) => !failedKeys.has(copyName(copy)),
  );
  const unfinishedItems = (await locate(disk, accessByNode, marked)).filter(({ copy }) =>
    isUnfinished(disk, copy),
  );
  const unfinishedKeys = new Set(unfinishedItems.map(({ copy }) => copyName(copy)));
  // If some actions will be filtered out, plan all of them and apply the batch size afterwards.
  const plansAll = all || unfinishedKeys.size > 0 || supplied.length > accessByNode.size;
  const batchSize = plansAll ? Number.MAX_SAFE_INTEGER : inputs.batchSize;
  const result = planMeasured(measurement, { ...inputs, batchSize });
  const ownCopies = [
    ...result.actions.filter((action) => !unfinishedKeys.has(copyName(action))),
    ...(dropRot ? result.confirmed : []),
  ].filter(({ replica }) => accessByNode.has(replica));
  const batchCopies = (all ? ownCopies : ownCopies.slice(0, inputs.batchSize)).flatMap(
    (copy: PlannedAction | CopyName) =>
      'storedBytes' in copy ? plannedCopy(copy) : sealedCopy(snapshot, copy),
  );
  const batch = await locate(disk, accessByNode, batchCopies);
  const last = batch.at(-1);
  return {
    items: [...unfinishedItems, ...batch],
    metadata: measurement.metadata,
    plannedSeals: [],
    activeSegments: snapshot.segments.flatMap(({ state, name }) =>
      state === 'active' ? name : [],
    ),
    counts: {
      nextAfter: last ? copyName(last.copy) : null,
      remaining: result.remaining + ownCopies.length - batch.length,
      measured: result.measured,
      waiting: inputs.partial ? 0 : waitingSegments(result),
    },
    findings: {
      shortCopies: result.short.length,
      orphanedFences: result.orphanedFences.length,
      unowned: unownedIn(snapshot),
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

/** Lists the copies that contain the intent marker of an interrupted settle. */
function interruptedCopies(
  snapshot: Snapshot,
  nodes: readonly NodeCopies[],
  accessByNode: AccessByNode,
): PendingCopy[] {
  const marked: PendingCopy[] = [];
  for (const { node: replica, copies } of nodes) {
    if (accessByNode.get(replica)?.accessError !== null) continue;
    for (const [segment, copy] of copies) {
      if (copy?.unfinished === 'settle') marked.push(...sealedCopy(snapshot, { replica, segment }));
    }
  }
  return marked;
}

/** Finds each copy's directory and any error that prevents settling the copy. */
async function locate(
  disk: Disk,
  accessByNode: AccessByNode,
  copies: readonly PendingCopy[],
): Promise<WorkItem[]> {
  const items = new Map<PendingCopy, WorkItem>();
  for (const { node, realRoot: logRoot, accessError } of accessByNode.values()) {
    const ownCopies = copies.filter(({ replica }) => replica === node);
    if (ownCopies.length === 0) continue;
    const listing = await RootListing.of(disk, logRoot, ANY_FORMAT);
    for (const pending of ownCopies) {
      const copy = { logRoot, directory: listing.directoryOf(pending.segment), ...pending };
      const problem = listing.obstacleOf(pending.segment);
      // A duplicate copy is a refusal (exit 4), not an I/O failure (exit 3).
      const exitCode = problem?.code === 'EDUPLICATE' ? 4 : 3;
      items.set(pending, { copy, blocker: accessError ?? (problem && { ...problem, exitCode }) });
    }
  }
  return copies.flatMap((copy) => items.get(copy) ?? []);
}

/** An unreadable or invalid intent marker counts too: it is handled when the copy is read. */
function isUnfinished(disk: Disk, { directory, seal }: CopyToSeal): boolean {
  const note = orNull(() => readSettlingMarker(disk, directory), isExpected);
  return note === null || note.endOffset === seal.endOffset;
}

/** Returns an error if newer metadata contradicts a planned action. */
function metadataConflict(
  { segment, replica, seal }: CopyToSeal,
  snapshot: Snapshot,
): RefusedError | null {
  const listing = snapshot.byName.get(segment);
  const difference = !listing
    ? 'does not list the segment'
    : listing.state === 'active'
      ? 'lists it as active'
      : listing.startOffset !== seal.startOffset || endOffset(listing) !== seal.endOffset
        ? `has it sealed from ${listing.startOffset} to ${endOffset(listing)}`
        : listing.byteSize !== seal.byteSize
          ? `records ${listing.byteSize} bytes`
          : !listing.replicaSet.includes(replica)
            ? `does not list ${replica} in its replica set`
            : null;
  if (difference === null) return null;
  return new RefusedError(
    'EOUTDATED',
    `${segment}: refused, planned as sealed from ${seal.startOffset} to ${seal.endOffset} with ` +
      `${seal.byteSize} bytes, but the metadata ${difference}: plan again`,
  );
}
