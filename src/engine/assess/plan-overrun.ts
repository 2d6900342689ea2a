import { groupBy } from '../../basics/lists.js';
import { copyName, renderCopyKey, type CopyKey } from '../../control-plane/copy-key.js';
import {
  readInventory,
  type NodeCopies,
  type MeasuredCopy,
} from '../../control-plane/inventory.js';
import type {
  PlannedAction,
  SavedOverrun,
  SealContext,
} from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError, isExpected, orNull } from '../../errors.js';
import {
  authorize,
  evidenceOf,
  type SealEvidence,
  type Refusal,
} from '../../policy/metadata/authorize.js';
import {
  batchFindings,
  segmentsOf,
  unsealedSegments,
  type BatchFindings,
} from '../../policy/metadata/batch-findings.js';
import { sealContextOf, withConfirmation } from '../../policy/metadata/check-seal.js';
import { hiddenBySnapshot } from '../../policy/metadata/hidden-findings.js';
import { NO_FILES } from '../../policy/metadata/cluster-files.js';
import {
  findHiddenOverruns,
  hiddenOverrunText,
  type HiddenOverrun,
} from '../../policy/metadata/hidden-overruns.js';
import { adviceAbout, adviceToUpdate } from '../../policy/metadata/remedies.js';
import { isTrusted, type StalenessReason } from '../../policy/metadata/staleness.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import {
  planOverrun,
  validateNodeNames,
  type OverrunPlan,
  type OverrunPlanOptions,
} from '../../policy/seal/overrun-plan.js';
import type { SettlingCopy } from '../../policy/seal/select-copies.js';
import { blockedByUncertainty } from '../../policy/seal/skipped-copies.js';
import {
  advisedProblem,
  metadataProblem,
  withLocalFiles,
  hiddenFindingProblems,
  type WithFiles,
} from '../cluster/cluster-files.js';
import {
  readClusterState,
  type ClusterState,
  type StateSources,
} from '../cluster/cluster-state.js';
import { withNamedFile } from '../cluster/metadata.js';
import { checkNodeRoots, type NodeRoot } from '../cluster/nodes.js';
import { requireOneCluster, type ClusterInput } from '../cluster/one-cluster.js';
import { readSettlingMarker } from '../commit/intent-markers.js';
import { problemsOf, type RootOptions, type RootListing } from '../copies/root-listing.js';
import { ANY_FORMAT, measureRoot, type MeasuredRoot } from '../inventory/take-inventory.js';
import { runCooperatively } from '../runtime/event-loop.js';
import { withAdvice, type Problem } from '../runtime/problem.js';
import type { Progress } from '../runtime/progress.js';
import { activityOn, observeNodes, situationFacts } from '../cluster/running-nodes.js';
import { situationOf, type Activities, type Situation } from '../../policy/rejoin/situation.js';
import {
  deletionOfNamed,
  expiredAmong,
  expiryFindings,
  withoutExpired,
} from '../../policy/metadata/expiry.js';
import { countWaitingOverruns, isWorkLeft } from '../../policy/seal/remaining-work.js';

export interface OverrunInputs extends RootOptions, StateSources {
  readonly nodes: readonly NodeRoot[];
  /** Paths of inventories that were taken on other hosts. */
  readonly inventories: readonly string[];
  readonly batchSize: number;
  readonly after: CopyKey | null;
  /** `false` ends the last batch at the end of the list. */
  readonly wraps?: boolean;
  readonly replicationFactor: number | null;
  readonly partial: boolean;
  /** Copies that the Malachi server has marked as failed. */
  readonly failed: readonly CopyKey[];
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata?: readonly string[] | undefined;
  /** Nodes that were measured on their own hosts, and the errors of the hosts that failed. */
  readonly measured?: {
    readonly nodes: readonly MeasuredNode[];
    readonly clusters: readonly ClusterInput[];
    readonly errors: readonly Problem[];
    readonly activities?: Activities;
    readonly withFiles: WithFiles;
  };
}

export interface MeasuredNode extends NodeCopies, Pick<MeasuredRoot, 'hasLogicalSizes'> {
  readonly settling: readonly SettlingCopy[];
  readonly errors: readonly Problem[];
}

export interface RefusedCopy extends CopyName, Partial<Omit<PlannedAction, keyof CopyName>> {
  readonly reason: Refusal['reason'];
  readonly message: string;
}

