/* Compares the supplied metadata and the disks with the Raft state that the nodes would boot from. */
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { compareWithRaft } from '../../policy/metadata/compare-age.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import {
  NO_BOOT_FINDINGS,
  checkBootedState,
  type BootFindings,
} from '../../policy/nodes/start/booted-state.js';
import { prefersOwnState } from '../../policy/nodes/start/choose-source.js';
import type { MetadataFindings } from './metadata-review.js';
import { asFileless, type FilelessSegment } from './observations.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { reread, type RereadContext } from './reread.js';
import { hasLogFile, type ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import { isHealthy } from '../../policy/segment/assess/health.js';
import { isPurged } from '../../policy/metadata/check-metadata.js';
import { differingSegments } from '../../policy/metadata/hidden-findings.js';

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
    { listed, unlisted: new Set([...review.unlisted.keys(), ...review.leftovers]) },
    review.files,
  );
}

export interface HiddenFindings {
  /** The segments that need attention only by the nodes' Raft state. */
  readonly segments: readonly string[];
  /** Active segments that have no files and are missing from the supplied metadata. */
  readonly fileless: readonly FilelessSegment[];
}

/** Checks the seemingly healthy segments again, if the Raft state of stopped nodes lists them differently. */
export async function findHidden(
  context: RereadContext,
  state: ClusterState,
  cluster: Survey,
  unhealthy: readonly ComparedFacts[],
): Promise<HiddenFindings> {
  const { request } = context;
  const { own, snapshot } = state;
  const reported = new Set(unhealthy.map(({ segment }) => segment));
  const names = differingSegments(state, request.segments, 'all').filter(
    (name) => !reported.has(name),
  );
  if (own.kind === 'absent' || names.length === 0 || !isComparable(request, cluster))
    return { segments: [], fileless: [] };
  const scope = { segments: names, readsRaft: false };
  const { readings } = await reread({ ...context, running: cluster.running }, scope, {
    ...state,
    snapshot: own.snapshot,
  });
  const hidden = { segments: [] as string[], fileless: [] as FilelessSegment[] };
  for (const [name, { facts, preview }] of readings) {
    const entry = own.snapshot.byName.get(name);
    const isFileless = entry?.state === 'active' && ![...facts.copies.values()].some(hasLogFile);
    if (!isHealthy(facts, preview) && !isPurged(entry)) hidden.segments.push(name);
    else if (isFileless && !snapshot?.byName.has(name)) hidden.fileless.push(asFileless(entry));
  }
  return hidden;
}

/** Running nodes keep changing their state, and inventory files come without it. */
function isComparable({ hosts }: DiagnoseRequest, { running, isRemote }: Survey): boolean {
  return running.length === 0 && (!isRemote || hosts !== undefined);
}

interface Findings extends ClusterState {
  readonly boot: BootFindings;
  readonly cluster: Survey;
  readonly review: MetadataFindings;
  readonly hidden: HiddenFindings;
}

/** Whether the next diagnosis should omit the supplied metadata. */
export function shouldOmitMetadata(
  request: DiagnoseRequest,
  {
    own,
    separate,
    snapshot,
    boot,
    cluster,
    hidden,
    review: { staleness, expiries, unlisted },
  }: Findings,
  segments: readonly SegmentDiagnosis[],
): boolean {
  if (!separate || own.kind === 'absent' || !snapshot || !isComparable(request, cluster))
    return false;
  const hasFindings =
    segments.length + staleness.size + boot.forgotten.length + cluster.emptyNodes.length > 0;
  return prefersOwnState({
    newer: hasFindings && own.kind === 'majority' ? compareWithRaft(snapshot, own.snapshot) : null,
    isOwnComplete: own.snapshot.isCurrent === true,
    isQuestioned: segments.some(
      ({ segment, copies }) =>
        staleness.has(segment) ||
        expiries.has(segment) ||
        unlisted.has(segment) ||
        copies.some(({ need }) => need === 'retake'),
    ),
    doubts: new Set(staleness.values()),
    hasFindings,
    hidesFindings: hidden.segments.length > 0,
  });
}
