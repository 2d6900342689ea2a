/*
 * On running nodes, one reading cannot distinguish a fault from a write or a roll in progress. A
 * finding is therefore reported only if later readings confirm it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { hasLogFile } from '../../policy/segment/assess/copy-state.js';
import { hasLag } from '../../policy/segment/assess/running-copies.js';
import type { SegmentOffsetRange } from '../../basics/offset-ranges.js';
import type { SegmentNotKnown } from '../../policy/segment/findings/segment-facts.js';
import { offsetsToCompare } from '../../policy/nodes/rejoin/judge-segment.js';
import {
  SegmentWatch,
  isHarmless,
  type WatchedSegment,
} from '../../policy/nodes/rejoin/segment-watch.js';
import type { SoleFault } from '../../policy/nodes/rejoin/sole-fault.js';
import {
  PAUSES_MS,
  reread,
  type ClusterReading,
  type ListedState,
  type RereadContext,
} from './reread.js';
import { spotCheck } from './spot-checks.js';
import type { Survey, SurveyScope } from './survey.js';
import { readingsOf, withLaterSurvey, withoutSegments } from './survey-updates.js';
import { provenExpiries } from '../../policy/metadata/expiry.js';
import { behindIn } from '../../engine/cluster/running-nodes.js';

/** A roll that begins during the last reading of a real fault gets as much time as an earlier one. */
const ROUNDS = [...PAUSES_MS, ...PAUSES_MS];

export interface RunningState {
  /** The nodes that count as running only because the request says so. */
  readonly assumedRunning: readonly string[];
  /** Active segments with normal replication lag. */
  readonly lagging: readonly string[];
  /** If every node runs: the unhealthy segments that the server completes or trims by itself. */
  readonly catchingUp: ReadonlySet<string>;
  /** If every node runs: by segment, the fault that the stop of one node can correct. */
  readonly soleFaults: ReadonlyMap<string, SoleFault>;
  /** If every node runs: the primaries with records that no follower has. */
  readonly soleHolders: readonly string[];
  /** Active segments whose followers are fenced, as they are during a failover. */
  readonly failingOver: readonly string[];
  /** Healthy segments that were opened, sealed or deleted after the metadata was read. */
  readonly newerThanMetadata: readonly string[];
  /** Segments that were opened after the metadata was read, whether healthy or not. */
  readonly opened: ReadonlySet<string>;
  /** Checks on the healthy segments that the inventories could not decide. */
  readonly notKnown: readonly SegmentNotKnown[];
}

export const NO_ACTIVITY: RunningState = {
  assumedRunning: [],
  lagging: [],
  catchingUp: new Set(),
  soleFaults: new Map(),
  soleHolders: [],
  failingOver: [],
  newerThanMetadata: [],
  opened: new Set(),
  notKnown: [],
};

/** Returns the latest metadata and readings, without the findings that the activity of running nodes explains. */
export async function confirmFindings(
  context: RereadContext,
  scanned: Survey,
  firstState: ClusterState,
): Promise<RunningState & { readonly cluster: Survey; readonly state: ClusterState }> {
  const { request } = context;
  const { snapshot, raft, own } = firstState;
  if (!snapshot || scanned.running.length === 0)
    return {
      ...NO_ACTIVITY,
      assumedRunning: unseenIn(scanned),
      cluster: scanned,
      state: firstState,
    };
  const state = { ...firstState, snapshot };
  const first = { state, cluster: await withSpotChecks(context, scanned, scanned, state) };
  // Without agents, the Raft state on other hosts cannot be read.
  const canReplay = request.hosts === undefined || request.resurvey !== undefined;
  const usesRaft = raft !== null && canReplay;
  const nodes = [...scanned.nodes.keys()];
  const wasReread = (node: string): boolean =>
    request.resurvey !== undefined || scanned.nodes.get(node)?.inventory === null;
  const watch = new SegmentWatch(
    { ...scanned, snapshot, usesRaft, nodes, wasReread, patience: PAUSES_MS.length },
    readingsOf(first.cluster),
  );
  // A node creates the files of a new segment shortly after the control plane has listed it.
  const fileless = nodes.some(wasReread) ? scanned.placement.fileless : [];
  // The copies may be the result of an entry that was still in flight.
  const hasEntryInFlight = raft?.uncertainties.some(({ kind }) => kind === 'uncommitted') === true;
  const looksBehind = behindIn(state).some((node) => scanned.running.includes(node));
  const latest = await readUntilSteady(context, first, watch, {
    segments: fileless.map(({ segment }) => segment),
    readsRaft: usesRaft && (hasEntryInFlight || looksBehind),
  });
  const cluster = withoutExplained(context, first.cluster, latest.cluster, watch);
  const isFile = !usesRaft && canReplay && own.kind === 'majority';
  const findings = watch.segments.filter(isSealedFinding);
  const needsOwnState = isFile && (findings.length > 0 || looksBehind);
  const reading = { ...latest, cluster };
  return {
    ...activityIn(watch),
    assumedRunning: unseenIn(cluster),
    ...(needsOwnState ? await withLatestOwnState(context, reading, findings) : reading),
  };
}

/**
 * Rereads the nodes' own Raft state beside a metadata file.
 *
 * The file still lists a segment that has expired during the scan, so only the nodes can show the deletion.
 * The result is then the same as for an earlier expiry: the file is outdated, and no record is lost.
 */
async function withLatestOwnState(
  context: RereadContext,
  earlier: ClusterReading,
  findings: readonly WatchedSegment[],
): Promise<ClusterReading> {
  const { state } = await reread(context, { segments: [], readsRaft: true }, earlier.state);
  if (!state) return earlier;
  const { cluster } = earlier;
  const segments = findings.map(({ first }) => first.segment).filter(provenExpiries(state));
  if (segments.length === 0) return { state, cluster };
  const { part } = await reread(context, { segments, readsRaft: false }, state);
  return { state, cluster: part ? withLaterSurvey(cluster, part, new Set(segments)) : cluster };
}

