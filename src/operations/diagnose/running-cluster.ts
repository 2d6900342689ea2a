/*
 * On running nodes, one reading cannot distinguish a fault from a write or a roll in progress. A
 * finding is therefore reported only if later readings confirm it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { hasLogFile, type ComparedFacts } from '../../policy/assess/copy-state.js';
import { hasGrownOn, hasLag, isUnreplicated } from '../../policy/assess/running-copies.js';
import type { SegmentNotKnown } from '../../policy/findings/segment-facts.js';
import { SuspectRules, type SuspectVerdict } from '../../policy/metadata/suspects.js';
import { reread, type RereadContext } from './reread.js';
import type { Survey } from './survey.js';
import { readingsOf, withoutProblemsOf } from './survey-updates.js';
import { liveSegmentOf } from '../../policy/rejoin/live-segment.js';
import { isCatchingUp } from '../../policy/rejoin/peer-faults.js';
import { spotCheck } from './spot-checks.js';
import type { SegmentOffsetRange } from '../../policy/common/offset-ranges.js';
import { offsetsToCompare } from '../../policy/rejoin/judge-segment.js';
import { soleFaultOf, soleHolderOf, type SoleFault } from '../../policy/rejoin/sole-fault.js';

/** The pause before each later reading. Only nodes that are known to run get more than one. */
export const PAUSES_MS = [0, 100, 400, 1000];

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

interface ConfirmContext extends RereadContext {
  readonly snapshot: Snapshot | null;
  readonly usesRaft: boolean;
  /** Backup directories by segment. */
  readonly backups: ReadonlyMap<string, readonly string[]>;
}

/** Returns the survey without the findings that the activity of running nodes explains. */
export async function confirmFindings(
  context: ConfirmContext,
  first: Survey,
): Promise<RunningState & { readonly cluster: Survey }> {
  const snapshot = first.running.length === first.nodes.size ? context.snapshot : null;
  const { survey, exact } = snapshot
    ? await compareExactly(context, first, snapshot)
    : { survey: first, exact: [] };
  const { verdicts, latest, seenRunning } = await rereadSuspects(context, survey, exact);
  if (snapshot && seenRunning.size > 0) await awaitFollowers(context, survey, snapshot, latest);
  const isExplained = ({ segment }: ComparedFacts): boolean =>
    verdicts.get(segment)?.kind === 'explained';
  const explained = survey.unhealthy.filter(isExplained);
  const names = explained.map(({ segment }) => segment);
  const { placement, backedUp } = survey;
  const hasFilesNow = (segment: string): boolean =>
    [...(latest.get(segment)?.copies.values() ?? [])].some(hasLogFile);
  const cluster: Survey = {
    ...withoutProblemsOf(survey, names),
    seenRunning,
    unhealthy: survey.unhealthy.filter((facts) => !isExplained(facts)),
    placement: {
      ...placement,
      fileless: placement.fileless.filter(({ segment }) => !hasFilesNow(segment)),
    },
    backedUp: [
      ...backedUp,
      ...explained.filter(
        ({ segment }) =>
          context.backups.has(segment) && !backedUp.some((other) => other.segment === segment),
      ),
    ],
  };
  const changeOf = (segment: string) => verdicts.get(segment)?.change ?? null;
  return {
    cluster,
    assumedRunning: survey.running.filter((node) => !seenRunning.has(node)),
    lagging: explained.flatMap((facts) =>
      hasLag(facts) && changeOf(facts.segment) === null ? facts.segment : [],
    ),
    ...judgeRunning(survey, snapshot, latest),
    failingOver: [...verdicts].flatMap(([name, verdict]) =>
      verdict.kind === 'explained' && verdict.isFailingOver ? name : [],
    ),
    newerThanMetadata: names.filter((name) => changeOf(name) !== null),
    opened: new Set([...verdicts.keys()].filter((name) => changeOf(name) === 'opened')),
    notKnown: [...verdicts.values()].flatMap((one) =>
      one.kind === 'explained' ? one.notKnown : [],
    ),
  };
}

/** Answers the questions that digests leave open, so that remote copies get the same advice as local ones. */
async function compareExactly(context: ConfirmContext, first: Survey, snapshot: Snapshot) {
  // Any node may have just returned, so every copy is compared like that of a stopped node.
  const { cluster } = await spotCheck(context, first, { snapshot, running: [] });
  const complete = readingsOf(cluster).filter(
    ({ facts }) => facts.control && facts.notSupplied.length === 0,
  );
  const exact = complete.flatMap((reading) => offsetsToCompare(reading, []));
  if (exact.length === 0 || !context.request.resurvey) return { survey: cluster, exact: [] };
  const segments = [...new Set(exact.map(({ segment }) => segment))];
  const { readings } = await reread(context, { segments, exact, readsRaft: false }, snapshot);
  const repairPreviews = new Map(cluster.repairPreviews);
  for (const [segment, { preview, hasErrors }] of readings)
    if (!hasErrors) repairPreviews.set(segment, preview);
  return { survey: { ...cluster, repairPreviews }, exact };
}

