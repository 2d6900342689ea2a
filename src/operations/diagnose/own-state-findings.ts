/* Compares the supplied metadata and the disks with the Raft state that the nodes would boot from. */
import type { Disk } from '../../disk/disk.js';
import type { LoadedMetadata } from '../../engine/cluster/metadata.js';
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

/**
 * Checks the segments on disk against `loaded.own` or, if that is absent, the Raft state that supplied
 * the metadata. Marks each contradicted segment as stale in `review`, even if its copies agree.
 */
export function examineBoot(
  loaded: LoadedMetadata | null,
  { unread }: DiagnoseRequest,
  { placement, running }: Survey,
  review: MetadataFindings,
): BootFindings {
  const { raft, snapshot } = loaded?.own ?? loaded ?? {};
  if (!raft || !snapshot) return NO_BOOT_FINDINGS;
  const listed = new Map(placement.onDisk);
  for (const name of unread?.names ?? []) listed.set(name, null);
  const boot = checkBootedState(
    { snapshot, uncommitted: raft.uncommitted },
    { listed, unlisted: new Set(review.unlisted.keys()) },
  );
  // Running nodes seal and move segments at any time.
  if (running.length > 0) return boot;
  for (const name of [...boot.sealedElsewhere, ...(loaded?.snapshot.contradicted ?? [])])
    if (listed.has(name) && !review.staleness.has(name)) review.staleness.set(name, 'contradicted');
  return boot;
}

interface Findings {
  readonly own: LoadedMetadata['own'];
  readonly snapshot: LoadedMetadata['snapshot'] | null;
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
  { own, snapshot, boot, cluster, review: { staleness, unlisted } }: Findings,
  segments: readonly SegmentDiagnosis[],
): OwnStateFindings {
  const [current, usesInventories] = [own?.snapshot, cluster.isRemote && !request.hosts];
  if (!own || !current || !snapshot || cluster.running.length > 0 || usesInventories)
    return { newerRaftState: [], prefersOwnState: false, fileless: [] };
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
    needsAge && own.hasMajority
      ? orNull(() => compareWithRaft(disk, request.metadata, own.raft, current), isExpected)
      : null;
  const facts = { newer, isQuestioned, doubts, omitsRecords: omitted.hasRecords };
  return {
    newerRaftState: newer === 'raft' ? own.raft.nodes.map(({ directory }) => directory) : [],
    prefersOwnState: prefersOwnState({ ...facts, isOwnComplete: current.isCurrent === true }),
    fileless: omitted.active.map(asFileless),
  };
}
