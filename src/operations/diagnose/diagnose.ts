/*
 * `malachi diagnose` first reads everything that it needs (examine.ts). It then determines what each
 * copy needs, and `planSteps` orders the recovery steps.
 */
import { join } from 'node:path';
import type { NextCommand } from '../../basics/next-command.js';
import type { SealFindings } from '../../control-plane/lost-safeguards.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { entryInMarker } from '../../engine/commit/intent-markers.js';
import { stampOf } from '../../engine/quarantine/quarantine-name.js';
import { faultProblems } from '../../engine/raft/raft-sources.js';
import { isBadSector } from '../../engine/runtime/bad-sectors.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { uniqueProblems, toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { RESTORING_MARKER } from '../../format/layout/names.js';
import {
  unrecoverableIn,
  withRemovals,
  type SegmentDiagnosis,
} from '../../policy/assess/diagnose-segment.js';
import { EMPTY_REPAIR_PREVIEW } from '../../policy/assess/repair-preview.js';
import type { CommandCall, GivenOption } from '../../policy/common/command-call.js';
import { countOffsets } from '../../policy/common/offset-ranges.js';
import type { SegmentNotKnown } from '../../policy/findings/segment-facts.js';
import { consumerGaps } from '../../policy/metadata/consumer-gaps.js';
import { withoutPurged } from '../../policy/metadata/purges.js';
import type { RangeGap } from '../../policy/metadata/range-gaps.js';
import { mayBeRefreshed } from '../../policy/metadata/staleness.js';
import type { UnlistedFolder } from '../../policy/metadata/unlisted-folders.js';
import type { ConsumerGap } from '../../policy/model/consumer-gap.js';
import { neededStrayFiles, type LocatedStrayFile } from '../../policy/model/stray-file.js';
import type { Templates } from '../../policy/next/templates.js';
import {
  RepairCounter,
  nodesPastLimit,
  countsAgainstLimit,
} from '../../policy/repair/repair-limit.js';
import type { BackupRecords } from '../../policy/runbook/backups.js';
import { mayBeScannedEarlier } from '../../policy/runbook/inventory-timing.js';
import { offeredBan } from '../../policy/runbook/rebuild-offer.js';
import type { InterruptedRestore, StepInputs } from '../../policy/runbook/step-inputs.js';
import type { Step } from '../../policy/runbook/step.js';
import { recoverySteps } from '../../policy/runbook/steps.js';
import { copiesWhere } from '../../policy/runbook/target-copies.js';
import {
  NOT_EXAMINED,
  forbidStart,
  nodesIn,
  type StartDecision,
} from '../../policy/start/decide-start.js';
import { examine, type Examination } from './examine.js';
import { unlessLocked } from './locked-cluster.js';
import { awaitingMetadata } from './metadata-review.js';
import type { FilelessSegment } from './observations.js';
import { shouldOmitMetadata } from './own-state-findings.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import type { StartHazard } from '../../policy/start/start-hazards.js';
import { hazardFields, hazardsIn } from './hazard-findings.js';
import { hiddenByPrivileges, situationOf } from '../../policy/rejoin/situation.js';
import { rejoinSteps } from '../../policy/runbook/rejoin-steps.js';
import { badMarkersIn, segmentFindings, withSoleFaults } from './segment-findings.js';
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { alreadyBackedUp } from './existing-backups.js';
import { foreignCopiesToMove } from '../../policy/runbook/foreign-copy-steps.js';
import { isMetadataOutdated } from '../../policy/runbook/outdated-metadata.js';
import { possibleHolders } from '../../policy/metadata/dangerous-leftovers.js';
import { defersLoss, expiryFindings, type ExpiryFindings } from '../../policy/metadata/expiry.js';
import { situationFields, withFaults, type SituationFindings } from './situation-findings.js';
import { nodeValue } from '../../policy/common/node-value.js';

export type { DiagnoseRequest } from './survey.js';

const NOTHING_CHECKED = 'no segment was found: check the paths and the mounts';

