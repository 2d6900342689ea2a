/*
 * `malachi diagnose` first reads everything that it needs (examine.ts). It then determines what each
 * copy needs, and `recoverySteps` orders the recovery steps.
 */
import type { UndecidedSeal } from '../../control-plane/lost-safeguards.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { faultProblems } from '../../engine/raft/raft-sources.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { uniqueProblems, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import {
  unrecoverableIn,
  withRemovals,
  type SegmentDiagnosis,
} from '../../policy/segment/assess/diagnose-segment.js';
import { countOffsets } from '../../basics/offset-ranges.js';
import { consumerGaps } from '../../policy/metadata/consumer-gaps.js';
import { mayBeRefreshed } from '../../policy/metadata/staleness.js';
import { offeredBan } from '../../policy/advice/steps/rebuild-offer.js';
import type { StepInputs } from '../../policy/advice/steps/step-inputs.js';
import type { Step } from '../../policy/advice/steps/step.js';
import { recoverySteps } from '../../policy/advice/steps/steps.js';
import { forbidStart, nodesIn, type StartDecision } from '../../policy/nodes/start/decide-start.js';
import { examine, type Examination } from './examine.js';
import { unlessLocked } from './locked-cluster.js';
import { awaitingMetadata } from './metadata-review.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { hazardFields, hazardsIn } from './hazard-findings.js';
import { rejoinSteps } from '../../policy/advice/steps/rejoin-steps.js';
import { segmentFindings, withSoleFaults, type SegmentFindings } from './segment-findings.js';
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { foreignCopiesToMove } from '../../policy/advice/steps/foreign-copy-steps.js';
import { isMetadataOutdated } from '../../policy/advice/steps/outdated-metadata.js';
import { possibleHolders } from '../../policy/metadata/dangerous-leftovers.js';
import { defersLoss, expiryFindings } from '../../policy/metadata/expiry.js';
import { situationFields, withFaults } from './situation-findings.js';
import { nonEmptyLists } from '../../basics/lists.js';
import type { ClusterNotices, Diagnosis, DiagnosisSummary } from './diagnosis.js';
import { countSegments, gatherStepInputs } from './gather-step-inputs.js';
import { hasUnexplainedGap } from '../../policy/metadata/check-seal.js';
import {
  deletedTopicsAmong,
  segmentsOfDeletedTopics,
} from '../../policy/metadata/deleted-topics.js';
import { lostOffsetFields } from './lost-offset-findings.js';
import { lostRecordsOf } from '../../policy/advice/steps/lost-records.js';
import { isNewerData } from '../../format/newer-data.js';

/**
 * Finds the problems in a cluster's copies and plans the recovery steps. Read-only.
 *
 * One read of each copy serves both the comparison and the repair preview.
 *
 * @throws InvalidInputError for invalid input.
 */
export async function diagnose(
  disk: Disk,
  request: DiagnoseRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Diagnosis> {
  return conclude(disk, request, await examine(disk, request, runner, progress));
}

/** Derives the diagnosis and the recovery steps from the result of `examine`. */
export function conclude(
  disk: Disk,
  request: DiagnoseRequest,
  examination: Examination,
): Diagnosis {
  const { snapshot, cluster, review } = examination;

  // 1. Determine what is wrong.
  const hazards = hazardsIn(examination);
  const findings = segmentFindings(request, examination, hazards);
  const errors = errorsOf(request, examination);
  const { segments } = findings;
  // Whether a node may start or stop depends on all of its data.
  const hasNewerData = errors.some(isNewerData);
  const rejoin = hasNewerData ? null : findings.rejoin;
  const { repairPreviews: previews, placement } = cluster;
  const ends = { previews, onDisk: placement.onDisk, staleness: review.staleness };
  const consumerGroups = consumerGaps(snapshot, ends, request.segments);

  // 2. Order the steps. If they include a ban, it overrides what the Raft state alone says about a start.
  const found = { segments, errors, consumerGroups, hazards };
  const gathered = gatherStepInputs(disk, request, examination, found);
  const inputs = withFaults(gathered, segments, examination);
  const steps = rejoin ? rejoinSteps(rejoin, inputs) : recoverySteps(segments, inputs);
  const start =
    examination.start && offeredBan(steps) ? forbidStart(examination.start) : examination.start;

  // 3. Report the findings in a way that agrees with the steps.
  const reported = asReported(segments, inputs, examination, findings.rejoin !== null);
  const names = new Set(segments.map(({ segment }) => segment));
  const isUndecided = errors.some(isHeldLock) || (hasNewerData && cluster.running.length > 0);
  const situation = isUndecided ? {} : situationFields(rejoin, inputs, examination);

  return unlessLocked({
    directory: disk.realPath('.'),
    ...nodeFields(request, examination),
    ...situation,
    segments: reported,
    ...activeSegmentFields(examination, names),
    ...tornFields(cluster),
    ...backupFields(examination),
    ...lostOffsetFields(examination, request.segments),
    ...leftoverFields(findings, inputs),
    ...metadataFields(findings, inputs),
    ...hazardFields(examination, hazards, names),
    ...clusterNotices(segments, snapshot, cluster, start, request.segments),
    ...nonEmptyLists({ consumerGroups }),
    steps,
    summary: summaryOf(request, cluster, reported, steps),
    errors,
  });
}

function errorsOf(
  { hosts }: DiagnoseRequest,
  { cluster, problems, start, newerRaft }: Examination,
): Problem[] {
  return uniqueProblems([
    ...faultProblems(newerRaft),
    ...cluster.comparison.errors,
    ...problems,
    ...cluster.problems,
    ...faultProblems(start?.findings ?? []),
    ...(hosts?.failures ?? []).map(({ problem }) => problem),
  ]);
}

/** Adapts the findings to the steps: what waits for better metadata, and which copies are removed. */
function asReported(
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
  examination: Examination,
  isServing: boolean,
): SegmentDiagnosis[] {
  const { situation } = inputs;
  const current =
    situation.kind === 'stop_one'
      ? withSoleFaults(segments, situation.node, examination)
      : segments;

  const counted = current.map((diagnosis) => ({
    ...diagnosis,
    lost: lostRecordsOf(diagnosis, inputs.snapshot),
  }));
  if (isServing) return counted;

  const deferred = counted.map((diagnosis) => {
    const expiry = inputs.expiries.get(diagnosis.segment);
    const doubt = inputs.staleness.get(diagnosis.segment);
    const isStale = defersLoss(expiry) || (doubt !== undefined && mayBeRefreshed(doubt));
    return isStale ? awaitingMetadata(diagnosis, expiry) : diagnosis;
  });

  const moves = foreignCopiesToMove(segments, inputs);
  return withRemovals(
    deferred,
    moves.map(({ segment, copy }) => ({ segment, node: copy.node })),
  );
}

function nodeFields(
  { without = [], inventories = [] }: DiagnoseRequest,
  { cluster, assumedRunning }: Examination,
) {
  const fields = {
    nodes: [...cluster.nodes.keys()],
    takenAt: cluster.comparison.takenAt,
    running: cluster.running,
    without,
    ...nonEmptyLists({ assumedRunning }),
  };
  return inventories.length > 0 ? { ...fields, inventoryRoots: inventoryRoots(cluster) } : fields;
}

function inventoryRoots({ nodes }: Survey): NodeRoot[] {
  const roots: NodeRoot[] = [];
  for (const [node, { root, inventory }] of nodes) {
    if (root !== null && inventory !== null) roots.push({ node, root });
  }
  return roots;
}

/** @param reported the segments that need attention. Their lag is not mentioned separately. */
function activeSegmentFields(examination: Examination, reported: ReadonlySet<string>) {
  const { cluster, hidden, lagging, failingOver, newerThanMetadata, notKnown } = examination;
  const activeWithoutFiles = [...cluster.placement.fileless, ...hidden.fileless];
  return {
    lagging: lagging.filter((name) => !reported.has(name)),
    ...nonEmptyLists({ failingOver, newerThanMetadata, notKnown, activeWithoutFiles }),
  };
}

/** On a running node, an incomplete write is merely in progress. */
function tornFields({ tornCopies, running }: Survey): Pick<Diagnosis, 'tornTails' | 'tornCopies'> {
  if (tornCopies.length === 0 || running.length > 0) return {};
  return { tornTails: [...new Set(tornCopies.map(({ segment }) => segment))], tornCopies };
}

/** The records that are stored outside the live copies, or that placeholders have replaced. */
function backupFields({ cluster, backupRecords, earlierBackups }: Examination) {
  const { strayFiles } = cluster.comparison;
  return {
    filled: cluster.filled,
    kept: backupRecords,
    ...(strayFiles && { strayFiles }),
    ...nonEmptyLists({ earlierBackups }),
  };
}

function leftoverFields(
  { leftovers, reusableLeftovers }: SegmentFindings,
  { snapshot, nodes, absent, without, isPartial }: StepInputs,
) {
  // The steps already ask for an absent node.
  const known = [...nodes.keys(), ...absent, ...without];
  const holders = isPartial ? [] : possibleHolders(snapshot);
  const unreadHolders = holders.filter((node) => !known.includes(node));

  const deleted = deletedTopicsAmong(leftovers, snapshot);
  const certain = segmentsOfDeletedTopics(deleted);
  const presumedLeftovers = leftovers.filter(
    (name) => snapshot?.isCurrent === true && !snapshot.deleted?.has(name) && !certain.has(name),
  );
  const lists = nonEmptyLists({ leftovers, presumedLeftovers, reusableLeftovers, unreadHolders });
  return { ...lists, ...deleted };
}

/** Where the files contradict the metadata. */
function metadataFields({ wrongSizes }: SegmentFindings, inputs: StepInputs) {
  const { majorities, expiries } = inputs;
  const exceededSeals = [...majorities.keys()];
  const undecidedSeals = [...majorities].flatMap(([segment, { reason }]): UndecidedSeal[] => {
    if (reason === 'unreadable_majority') return [{ segment, cause: 'unreadable' }];
    return reason === 'unmounted_majority' ? [{ segment, cause: 'unmounted' }] : [];
  });

  return {
    ...expiryFindings([...expiries]),
    ...nonEmptyLists({ exceededSeals, undecidedSeals, wrongSealedSizes: wrongSizes }),
    ...(isMetadataOutdated(inputs) && { hasOutdatedMetadata: true as const }),
  };
}

function clusterNotices(
  segments: readonly SegmentDiagnosis[],
  snapshot: Snapshot | null,
  { rangeGaps, newerSegments, comparison: { skipped } }: Survey,
  start: StartDecision | null,
  selected: readonly string[] | undefined,
): ClusterNotices {
  const heldTopics = new Set<string>();
  for (const { segment } of segments) {
    const entry = snapshot?.byName.get(segment);
    if (entry?.legalHold) heldTopics.add(entry.topic);
  }

  const isSelected = (name: string): boolean => selected === undefined || selected.includes(name);
  const uncertainSegments = (snapshot?.segments ?? [])
    .filter(({ name, uncertain }) => uncertain && isSelected(name))
    .map(({ name }) => name);

  const lists = nonEmptyLists({
    uncertainSegments,
    uncheckedSegments: [...skipped.map(({ segment }) => segment), ...newerSegments],
    rangeGaps,
    legalHolds: [...heldTopics],
    withoutRaftState: start ? [...nodesIn(start, 'missing'), ...start.suspects] : [],
  });
  return {
    ...lists,
    ...(start && { start }),
    ...(snapshot !== null && hasUnexplainedGap(snapshot) && { hasUnownedOffsets: true }),
  };
}

function summaryOf(
  request: DiagnoseRequest,
  { comparison, newerSegments }: Survey,
  reported: readonly SegmentDiagnosis[],
  steps: readonly Step[],
): DiagnosisSummary {
  const total = countSegments(request, comparison);
  const sizeOnly = request.unread?.sizeOnly ?? null;
  const hasUncountedLoss = reported.some(({ uncountedLoss }) => uncountedLoss);

  return {
    segments: total,
    healthy: total - reported.length - newerSegments.length,
    ...(sizeOnly !== null && { sizeOnly }),
    lostRecords: countOffsets(reported.flatMap(unrecoverableIn)),
    ...(hasUncountedLoss && { uncountedLoss: true }),
    isHealthy: steps.length === 0,
  };
}