export interface OverrunPlanResult extends OverrunPlan, BatchFindings {
  /** Every unsettled copy, so that `settle --plan` can check which of them remain. */
  readonly overruns?: readonly SavedOverrun[];
  /** One entry per segment with an action. */
  readonly seals?: readonly SealContext[];
  /** The nodes of the metadata, by which `settle` names the same targets. */
  readonly nodes?: readonly string[];
  /** Copies of this batch that `settle` would refuse; absent if there are none. */
  readonly refused?: readonly RefusedCopy[];
  /** Measurement failures, both local and recorded in inventories. */
  readonly errors: readonly Problem[];
}

export interface Measured {
  readonly state: ClusterState;
  /** Of the local nodes. */
  readonly listings: ReadonlyMap<string, RootListing>;
  /** The complete metadata; `snapshot` has only the selected segments. */
  readonly metadata: Snapshot;
  readonly snapshot: Snapshot;
  /** The segments of `--segment` that are not selected because they have expired. */
  readonly skippedExpired: readonly string[];
  readonly supplied: readonly (NodeCopies &
    Partial<Pick<MeasuredNode, 'settling' | 'hasLogicalSizes'>>)[];
  readonly errors: readonly Problem[];
}

export interface PlannedFrom extends Measured {
  readonly answer: OverrunPlanResult;
  /** The overruns that were skipped because a replica was not read. */
  readonly waitingOverruns: number;
}

/**
 * Plans one batch of settle actions from metadata snapshots and log directories or inventories.
 *
 * @throws {InvalidInputError} for a malformed document, a duplicate node, a node in no replica set,
 *   or a segment that is neither in the metadata nor known to have expired.
 */
export async function overrunPlanFromInputs(
  disk: Disk,
  inputs: OverrunInputs,
  progress?: Progress,
): Promise<PlannedFrom> {
  const measures = await measureInputs(disk, inputs, progress);
  const overruns: SavedOverrun[] = [];
  const skippedOverruns: CopyName[] = [];
  const batch = planMeasured(measures, {
    ...inputs,
    onUnsettled: (copy) => overruns.push(copy),
    onSkippedOverrun: (copy) => skippedOverruns.push(copy),
  });
  const { metadata } = measures;
  const segments = segmentsOf(batch.actions);
  const { refusals, seals, doubts, findings } = await judge(
    disk,
    inputs,
    measures,
    async (evidence) => ({
      ...judgeSeals(evidence, metadata, segments),
      ...(await reviewBatch(evidence, measures, batch, inputs.failed, ['rolled'])),
    }),
  );
  const refused = batch.actions.flatMap((action) => {
    const refusal = refusals.get(action.segment);
    return refusal ? { ...action, reason: refusal.reason, message: refusal.message } : [];
  });
  const answer = {
    ...batch,
    actions: batch.actions.filter(({ segment }) => !refusals.has(segment)),
    errors: [...batch.errors, ...refusalProblems(refusals), ...doubts],
    seals,
    overruns,
    nodes: [...metadata.nodes].sort(compareUtf8),
    ...(refused.length > 0 && { refused }),
    ...findings,
  };
  const waitingOverruns = countWaitingOverruns(skippedOverruns, batch.skipped);
  return { ...measures, answer, waitingOverruns };
}

/**
 * Returns the refusal of each segment, or the context that a saved batch keeps for its seal. Both need the same
 * facts about the copies, and those are remembered only for the latest segments, so one pass derives both.
 */
function judgeSeals(evidence: SealEvidence, metadata: Snapshot, segments: readonly string[]) {
  const { copiesOf } = evidence.files;
  const refusals = new Map<string, Refusal>();
  const seals: SealContext[] = [];
  for (const segment of segments) {
    const verdict = authorize(evidence, { segment });
    const entry = metadata.byName.get(segment);
    if (verdict.kind === 'refused') {
      refusals.set(segment, verdict);
    } else if (entry?.state === 'sealed') {
      const context = sealContextOf(entry, metadata, copiesOf);
      // A batch does not record --trust-metadata.
      seals.push(
        evidence.trusted.includes(segment) ? context : withConfirmation(context, copiesOf),
      );
    }
  }
  return { refusals, seals };
}

