import { groupBy } from '../../basics/lists.js';
import { renderCopyKey, copyName } from '../../control-plane/copy-key.js';
import { parseOverrunPlan } from '../../control-plane/overrun-plan-document.js';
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
import {
  interruptedCopies,
  plannedCopy,
  selectSaved,
  type PendingCopy,
} from '../../policy/seal/select-copies.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import type { RootListing } from '../../engine/copies/root-listing.js';
import { isTrusted } from '../../policy/metadata/staleness.js';
import type { SealResult } from './seal-result.js';
import { readText } from '../../engine/cluster/metadata.js';
import { readClusterState, type ClusterState } from '../../engine/cluster/cluster-state.js';
import {
  measureInputs,
  measureNode,
  observeSituation,
  planMeasured,
  reviewBatch,
  type BatchReview,
  type OverrunPlanResult,
  type OverrunInputs,
  type Measured,
} from '../../engine/assess/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { savedFindings, segmentsOf } from '../../policy/metadata/batch-findings.js';
import type { Permit, SavedSeal, SealEvidence } from '../../policy/metadata/authorize.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';
import type { BatchReading } from '../../policy/seal/batch-alarms.js';
import type { SkipCounts, SkippedCopy } from '../../policy/seal/skipped-copies.js';
import { blankTailsOfPeers } from './blank-tails.js';
import { isOwnMetadata } from '../../policy/metadata/contradictions.js';
import { withoutExpired } from '../../policy/metadata/expiry.js';
import { unresolvedCopies, type UnresolvedCopy } from '../../policy/seal/unresolved-copies.js';

/** A reason to reject a copy without reading it. */
export type Blocker = Omit<Problem, 'path'>;

/** One copy of a batch with its verdict, as plain data. */
export type WorkItem = { readonly copy: PendingCopy } & (
  { readonly permit: Permit } | { readonly refusal: Blocker }
);

/** Findings about copies that this run does not change. */
export interface OverrunFindings {
  /** Counts of short copies and of fences without a recorded seal; `null` with a saved plan. */
  readonly shortCopies: number | null;
  readonly orphanedFences: number | null;
  /** Copies that were confirmed before this run, and keep bytes after their seal. Absent if there are none. */
  readonly confirmedCopies?: number;
  /** The copies and segments that were not compared with a seal. Empty with a saved plan. */
  readonly skipped: readonly SkippedCopy[];
  readonly skippedByReason: SkipCounts;
  /** Overrun copies on the given nodes that no batch covers. */
  readonly skippedOverruns: number;
  /** Those of them that are on serving nodes, and exceed the seal only by blank space. Absent if there are none. */
  readonly blankTails?: readonly CopyName[];
  /** The short copies, orphaned fences and other skipped overruns. Absent if there are none. */
  readonly unresolvedCopies?: readonly UnresolvedCopy[];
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
  readonly isLast: boolean;
  /** Number of copies left for later batches. */
  readonly remaining: number;
  /** Number of copies compared with their seal; `null` with a saved plan. */
  readonly measured: number | null;
  /** Number of segments skipped because a replica's node was not given. */
  readonly waiting: number;
}

interface SelectedCopy {
  readonly copy: PendingCopy;
  readonly saved?: SavedSeal;
  /** The refusal that the batch has recorded. The evidence for it may be on other hosts. */
  readonly refusal?: Blocker;
}