export interface Diagnosis extends ClusterNotices, ExpiryFindings, SealFindings, SituationFindings {
  /** The nodes whose copies were given. */
  readonly nodes: readonly string[];
  /** Working directory for the steps that do not name a host. */
  readonly directory: string;
  /** Time of the oldest inventory in epoch milliseconds; `null` without inventories. */
  readonly takenAt: bigint | null;
  /** Segments that need attention, most severe first. */
  readonly segments: readonly SegmentDiagnosis[];
  /** The nodes that are known or assumed to run. `without` lists the nodes excluded with `--without`. */
  readonly running: readonly string[];
  readonly without: readonly string[];
  /** With `next`, if `privileges` is `sudo`: the same diagnosis with that option. */
  readonly sudoCheck?: CommandCall;
  /** The nodes in `running` for which there is no evidence; absent if there are none. */
  readonly assumedRunning?: readonly string[];
  /** Segments that changed state after the metadata was read. They count as healthy. */
  readonly newerThanMetadata?: readonly string[];
  /** Active segments with normal replication lag between running nodes. They count as healthy. */
  readonly lagging: readonly string[];
  /** Active segments whose running followers are fenced. Absent if there are none. */
  readonly failingOver?: readonly string[];
  /** Checks on lagging segments that the inventories could not decide; absent if there are none. */
  readonly notKnown?: readonly SegmentNotKnown[];
  /** Active segments with no log file on any replica; absent if there are none. */
  readonly activeWithoutFiles?: readonly FilelessSegment[];
  /** Segments that count as healthy, but end in a torn write that the next start truncates; absent if there are none. */
  readonly tornTails?: readonly string[];
  /** With `tornTails`: the copies that end in those writes. */
  readonly tornCopies?: Survey['tornCopies'];
  /** Offsets whose lost records were replaced with empty placeholders. */
  readonly filled: Survey['filled'];
  readonly kept: readonly BackupRecords[];
  /** Expired or purged segments that are still on disk. They count as healthy, unless `segments` lists them too. */
  readonly leftovers?: readonly string[];
  /** The leftovers whose deletion the Raft state does not record. */
  readonly presumedLeftovers?: readonly string[];
  /** The leftovers whose names can be listed again, and that no step removes. */
  readonly reusableLeftovers?: readonly string[];
  /** Folders with segment names, which the nodes delete with their contents; absent if there are none. */
  readonly unlistedFolders?: readonly UnlistedFolder[];
  /** Why a node would lose data or fail on its volume, whatever its copies contain; absent if there is no reason. */
  readonly hazards?: readonly StartHazard[];
  /** The nodes that were not given, and may have such leftovers. */
  readonly unreadHolders?: readonly string[];
  /** The metadata must be corrected before any loss is decided. */
  readonly hasOutdatedMetadata?: true;
  /** Backup directories that probably belong to a deleted segment of the same name. */
  readonly earlierBackups?: readonly string[];
  /** Rotated files and the files of saved copies, which no node reads; absent if there are none. */
  readonly strayFiles?: readonly LocatedStrayFile[];
  /** Consumer positions from which a group would skip records; absent if there are none. */
  readonly consumerGroups?: readonly ConsumerGap[];
  /** If this is set, no copy was checked. `id` and `file` are `null` if the plan is unknown or was not found. */
  readonly interruptedPlan?: {
    readonly id: string | null;
    readonly file: string | null;
    /** The nodes whose volumes show the interruption. */
    readonly nodes: readonly string[];
  };
  /** The segments whose seal has the right length, but a wrong size; absent if there are none. */
  readonly wrongSealedSizes?: readonly string[];
  /** Recovery steps, in execution order. */
  readonly steps: readonly Step[];
  /** With `next`, if `steps` are the individual commands: the steps for an operator who uses a plan. */
  readonly stepsWithPlan?: readonly Step[];
  /** The commands that continue the recovery: alternatives, best first. Absent if only some segments were checked. */
  readonly next?: readonly NextCommand[];
  /** With `next`: the steps that no next command covers. */
  readonly operatorSteps?: readonly Step[];
  /** With `next`: the lossless alternatives that the operator has to complete. */
  readonly templates?: Templates;
  /** With `next` and `rejoin`: the diagnosis to run once the stopped nodes have caught up. */
  readonly finalCheck?: CommandCall;
  /** The log directories that the inventory files describe. */
  readonly inventoryRoots?: readonly NodeRoot[];
  readonly summary: DiagnosisSummary;
  readonly errors: readonly Problem[];
}