function refusalsOf(
  evidence: SealEvidence,
  segments: readonly string[],
  ignores: readonly StalenessReason[],
): Map<string, Refusal> {
  return new Map(
    segments.flatMap((segment) => {
      const verdict = authorize(evidence, { segment, ignores });
      return verdict.kind === 'refused' ? [[segment, verdict]] : [];
    }),
  );
}

function refusalProblems(refusals: ReadonlyMap<string, Refusal>): Problem[] {
  return [...refusals].map(([segment, { message, advice }]) =>
    withAdvice(metadataProblem(segment, message), advice),
  );
}

export interface BatchReview {
  readonly findings: BatchFindings;
  /** The segments that may have been sealed since the metadata was saved. */
  readonly doubts: readonly Problem[];
}

/** Derives the findings that settling cannot fix, for `plan-overrun` and `settle`. */
export async function reviewBatch(
  evidence: SealEvidence,
  { snapshot, supplied, skippedExpired }: Measured,
  { actions, skipped, short, unreached, expiredSegments = [] }: OverrunPlanResult,
  failed: readonly CopyKey[],
  ignores: readonly StalenessReason[] = [],
): Promise<BatchReview> {
  const excluded = new Set(failed.map(renderCopyKey));
  const knownSizes = new Map(
    supplied.flatMap((one) => (one.hasLogicalSizes ? [[one.node, one.copies]] : [])),
  );
  const search = findHiddenOverruns(evidence, unsealedSegments(skipped), knownSizes);
  const hidden = (await runCooperatively(search)).filter((copy) => !excluded.has(copyName(copy)));
  const overrun = new Set(segmentsOf(hidden));
  const active = segmentsOf(
    skipped.filter(({ segment, reason }) => reason === 'active' && !overrun.has(segment)),
  );
  const incomplete = [
    ...skippedExpired,
    ...expiredSegments,
    ...segmentsOf([...short, ...unreached]),
  ];
  return {
    findings: {
      ...batchFindings(evidence, { snapshot, supplied, actions, skipped }),
      ...(hidden.length > 0 && {
        hiddenOverruns: hidden.map(({ replica, segment }) => ({ replica, segment })),
      }),
      ...(skippedExpired.length > 0 && { skippedExpired }),
      ...expiryFindings(incomplete.map((segment) => [segment, evidence.expiry.of(segment)])),
    },
    doubts: [
      ...hidden.map((copy) => hiddenOverrunProblem(copy, evidence)),
      ...refusalProblems(refusalsOf(evidence, active, [...ignores, 'uncertain', 'contradicted'])),
    ],
  };
}

function hiddenOverrunProblem(copy: HiddenOverrun, evidence: SealEvidence): Problem {
  const finding = hiddenOverrunText(copy);
  // The nodes with the next segment have outlived the failover.
  const nodes = evidence.files.copiesOf(copy.next).map(({ node }) => node);
  // The next segment may be a leftover. Only a write quorum proves that the metadata is old.
  const isOutdated = evidence.check?.lacksAcknowledgedSegment() === true;
  const advice = adviceToUpdate(copy.segment, finding, evidence, { isOutdated, nodes });
  return advisedProblem(advice, evidence.snapshot);
}

/** Runs `decide`, which must be pure, on the evidence of the local or remote nodes. */
export function judge<T>(
  disk: Disk,
  { measured, nodes, trustMetadata }: OverrunInputs,
  { state, listings }: Pick<Measured, 'state' | 'listings'>,
  decide: (evidence: SealEvidence) => T | Promise<T>,
): Promise<T> {
  const withFiles = measured?.withFiles ?? withLocalFiles(disk, nodes, listings);
  return withFiles((files) => decide(evidenceOf(state, files, trustMetadata)));
}

export function planMeasured(
  { state, snapshot, supplied, errors }: Measured,
  inputs: OverrunInputs &
    Pick<OverrunPlanOptions, 'selects' | 'dropRot' | 'onUnsettled' | 'onSkippedOverrun'>,
): OverrunPlanResult {
  const failedCopies = new Set(inputs.failed.map(renderCopyKey));
  const batch = planOverrun(snapshot, supplied, { ...inputs, failed: failedCopies });
  const refusals = uncertaintyProblems(
    state,
    blockedByUncertainty(snapshot, supplied, failedCopies),
  );
  const hidden = hiddenBySnapshot(state, inputs.segments, supplied, failedCopies);
  return {
    ...batch,
    short: withoutExpired(batch.short, state),
    unreached: withoutExpired(batch.unreached, state),
    ...expiredAmong([...batch.short, ...batch.unreached], state),
    errors: [...errors, ...refusals, ...hiddenFindingProblems(hidden, state)],
  };
}