export interface SettleWork extends Pick<Measured, 'state' | 'listings'> {
  readonly copies: readonly SelectedCopy[];
  /** What shows whether running nodes have disturbed the reading. Each list is empty with a saved plan. */
  readonly reading: Pick<BatchReading, 'running' | 'peers' | 'overruns' | 'unreached'>;
  readonly counts: BatchCounts;
  readonly findings: OverrunFindings;
  readonly review: (evidence: SealEvidence) => BatchReview | Promise<BatchReview>;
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
export async function workFromOverrunPlan(
  disk: Disk,
  planPath: string,
  inputs: OverrunInputs,
  accessByNode: AccessByNode,
  limit = Infinity,
): Promise<SettleWork> {
  const batch = parseOverrunPlan({ name: planPath, text: readText(disk, planPath) });
  const elsewhere = copiesElsewhere([...batch.actions, ...batch.refused], accessByNode);
  const isGiven = ({ replica }: CopyName): boolean => accessByNode.has(replica);
  if (batch.actions.length > 0 && ![...batch.actions, ...batch.refused].some(isGiven)) {
    const planNodes = elsewhere.map(({ replica }) => replica).join(', ');
    const ownNodes = [...accessByNode.keys()].map((node) => JSON.stringify(node)).join(', ');
    throw new InvalidInputError(
      `${planPath}: the batch is for ${planNodes}, but the given nodes are ${ownNodes}. Name each log directory with --node NAME=LOG_DIR`,
    );
  }
  const state = readClusterState(disk, inputs, inputs.nodes);
  const nodes: NodeCopies[] = [...(inputs.measured?.nodes ?? [])];
  const listings = new Map<string, RootListing>();
  for (const root of inputs.nodes) {
    const [node, listing] = await measureNode(disk, root, inputs);
    nodes.push(node);
    listings.set(root.node, listing);
  }
  const { snapshot } = state;
  const trusts = (segment: string) => isTrusted(segment, inputs.trustMetadata ?? [], snapshot);
  const { copies, withoutSeal, remaining } = selectSaved(batch, nodes, snapshot, trusts);
  const changes = copies.filter(({ refusal }) => !refusal).length;
  if (changes > limit)
    throw new InvalidInputError(
      `--batch-size ${limit}: ${planPath} has ${changes} copies for these nodes. Plan again with that batch size, or omit the option`,
    );
  const { nextAfter, isLast } = batch;
  const selected = copies.map(({ copy }) => copy);
  // The given nodes are likely to be stopped.
  const peers = [...batch.nodes.filter((node) => !accessByNode.has(node)), ...accessByNode.keys()];
  const contexts = new Map(batch.seals?.map((context) => [context.segment, context]));
  const refusals = withoutSeal.map(({ segment, message }) => ({
    path: segment,
    ...savedRefusal(`${message}. This batch lacks the seal, so run plan-overrun again for that`),
  }));
  return {
    copies: copies.map(({ copy, refusal }) => ({
      copy,
      saved: { ...copy, context: contexts.get(copy.segment) ?? null, peers },
      ...(refusal !== undefined && { refusal: savedRefusal(refusal) }),
    })),
    state,
    listings,
    reading: { running: [], peers: [], overruns: [], unreached: [] },
    counts: { nextAfter, isLast, remaining, measured: null, waiting: 0 },
    findings: {
      shortCopies: null,
      orphanedFences: null,
      skipped: [],
      skippedByReason: {},
      skippedOverruns: refusals.length,
      ...unresolvedCopies({ overrun: withoutSeal }),
      elsewhere,
    },
    review: () => ({ findings: savedFindings(batch, selected, isGiven), doubts: [] }),
    unreached: null,
    errors: [...(inputs.measured?.errors ?? []), ...refusals],
  };
}

function savedRefusal(message: string): Blocker {
  return { code: 'EMETADATA', message, exitCode: 4 };
}

function copiesElsewhere(actions: readonly CopyName[], accessByNode: AccessByNode): CopiesOfNode[] {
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
  checkOptions(measurement.metadata, inputs, note);
  const accessible = supplied.filter(({ node }) => accessByNode.get(node) === true);
  const unfinished = interruptedCopies(
    snapshot,
    accessible,
    new Set(inputs.failed.map(renderCopyKey)),
  );
  const { running, peers } = activeNodes(disk, inputs, measurement.state);
  const blankTails = await blankTailsOfPeers(disk, inputs, measurement, peers);
  const excluded = new Set([...unfinished, ...blankTails].map(copyName));
  const overruns: CopyName[] = [];
  const deferred: CopyName[] = [];
  const result = planMeasured(measurement, {
    ...inputs,
    batchSize: all ? Number.MAX_SAFE_INTEGER : inputs.batchSize,
    dropRot,
    ...(running.length > 0 && { onUnsettled: (copy) => overruns.push(copy) }),
    onSkippedOverrun: (copy) => deferred.push(copy),
    selects: (copy) => accessByNode.has(copy.replica) && !excluded.has(copyName(copy)),
  });
  const confirmed = dropRot
    ? []
    : result.confirmed.filter(({ replica }) => accessByNode.has(replica));
  const { actions, nextAfter, isLast, skipped, skippedByReason, skippedOverruns } = result;
  return {
    copies: [...unfinished, ...actions.map(plannedCopy)].map((copy) => ({ copy })),
    state: measurement.state,
    listings: measurement.listings,
    reading: { running, peers, overruns, unreached: segmentsOf(result.unreached) },
    counts: {
      nextAfter,
      isLast,
      remaining: result.remaining,
      measured: result.measured,
      waiting: inputs.partial ? 0 : waitingSegments(result),
    },
    findings: {
      shortCopies: result.short.length,
      orphanedFences: result.orphanedFences.length,
      ...(confirmed.length > 0 && { confirmedCopies: confirmed.length }),
      skipped,
      skippedByReason,
      skippedOverruns: skippedOverruns + blankTails.length,
      ...(blankTails.length > 0 && { blankTails }),
      ...unresolvedCopies(
        { short: result.short, orphaned_fence: result.orphanedFences, overrun: deferred },
        unfinished,
      ),
      elsewhere: [],
    },
    review: (evidence) => reviewBatch(evidence, measurement, result, inputs.failed),
    unreached: (results) => {
      const nodes = new Map(supplied.map((copies) => [copies.node, copies]));
      const unreached = findUnreached(snapshot, nodes, settledStates(snapshot, results));
      return withoutExpired(unreached, measurement.state);
    },
    errors: result.errors,
  };
}

/**
 * Returns the running nodes, whose normal work can look like a fault until a second reading.
 * If the metadata is a snapshot, returns them only while a node is stopped and a majority serves.
 */
function activeNodes(
  disk: Disk,
  inputs: OverrunInputs,
  state: ClusterState,
): Pick<BatchReading, 'running' | 'peers'> {
  const isOwn = isOwnMetadata(state);
  if (!isOwn && state.own.kind !== 'majority') return { running: [], peers: [] };
  const { kind, running } = observeSituation(disk, inputs, state);
  const peers = kind === 'serving' ? running : [];
  return { running: isOwn ? running : peers, peers };
}

function checkOptions(metadata: Snapshot, inputs: OverrunInputs, note: BatchOptions['note']): void {
  const unmatched = unmatchedOptions(metadata, inputs.failed, inputs.trustMetadata);
  for (const { message, isUnsafe } of unmatched) {
    if (isUnsafe) throw new InvalidInputError(message);
    note?.(message);
  }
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
