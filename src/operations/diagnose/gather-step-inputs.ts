/* Collects the facts from which `recoverySteps` and `rejoinSteps` order the steps. */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { entryInMarker } from '../../engine/commit/intent-markers.js';
import { stampOf } from '../../engine/quarantine/quarantine-name.js';
import { isBadSector } from '../../engine/runtime/bad-sectors.js';
import { toProblem, type Problem } from '../../engine/runtime/problem.js';
import { RESTORING_MARKER } from '../../format/layout/names.js';
import type {
  SegmentDiagnosis,
  CopyDiagnosis,
} from '../../policy/segment/assess/diagnose-segment.js';
import { EMPTY_REPAIR_PREVIEW } from '../../policy/segment/assess/repair-preview.js';
import type { GivenOption } from '../../policy/commands/command-call.js';
import type { SegmentNotKnown } from '../../policy/segment/findings/segment-facts.js';
import { neededStrayFiles } from '../../policy/segment/model/stray-file.js';
import {
  RepairCounter,
  nodesPastLimit,
  countsAgainstLimit,
} from '../../policy/segment/repair/repair-limit.js';
import { mayBeScannedEarlier } from '../../policy/advice/steps/inventory-timing.js';
import type { InterruptedRestore, StepInputs } from '../../policy/advice/steps/step-inputs.js';
import { copiesWhere } from '../../policy/advice/steps/target-copies.js';
import { NOT_EXAMINED } from '../../policy/nodes/start/decide-start.js';
import type { Examination } from './examine.js';
import { shouldOmitMetadata } from './own-state-findings.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { hiddenByPrivileges, situationOf } from '../../policy/nodes/rejoin/situation.js';
import { badMarkersIn, swappedVolumesIn } from './segment-findings.js';
import { alreadyBackedUp } from './existing-backups.js';
import { nodeValue } from '../../policy/commands/node-value.js';
import type { Diagnosis } from './diagnosis.js';
import { isNewerData } from '../../format/newer-data.js';
import { dependsOnNewerData } from '../../engine/raft/read-raft.js';

const NOTHING_CHECKED = 'no segment was found: check the paths and the mounts';

export function gatherStepInputs(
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

  return {
    ...cluster,
    prefersOwnState: shouldOmitMetadata(request, examination, segments),
    boot,
    dangerous: examination.dangerous,
    start: start ?? NOT_EXAMINED,
    raftRemains: examination.raftRemains,
    plannedRaft: plannedRaftOf(request),
    otherFindings: otherFindings(request, examination, errors),
    newerData: errors.filter(isNewerData).map(({ message }) => message),
    newerRaft: reachOfNewerRaft(examination),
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
    swapped: request.segments ? [] : swappedVolumesIn(examination),
    strayFiles: neededStrayFiles(comparison),
    savedReplicas: comparison.savedReplicas,
    misplaced: cluster.placement.shards.misplaced(),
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

function reachOfNewerRaft({ newerRaft, snapshot, raft }: Examination): StepInputs['newerRaft'] {
  if (newerRaft.length === 0) return null;
  return snapshot === null || (raft && dependsOnNewerData(raft)) ? 'metadata' : 'start';
}

function plannedRaftOf({ salvagesRaft, plannedRaft }: DiagnoseRequest): StepInputs['plannedRaft'] {
  if (salvagesRaft) return 'salvage';
  return plannedRaft ? 'rebuild' : null;
}

/** The findings that have no step of their own, but still rule out a healthy result. */
function otherFindings(
  request: DiagnoseRequest,
  { snapshot, cluster }: Examination,
  errors: readonly Problem[],
): string[] {
  const { comparison, bareNodes } = cluster;
  const findings: string[] = [];

  const hasAllExpired = snapshot?.emptyRanges !== undefined && bareNodes.length === 0;
  if (countSegments(request, comparison) === 0 && !hasAllExpired) findings.push(NOTHING_CHECKED);

  for (const { segment } of comparison.skipped) findings.push(`${segment} could not be checked`);
  for (const { message } of errors) findings.push(message);
  return findings;
}

function metadataFindings({ review }: Examination) {
  const { staleness, majorities, awaitingReplicas, minorityOverruns } = review;
  const { expiries, unlisted, files } = review;
  return { staleness, majorities, awaitingReplicas, minorityOverruns, expiries, unlisted, files };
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

export function countSegments(
  { unread }: DiagnoseRequest,
  { summary }: Survey['comparison'],
): number {
  return summary.segments + (unread ? unread.names.size : 0);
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

/** Looks up the quarantine entry of each interrupted restore. */
function interruptedRestores(
  disk: Disk,
  segments: readonly SegmentDiagnosis[],
): StepInputs['restoring'] {
  const restores = new Map<CopyDiagnosis, InterruptedRestore>();
  for (const { copy } of copiesWhere(segments, ({ unfinished }) => unfinished === 'restore')) {
    const restore = copy.directory === null ? null : readInterruptedRestore(disk, copy.directory);
    if (restore) restores.set(copy, restore);
  }
  return restores;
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