export interface DiagnosisSummary {
  readonly segments: number;
  readonly healthy: number;
  /** Only for a quick diagnosis: the segments in `healthy` that were checked by size only. */
  readonly sizeOnly?: number;
  /** Records that are not intact on any replica. */
  readonly lostRecords: bigint;
  /** `lostRecords` is a lower bound, because a corrupt tail has an unknown number of records. */
  readonly uncountedLoss?: true;
  /** Whether nothing needs attention. False if no segment was checked or metadata is missing. */
  readonly isHealthy: boolean;
}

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
  const { without = [] } = request;
  const { snapshot, cluster, lagging, failingOver, notKnown, review } = examination;
  const { assumedRunning, newerThanMetadata, backupRecords, earlierBackups } = examination;
  const { comparison, repairPreviews: previews, placement, running } = cluster;
  const hazards = hazardsIn(examination);
  const findings = segmentFindings(request, examination, hazards);
  const { segments, leftovers, reusableLeftovers, wrongSizes, rejoin } = findings;
  const fileless = [...placement.fileless, ...examination.hidden.fileless];
  const errors = errorsOf(request, examination);
  const total = countSegments(request, comparison);
  const sizeOnly = request.unread?.sizeOnly ?? null;
  const ends = { previews, onDisk: placement.onDisk, staleness: review.staleness };
  const consumerGroups = consumerGaps(snapshot, ends, request.segments);
  const found = { segments, errors, consumerGroups, hazards };
  const inputs = withFaults(stepInputs(disk, request, examination, found), segments, examination);
  const steps = rejoin ? rejoinSteps(rejoin, inputs) : recoverySteps(segments, inputs);
  const start =
    examination.start && offeredBan(steps) ? forbidStart(examination.start) : examination.start;
  const reported = asReported(segments, inputs, examination, rejoin !== null);
  const reportedNames = new Set(segments.map(({ segment }) => segment));
  return unlessLocked({
    nodes: [...cluster.nodes.keys()],
    directory: disk.realPath('.'),
    takenAt: comparison.takenAt,
    segments: reported,
    running,
    ...(assumedRunning.length > 0 && { assumedRunning }),
    ...(!errors.some(isHeldLock) && situationFields(rejoin, inputs, examination)),
    without,
    lagging: lagging.filter((name) => !reportedNames.has(name)),
    ...(failingOver.length > 0 && { failingOver }),
    ...(newerThanMetadata.length > 0 && { newerThanMetadata }),
    ...(notKnown.length > 0 && { notKnown }),
    ...(fileless.length > 0 && { activeWithoutFiles: fileless }),
    ...tornFields(cluster),
    filled: cluster.filled,
    kept: backupRecords,
    ...(comparison.strayFiles && { strayFiles: comparison.strayFiles }),
    ...leftoverFields(leftovers, inputs),
    ...expiryFindings([...inputs.expiries]),
    ...(reusableLeftovers.length > 0 && { reusableLeftovers }),
    ...hazardFields(examination, hazards, reportedNames),
    ...(isMetadataOutdated(inputs) && { hasOutdatedMetadata: true }),
    ...(earlierBackups.length > 0 && { earlierBackups }),
    ...clusterNotices(segments, snapshot, cluster, start, request.segments),
    ...(consumerGroups.length > 0 && { consumerGroups }),
    ...sealFindings(examination),
    ...(wrongSizes.length > 0 && { wrongSealedSizes: wrongSizes }),
    steps,
    ...(request.inventories?.length && { inventoryRoots: inventoryRoots(cluster) }),
    summary: {
      segments: total,
      healthy: total - segments.length,
      ...(sizeOnly !== null && { sizeOnly }),
      lostRecords: countOffsets(reported.flatMap(unrecoverableIn)),
      ...(reported.some(({ uncountedLoss }) => uncountedLoss) && { uncountedLoss: true }),
      isHealthy: steps.length === 0,
    },
    errors,
  });
}