/** Updates `latest` while slow followers catch up. Otherwise a busy primary would seem to have the only copy of its last records. */
async function awaitFollowers(
  context: ConfirmContext,
  { unhealthy }: Survey,
  snapshot: Snapshot,
  latest: Map<string, ComparedFacts>,
): Promise<void> {
  for (const pause of PAUSES_MS.slice(1)) {
    const segments = unhealthy
      .filter((first) => isUnreplicated(first, latest.get(first.segment)))
      .map(({ segment }) => segment);
    if (segments.length === 0) return;
    await sleep(pause);
    const { readings } = await reread(context, { segments, readsRaft: false }, snapshot);
    for (const [segment, { facts, hasErrors }] of readings)
      if (!hasErrors) latest.set(segment, facts);
  }
}

/**
 * @param snapshot `null` unless every node runs.
 * @param latest the segments that were read again.
 */
function judgeRunning(
  cluster: Survey,
  snapshot: Snapshot | null,
  latest: ReadonlyMap<string, ComparedFacts>,
): Pick<RunningState, 'catchingUp' | 'soleFaults' | 'soleHolders'> {
  const soleHolders = new Set<string>();
  const catchingUp = new Set<string>();
  const soleFaults = new Map<string, SoleFault>();
  for (const reading of readingsOf(cluster)) {
    const { segment, primary, notSupplied } = reading.facts;
    const live =
      snapshot && notSupplied.length === 0 && liveSegmentOf(reading, snapshot, cluster.running);
    if (!live) continue;
    const laterEnds = new Map<string, bigint>();
    for (const [node, { nextOffset }] of latest.get(segment)?.copies ?? [])
      if (nextOffset !== null) laterEnds.set(node, nextOffset);
    if (isCatchingUp(live, primary === null ? null : (laterEnds.get(primary) ?? null)))
      catchingUp.add(segment);
    const fault = soleFaultOf(live, laterEnds);
    if (fault) soleFaults.set(segment, fault);
    const holder = soleHolderOf(live, laterEnds);
    if (holder !== null) soleHolders.add(holder);
  }
  return { catchingUp, soleFaults, soleHolders: [...soleHolders] };
}

async function rereadSuspects(
  context: ConfirmContext,
  survey: Survey,
  exact: readonly SegmentOffsetRange[],
) {
  const { request, snapshot, usesRaft } = context;
  const verdicts = new Map<string, SuspectVerdict>();
  const latest = new Map<string, ComparedFacts>();
  const seenRunning = new Set(survey.seenRunning);
  const result = { verdicts, latest, seenRunning };
  if (!snapshot || survey.running.length === 0) return result;

  const wasReread = (node: string): boolean =>
    request.resurvey !== undefined || survey.nodes.get(node)?.inventory === null;
  const nodes = [...survey.nodes.keys()];
  const rules = new SuspectRules({
    snapshot,
    // Without agents, the Raft state on other hosts cannot be read.
    usesRaft: usesRaft && (request.hosts === undefined || request.resurvey !== undefined),
    nodes,
    wasReread,
    startedAt: survey.startedAt,
  });
  // The primary that a failover replaces is usually down.
  const areRunning = ({ segment, copies }: ComparedFacts): boolean =>
    (survey.repairPreviews.get(segment)?.fencedFollowers ?? [...copies.keys()]).every((node) =>
      survey.running.includes(node),
    );
  let suspects: readonly ComparedFacts[] = survey.unhealthy.filter(
    (facts) => areRunning(facts) && rules.isSuspect(facts),
  );
  // A node creates the files of a new segment shortly after the control plane has listed it.
  let fileless = nodes.some(wasReread) ? survey.placement.fileless.map((one) => one.segment) : [];
  for (const pause of PAUSES_MS) {
    if (suspects.length + fileless.length === 0) break;
    if (pause > 0) await sleep(pause);
    const next = rules.nextReading(suspects, pause > 0);
    const segments = [...next.segments, ...fileless];
    const scope = {
      segments,
      readsRaft: next.readsRaft,
      exact: exact.filter(({ segment }) => segments.includes(segment)),
    };
    const { snapshot: current, readings } = await reread(context, scope, next.snapshot);
    for (const [name, { facts }] of readings) latest.set(name, facts);
    const rolls = rules.findRolls(latest);
    for (const first of suspects) {
      const later = readings.get(first.segment);
      const verdict = rules.verdictOf(first, later, current, rolls);
      const hasErrors = later?.hasErrors === true && verdict.change !== 'deleted';
      verdicts.set(
        first.segment,
        hasErrors ? { kind: 'unexplained', change: verdict.change } : verdict,
      );
      for (const node of nodes)
        if (later && hasGrownOn(node, first, later.facts)) seenRunning.add(node);
    }
    fileless = [];
    suspects = suspects.filter(
      ({ segment, copies }) =>
        verdicts.get(segment)?.kind === 'unexplained' &&
        [...copies.keys()].some((node) => wasReread(node) && seenRunning.has(node)),
    );
  }
  return result;
}
