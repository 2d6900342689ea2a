/* Compares the supplied metadata and the disks with the Raft state that the nodes would boot from. */
import type { Disk } from '../../disk/disk.js';
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { compareWithRaft } from '../../engine/raft/compare-file.js';
import { isExpected, orNull } from '../../errors.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import type { StepInputs } from '../../policy/runbook/step-inputs.js';
import {
  NO_BOOT_FINDINGS,
  checkBootedState,
  omittedSegments,
  type BootFindings,
} from '../../policy/start/booted-state.js';
import { prefersOwnState } from '../../policy/start/choose-source.js';
import type { MetadataFindings } from './metadata-review.js';
import { asFileless, type FilelessSegment } from './observations.js';
import type { DiagnoseRequest, Survey } from './survey.js';

/** Checks the segments on disk against the Raft state that the nodes would boot from. */
export function examineBoot(
  { raft, own, separate }: ClusterState,
  { unread }: DiagnoseRequest,
  { placement }: Survey,
  review: MetadataFindings,
): BootFindings {
  const booted = separate ?? raft;
  if (!booted || own.kind === 'absent') return NO_BOOT_FINDINGS;
  const listed = new Set([...placement.onDisk.keys(), ...(unread?.names ?? [])]);
  return checkBootedState(
    { snapshot: own.snapshot, uncommitted: booted.uncommitted },
    { listed, unlisted: new Set(review.unlisted.keys()) },
  );
}

interface Findings extends ClusterState {
  readonly boot: BootFindings;
  readonly cluster: Survey;
  readonly review: MetadataFindings;
}

export interface OwnStateFindings extends Pick<StepInputs, 'newerRaftState' | 'prefersOwnState'> {
  /** Active segments that have no files and are missing from the supplied metadata. */
  readonly fileless: readonly FilelessSegment[];
}

/** Compares the supplied metadata with the Raft state of stopped nodes. */
export function compareOwnState(
  disk: Disk,
  request: DiagnoseRequest,
  { own, separate, snapshot, boot, cluster, review: { staleness, unlisted } }: Findings,
  segments: readonly SegmentDiagnosis[],
): OwnStateFindings {
  const usesInventories = cluster.isRemote && !request.hosts;
  if (
    !separate ||
    own.kind === 'absent' ||
    !snapshot ||
    cluster.running.length > 0 ||
    usesInventories
  )
    return { newerRaftState: [], prefersOwnState: false, fileless: [] };
  const current = own.snapshot;
  const nodes = request.segments ? [] : [...cluster.nodes.keys()];
  const omitted = omittedSegments(snapshot, current, { nodes, unlisted: [...unlisted.keys()] });
  const doubts = new Set(staleness.values());
  const isQuestioned = segments.some(
    ({ segment, copies }) =>
      staleness.has(segment) ||
      unlisted.has(segment) ||
      copies.some(({ need }) => need === 'retake'),
  );
  const needsAge = isQuestioned || omitted.hasRecords || doubts.size + boot.forgotten.length > 0;
  const newer =
    needsAge && own.kind === 'majority'
      ? orNull(() => compareWithRaft(disk, request.metadata, snapshot, current), isExpected)
      : null;
  const facts = { newer, isQuestioned, doubts, omitsRecords: omitted.hasRecords };
  return {
    newerRaftState: newer === 'raft' ? separate.nodes.map(({ directory }) => directory) : [],
    prefersOwnState: prefersOwnState({ ...facts, isOwnComplete: current.isCurrent === true }),
    fileless: omitted.active.map(asFileless),
  };
}