function errorsOf(
  { hosts }: DiagnoseRequest,
  { cluster, problems, start }: Examination,
): Problem[] {
  return uniqueProblems([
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
  const unpurged = current.map((diagnosis) => ({
    ...diagnosis,
    lost: withoutPurged(diagnosis.lost, diagnosis.segment, inputs.snapshot),
  }));
  if (isServing) return unpurged;
  const deferred = unpurged.map((diagnosis) => {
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

/** On a running node, an incomplete write is merely in progress. */
function tornFields({ tornCopies, running }: Survey): Pick<Diagnosis, 'tornTails' | 'tornCopies'> {
  if (tornCopies.length === 0 || running.length > 0) return {};
  return { tornTails: [...new Set(tornCopies.map(({ segment }) => segment))], tornCopies };
}

function sealFindings({ review: { majorities } }: Examination): SealFindings {
  const exceededSeals = [...majorities.keys()];
  const undecidedSeals = exceededSeals
    .filter((segment) => majorities.get(segment)?.reason === 'unreadable_majority')
    .map((segment) => ({ segment, cause: 'unreadable' as const }));
  return {
    ...(exceededSeals.length > 0 && { exceededSeals }),
    ...(undecidedSeals.length > 0 && { undecidedSeals }),
  };
}

function leftoverFields(
  leftovers: readonly string[],
  { snapshot, nodes, absent, without, isPartial }: StepInputs,
): Pick<Diagnosis, 'leftovers' | 'presumedLeftovers' | 'unreadHolders'> {
  // The steps already ask for an absent node.
  const known = [...nodes.keys(), ...absent, ...without];
  const unreadHolders = possibleHolders(snapshot).filter((node) => !known.includes(node));
  const presumedLeftovers = leftovers.filter(
    (name) => snapshot?.isCurrent === true && !snapshot.deleted?.has(name),
  );
  return {
    ...(leftovers.length > 0 && { leftovers }),
    ...(presumedLeftovers.length > 0 && { presumedLeftovers }),
    ...(unreadHolders.length > 0 && !isPartial && { unreadHolders }),
  };
}

function inventoryRoots({ nodes }: Survey): NodeRoot[] {
  return [...nodes].flatMap(([node, { root, inventory }]) =>
    root === null || inventory === null ? [] : { node, root },
  );
}

function countSegments({ unread }: DiagnoseRequest, { summary }: Survey['comparison']): number {
  return summary.segments + (unread ? unread.names.size : 0);
}

function stepInputs(
  disk: Disk,
  request: DiagnoseRequest,
  examination: Examination,
  {
    segments,
    errors,
    consumerGroups,
    hazards,
  }: Required<Pick<Diagnosis, 'segments' | 'errors' | 'consumerGroups' | 'hazards'>>,
): StepInputs {
  const { metadata, hosts, without = [], backfill = false } = request;
  const { boot, fixes, snapshot, outside, backups, cluster, backupRecords, start } = examination;
  const { comparison, isRemote, running } = cluster;
  const { volumes, shards } = cluster.placement;
  const hasAllExpired = snapshot?.emptyRanges !== undefined && cluster.bareNodes.length === 0;
  return {
    ...cluster,
    prefersOwnState: shouldOmitMetadata(request, examination, segments),
    boot,
    dangerous: examination.dangerous,
    start: start ?? NOT_EXAMINED,
    raftRemains: examination.raftRemains,
    plannedRaft: request.salvagesRaft ? 'salvage' : request.plannedRaft ? 'rebuild' : null,
    otherFindings: [
      ...(countSegments(request, comparison) === 0 && !hasAllExpired ? [NOTHING_CHECKED] : []),
      ...comparison.skipped.map(({ segment }) => `${segment} could not be checked`),
      ...errors.map(({ message }) => message),
    ],
    hazards,
    hasAgents: hosts !== undefined,
    hasOutdatedAgent: hosts?.failures.some(({ hasOtherBuild }) => hasOtherBuild) === true,
    failedHosts: hosts?.failures.map(({ name }) => name) ?? [],
    snapshot,
    consumerGroups,
    ...raftSourceOf(examination),
    volumeFixes: fixes.filter(({ node }) => !running.includes(node) && !without.includes(node)),
    inputOptions: request.inputs ?? inputsOfRequest(request),
    metadata,
    without,
    backfill,
    wholeCopies: request.wholeCopies === true,
    ...repairLimits(examination),
    restoring: isRemote ? new Map() : interruptedRestores(disk, segments),
    nonReplicaNodes: comparison.unknownNodes,
    isPartial: request.segments !== undefined,
    ...metadataFindings(examination),
    opened: examination.opened,
    outside,
    kept: backupRecords,
    swapped: request.segments ? [] : volumes.swapped(),
    strayFiles: neededStrayFiles(comparison),
    savedReplicas: comparison.savedReplicas,
    misplaced: shards.misplaced(),
    badMarkers: badMarkersIn(cluster),
    isQuick: typeof request.unread?.sizeOnly === 'number',
    situation: situationOf(examination.situationFacts),
    needsSudo: hiddenByPrivileges(examination.situationFacts).some((node) =>
      hosts?.sshNodes.includes(node),
    ),
    unverifiedEnds: unverifiedEnds(request, examination),
    badSectorFiles: comparison.errors.filter(isBadSector).map(({ path }) => path),
    alreadyBackedUp: isRemote ? new Set() : alreadyBackedUp(disk, backups, segments),
    run: stampOf(new Date()),
  };
}

function metadataFindings({ review }: Examination) {
  const { staleness, majorities, awaitingReplicas, expiries, unlisted, files } = review;
  return { staleness, majorities, awaitingReplicas, expiries, unlisted, files };
}

function raftSourceOf({
  raft,
  separate,
  raftRemains,
  cluster,
}: Examination): Pick<StepInputs, 'usesRaftState' | 'usesRaftOfVolumes'> {
  const usesRaftState = raft !== null;
  const withState = raftRemains.volumes.filter((volume) => volume.raft === 'present');
  const isOnEveryVolume = withState.length === cluster.nodes.size;
  return {
    usesRaftState,
    usesRaftOfVolumes: usesRaftState && separate === null && isOnEveryVolume,
  };
}

/** The nodes that need more repairs than `repair` makes without confirmation. */
function repairLimits({
  cluster,
  unhealthy,
  catchingUp,
}: Examination): Pick<StepInputs, 'overLimit' | 'mostlyDamagedNodes'> {
  const needs = new RepairCounter(cluster.bareNodes);
  for (const facts of unhealthy.filter(({ segment }) => !catchingUp.has(segment))) {
    const preview = cluster.repairPreviews.get(facts.segment) ?? EMPTY_REPAIR_PREVIEW;
    for (const [node, { outcome }] of preview.copies) {
      const rebuild =
        outcome === 'mended' ? { exists: facts.copies.get(node)?.status !== 'missing' } : null;
      if (outcome !== 'skipped')
        needs.add(node, countsAgainstLimit(rebuild, facts.control?.state === 'active'));
    }
  }
  return {
    overLimit: nodesPastLimit(needs.nodes, null),
    mostlyDamagedNodes: nodesPastLimit(
      needs.nodes.map((one) => ({
        ...one,
        segments: cluster.copyCounts.get(one.node) ?? one.segments,
      })),
      null,
    ).map(({ node }) => node),
  };
}

function unverifiedEnds(
  request: DiagnoseRequest,
  { snapshot, cluster, notKnown }: Examination,
): SegmentNotKnown[] {
  const isStalledPrimary = ({ segment, node }: SegmentNotKnown): boolean =>
    node !== undefined &&
    node === snapshot?.byName.get(segment)?.primary &&
    request.nodes.length === 0 &&
    !mayBeScannedEarlier(node, cluster.inventoryHeads);
  return notKnown.filter(
    (unverified) => unverified.what === 'same_records' || isStalledPrimary(unverified),
  );
}

/** The options that select the same cluster on the command line. */
export function inputsOfRequest({
  nodes,
  inventories = [],
  metadata,
  ignoreFormat,
}: Omit<DiagnoseRequest, 'hosts'>): GivenOption[] {
  return [
    ...nodes.map(({ node, root }) => ({ flag: '--node', value: nodeValue({ node, root }) })),
    ...inventories.map((value) => ({ flag: '--inventory', value })),
    ...metadata.map((value) => ({ flag: '--metadata', value })),
    ...(ignoreFormat ? [{ flag: '--ignore-format' }] : []),
  ];
}

/** Findings about the cluster as a whole. Each list is absent if it is empty. */
interface ClusterNotices {
  /** Listed segments that were not read, because none of their replicas was given or their names are unknown. */
  readonly uncheckedSegments?: readonly string[];
  /** The metadata leaves offsets between two segments of a range unassigned. */
  readonly hasUnownedOffsets?: true;
  /** Only without metadata. */
  readonly rangeGaps?: readonly RangeGap[];
  /** Topics under legal hold that have a segment that needs attention. */
  readonly legalHolds?: readonly string[];
  /** Checked segments whose metadata the Raft state does not prove. They may be healthy. */
  readonly uncertainSegments?: readonly string[];
  /** Stopped nodes whose disks appear to have been replaced. */
  readonly withoutRaftState?: readonly string[];
  /** What the Raft state means for a start. Absent if only some segments were selected. */
  readonly start?: StartDecision;
}

function clusterNotices(
  segments: readonly SegmentDiagnosis[],
  snapshot: Snapshot | null,
  { rangeGaps, comparison: { skipped } }: Survey,
  start: StartDecision | null,
  selected: readonly string[] | undefined,
): ClusterNotices {
  const entries = segments.flatMap(({ segment }) => snapshot?.byName.get(segment) ?? []);
  const legalHolds = [
    ...new Set(entries.flatMap(({ topic, legalHold }) => (legalHold ? topic : []))),
  ];
  const uncertainSegments = (snapshot?.segments ?? [])
    .filter(({ name, uncertain }) => uncertain && selected?.includes(name) !== false)
    .map(({ name }) => name);
  const withoutRaftState = start ? [...nodesIn(start, 'missing'), ...start.suspects] : [];
  return {
    ...(start && { start }),
    ...(uncertainSegments.length > 0 && { uncertainSegments }),
    ...(skipped.length > 0 && { uncheckedSegments: skipped.map(({ segment }) => segment) }),
    ...(Boolean(snapshot?.unowned?.size) && { hasUnownedOffsets: true }),
    ...(rangeGaps.length > 0 && { rangeGaps }),
    ...(legalHolds.length > 0 && { legalHolds }),
    ...(withoutRaftState.length > 0 && { withoutRaftState }),
  };
}

/** Looks up the quarantine entry of each interrupted restore. */
function interruptedRestores(
  disk: Disk,
  segments: readonly SegmentDiagnosis[],
): StepInputs['restoring'] {
  return new Map(
    copiesWhere(segments, ({ unfinished }) => unfinished === 'restore').flatMap(({ copy }) => {
      const restore = copy.directory !== null && readInterruptedRestore(disk, copy.directory);
      return restore ? [[copy, restore]] : [];
    }),
  );
}

function readInterruptedRestore(disk: Disk, directory: string): InterruptedRestore | null {
  const markerPath = join(directory, RESTORING_MARKER);
  try {
    const entry = entryInMarker(disk, directory, 'restore');
    if (entry === null) return null;
    return pathExists(disk, entry)
      ? { kind: 'there', entry }
      : { kind: 'gone', entry, note: markerPath };
  } catch (error) {
    return { kind: 'unreadable', reason: toProblem(markerPath, error).message };
  }
}