function uncertaintyProblems(state: ClusterState, segments: readonly string[]): Problem[] {
  if (segments.length === 0) return [];
  const sources = evidenceOf(state, NO_FILES);
  return segments.map((segment) =>
    advisedProblem(adviceAbout(segment, { reason: 'uncertain' }, sources), state.snapshot),
  );
}

/** Loads the metadata and measures every copy. Throws the same errors as `overrunPlanFromInputs`. */
export async function measureInputs(
  disk: Disk,
  inputs: OverrunInputs,
  progress?: Progress,
): Promise<Measured> {
  const { measured = { nodes: [], clusters: [], errors: [] } } = inputs;
  if (inputs.nodes.length + inputs.inventories.length + measured.nodes.length === 0) {
    throw new InvalidInputError('missing target: give a volume, a log directory or an --inventory');
  }
  const state = inputs.metadata.length > 0 ? readClusterState(disk, inputs, inputs.nodes) : null;
  if (!state?.snapshot) {
    throw new InvalidInputError(
      'the sealed lengths are unknown: pass a snapshot with --metadata FILE (see: malachi explain snapshot), ' +
        'or volumes with usable Raft state. To check the Raft state, run malachi diagnose',
    );
  }
  const metadata = state.snapshot;
  const {
    snapshot,
    skippedExpired,
    errors: undecided,
  } = selectSegments(disk, inputs, state, metadata);
  const inventories = inputs.inventories.map((name) => {
    const read = () => withFile(disk, name, (source) => readInventory(name, source, metadata));
    return { name, ...withNamedFile(name, read) };
  });
  checkNodeRoots(disk, inputs.nodes, { ...ANY_FORMAT, onlyLooks: true });
  requireOneCluster(disk, inputs.nodes, [...measured.clusters, ...inventories]);
  const remoteNodes = [...measured.nodes, ...inventories.flatMap(({ nodes }) => nodes)];
  validateNodeNames(
    snapshot,
    [...inputs.nodes, ...remoteNodes].map(({ node }) => node),
  );

  const localNodes: MeasuredNode[] = [];
  const listings = new Map<string, RootListing>();
  for (const root of inputs.nodes) {
    const [node, listing] = await measureNode(disk, root, inputs, progress, metadata);
    localNodes.push(node);
    listings.set(root.node, listing);
  }
  const supplied = [...localNodes, ...remoteNodes].map((node) =>
    snapshot === metadata ? node : { ...node, copies: listedCopies(node, snapshot) },
  );
  const errors = [
    ...[...localNodes, ...measured.nodes].flatMap((node) => node.errors),
    ...inventories.flatMap(({ problems }) => problems),
  ];
  const relevant = problemsOf(inputs.segments ?? [], errors);
  return {
    state,
    listings,
    metadata,
    snapshot,
    skippedExpired,
    supplied,
    errors: [...undecided, ...relevant, ...measured.errors],
  };
}

/** @param metadata shares its segment names between nodes to save memory: there may be a million copies. */
export async function measureNode(
  disk: Disk,
  { node, root }: NodeRoot,
  options: RootOptions,
  progress?: Progress,
  metadata?: Snapshot,
): Promise<[MeasuredNode, RootListing]> {
  const copies = new Map<string, MeasuredCopy | null>();
  const settling: SettlingCopy[] = [];
  const { listing, errors, hasLogicalSizes } = await measureRoot(
    disk,
    root,
    options,
    progress,
    (segment, copy, directory) => {
      copies.set(metadata?.byName.get(segment)?.name ?? segment, copy);
      if (copy?.unfinished !== 'settle') return;
      const marker = orNull(() => readSettlingMarker(disk, directory), isExpected);
      settling.push({ segment, endOffset: marker?.endOffset ?? null });
    },
  );
  return [{ node, copies, settling, complete: listing.complete, errors, hasLogicalSizes }, listing];
}