function isSealedFinding(one: WatchedSegment): boolean {
  return (
    one.first.control?.state === 'sealed' && one.verdict.kind === 'unexplained' && !isHarmless(one)
  );
}

function unseenIn({ running, seenRunning }: Survey): string[] {
  return running.filter((node) => !seenRunning.has(node));
}

/** @param once what is read again in any case. */
async function readUntilSteady(
  context: RereadContext,
  first: ClusterReading,
  watch: SegmentWatch,
  once: SurveyScope,
): Promise<ClusterReading> {
  let { cluster, state } = first;
  const asked: SegmentOffsetRange[] = [];
  for (const [round, pause] of ROUNDS.entries()) {
    const isFirst = round === 0;
    const next = watch.nextReading(!isFirst);
    asked.push(...openQuestions(context, cluster));
    const extra = isFirst ? [...once.segments, ...asked.map(({ segment }) => segment)] : [];
    const requested = new Set([...next.segments, ...extra]);
    // A replay can fail while a node replaces its files.
    const readsRaft = next.readsRaft || (once.readsRaft && state === first.state);
    if (requested.size === 0 && !readsRaft) break;
    if (pause > 0) await sleep(pause);
    const exact = asked.filter(({ segment }) => requested.has(segment));
    const earlier = { ...state, snapshot: next.snapshot ?? state.snapshot };
    const later = await reread(context, { segments: [...requested], readsRaft, exact }, earlier);
    const compared = later.state ?? earlier;
    state = later.state ?? state;
    const part = later.part && (await withSpotChecks(context, cluster, later.part, compared));
    const readings = new Map(later.readings);
    for (const reading of part ? readingsOf(part) : [])
      readings.set(reading.facts.segment, reading);
    const hasErrors = (segment: string): boolean =>
      Boolean(part?.problemsBySegment.get(segment)?.length);
    watch.add({ state, compared: compared.snapshot, requested, readings, hasErrors });
    // A segment that a metadata file omits was compared with a provisional entry, which must not be reported.
    const replaced = watch.segments.flatMap(({ first: { segment, unlisted } }) =>
      readings.has(segment) && !(unlisted && next.snapshot) ? segment : [],
    );
    if (part) cluster = withLaterSurvey(cluster, part, new Set(replaced));
  }
  return { cluster, state };
}

function areAllRunning({ running, nodes }: Survey): boolean {
  return running.length === nodes.size;
}

/** Any node may have just returned, so every copy of `part` is compared like that of a stopped node. */
async function withSpotChecks(
  context: RereadContext,
  cluster: Survey,
  part: Survey,
  { snapshot }: ListedState,
): Promise<Survey> {
  return areAllRunning(cluster)
    ? (await spotCheck(context, part, { snapshot, running: [] })).cluster
    : part;
}

/** The offsets that need exact digests, so that remote copies get the same advice as local ones. */
function openQuestions({ request }: RereadContext, cluster: Survey): SegmentOffsetRange[] {
  if (!request.resurvey || !areAllRunning(cluster)) return [];
  return readingsOf(cluster)
    .filter(({ facts }) => facts.control && facts.notSupplied.length === 0)
    .flatMap((reading) => offsetsToCompare(reading, []));
}

function withoutExplained(
  { backups }: RereadContext,
  first: Survey,
  latest: Survey,
  watch: SegmentWatch,
): Survey {
  const { placement, backedUp } = first;
  const explained = watch.segments.flatMap((one) =>
    one.verdict.kind === 'explained' ? one.first.segment : [],
  );
  const hasFilesNow = (segment: string): boolean =>
    [...(watch.reread.get(segment)?.copies.values() ?? [])].some(hasLogFile);
  const hasNewBackups = (segment: string): boolean =>
    backups?.has(segment) === true &&
    explained.includes(segment) &&
    !backedUp.some((other) => other.segment === segment);
  return {
    ...withoutSegments(latest, explained),
    seenRunning: watch.seenRunning,
    placement: {
      ...placement,
      fileless: placement.fileless.filter(({ segment }) => !hasFilesNow(segment)),
    },
    backedUp: [...backedUp, ...first.unhealthy.filter(({ segment }) => hasNewBackups(segment))],
  };
}

function activityIn({ segments }: SegmentWatch): Omit<RunningState, 'assumedRunning'> {
  const namesWhere = (test: (one: WatchedSegment) => boolean | undefined): string[] =>
    segments.filter(test).map(({ first }) => first.segment);
  return {
    lagging: namesWhere(
      ({ first, verdict }) =>
        verdict.kind === 'explained' && verdict.change === null && hasLag(first),
    ),
    catchingUp: new Set(namesWhere(({ judgement }) => judgement?.isCatchingUp)),
    soleFaults: new Map(
      segments.flatMap(({ first, judgement }) =>
        judgement?.soleFault ? [[first.segment, judgement.soleFault]] : [],
      ),
    ),
    soleHolders: [...new Set(segments.flatMap(({ judgement }) => judgement?.soleHolder ?? []))],
    failingOver: namesWhere(({ verdict }) => verdict.kind === 'explained' && verdict.isFailingOver),
    newerThanMetadata: namesWhere(
      (one) => one.verdict.change !== null && (one.verdict.kind === 'explained' || isHarmless(one)),
    ),
    opened: new Set(namesWhere(({ verdict }) => verdict.change === 'opened')),
    notKnown: segments.flatMap(({ verdict }) =>
      verdict.kind === 'explained' ? verdict.notKnown : [],
    ),
  };
}