/** Which of the given nodes run, and whether they can commit. */
export function observeSituation(
  disk: Disk,
  { measured, nodes }: OverrunInputs,
  state: ClusterState,
): Situation {
  const facts = situationFacts(state, measured?.activities ?? observeNodes(disk, nodes));
  // The given nodes can serve without the others, as they do after the loss of a host.
  return situationOf({ ...facts, replicas: [] });
}

/** Which of the measured nodes are seen running. An inventory file does not show that. */
export interface RunningNodes {
  readonly has: (node: string) => boolean;
  readonly areAll: () => boolean;
}

/** Each observation searches all processes, so a node is observed only on demand, and only once. */
export function runningNodesOf(
  disk: Disk,
  { measured, nodes }: OverrunInputs,
  { supplied }: Measured,
): RunningNodes {
  const activities = new Map(measured?.activities);
  const has = (node: string): boolean => {
    const volume = measured?.activities ? undefined : nodes.find((one) => one.node === node);
    if (volume && !activities.has(node)) activities.set(node, activityOn(disk, volume));
    return activities.get(node) === 'running';
  };
  return { has, areAll: () => supplied.length > 0 && supplied.every(({ node }) => has(node)) };
}

/** Applies `--segment`. If every named segment has expired, no segment is selected. */
function selectSegments(
  disk: Disk,
  inputs: OverrunInputs,
  state: ClusterState,
  metadata: Snapshot,
): Pick<Measured, 'snapshot' | 'skippedExpired' | 'errors'> {
  const { segments = [], trustMetadata = [] } = inputs;
  if (segments.length === 0) return { snapshot: metadata, skippedExpired: [], errors: [] };
  const standingOf = (name: string) =>
    metadata.byName.has(name) && isTrusted(name, trustMetadata, metadata)
      ? 'selected'
      : (deletionOfNamed(name, state) ?? 'selected');
  const {
    selected = [],
    committed = [],
    pending = [],
  } = Object.fromEntries(groupBy([...new Set(segments)], standingOf));
  // Only serving nodes can still commit a deletion.
  const isExpiring =
    pending.length > 0 &&
    ['serving', 'all_running'].includes(observeSituation(disk, inputs, state).kind);
  return {
    snapshot: onlySegments(metadata, isExpiring ? selected : [...selected, ...pending]),
    skippedExpired: committed,
    errors: pending.map((name) =>
      metadataProblem(
        name,
        `${name} was skipped because its deletion is not committed yet. Run the command again`,
      ),
    ),
  };
}

/** Restricts a snapshot to the named segments. The node list stays complete. */
function onlySegments(snapshot: Snapshot, names: readonly string[]): Snapshot {
  const unknownName = names.find((name) => !snapshot.byName.has(name));
  if (unknownName !== undefined) {
    throw new InvalidInputError(
      `--segment ${unknownName}: expected a segment that the metadata lists`,
    );
  }
  const selection = new Set(names);
  const segments = snapshot.segments.filter(({ name }) => selection.has(name));
  return {
    segments,
    byName: new Map(segments.map((segment) => [segment.name, segment])),
    foreign: [],
    nodes: snapshot.nodes,
    ...(snapshot.emptyRanges && { emptyRanges: snapshot.emptyRanges }),
    ...(snapshot.unowned && { unowned: snapshot.unowned }),
  };
}

function listedCopies({ copies }: NodeCopies, { byName }: Snapshot): NodeCopies['copies'] {
  return new Map([...copies].filter(([segment]) => byName.has(segment)));
}

/**
 * Whether `plan-overrun` exits 1, apart from its errors. Scripts rely on two differences from `settle`:
 * fenced followers count, and the overruns that `--replication-factor` excludes do not.
 */
export function needsAttention({ answer, waitingOverruns }: PlannedFrom): boolean {
  if (answer.fencedFollowers) return true;
  return isWorkLeft({
    ...answer,
    skippedOverruns: waitingOverruns,
    shortCopies: answer.short.length,
    orphanedFences: answer.orphanedFences.length,
  });
}

/** Whether the metadata may hide an overrun. */
export function doubtsMetadata({ errors }: Pick<OverrunPlanResult, 'errors'>): boolean {
  return errors.some(({ code }) => code === 'EMETADATA');
}
