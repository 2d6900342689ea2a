/*
 * Completes the first reading of a cluster that serves while some nodes are stopped. The running nodes roll
 * and expire segments at any time, so an alarm counts only if two consecutive readings raise it, each with
 * the metadata of its own time. Only the doubtful segments are read again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { jsonLine } from '../../json/json-output.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { observeNodes, situationFacts } from '../../engine/cluster/running-nodes.js';
import { hasLag, type SegmentReading } from '../../policy/segment/assess/running-copies.js';
import type { SegmentOffsetRange } from '../../basics/offset-ranges.js';
import type { LiveFindings } from '../../policy/nodes/rejoin/decide-rejoin.js';
import {
  judgeSegment,
  offsetsToCompare,
  stoppedHolders,
  type LiveContext,
} from '../../policy/nodes/rejoin/judge-segment.js';
import { endOfLongest, liveSegmentOf, peersIn } from '../../policy/nodes/rejoin/live-segment.js';
import {
  isSuperseded,
  metadataChanges,
  pendingFailovers,
} from '../../policy/nodes/rejoin/metadata-changes.js';
import { situationOf, type Situation } from '../../policy/nodes/rejoin/situation.js';
import { VERDICT_OF } from '../../policy/nodes/rejoin/verdicts.js';
import { isInFlight } from '../../policy/nodes/rejoin/reading-standing.js';
import { PAUSES_MS, reread, type ClusterReading, type RereadContext } from './reread.js';
import { NO_ACTIVITY, type RunningState } from './running-cluster.js';
import {
  readingsOf,
  withLaterSurvey,
  withoutProblemsOf,
  withoutSegments,
} from './survey-updates.js';
import type { Survey } from './survey.js';
import { spotCheck } from './spot-checks.js';

interface ServingContext extends RereadContext {
  readonly peers: Situation;
  /** The local nodes, including those without a log directory. */
  readonly volumes: readonly NodeRoot[];
}

export async function confirmWhileServing(
  context: ServingContext,
  first: ClusterReading,
): Promise<ClusterReading & RunningState & { readonly live: LiveFindings }> {
  const { running, stopped } = context.peers;
  const { cluster, withCurrentPrimary, mismatched } = await spotCheck(context, first.cluster, {
    ...first.state,
    running,
  });
  const requiredEnds = new Map(withCurrentPrimary.map((segment) => [segment, 0n]));
  const exact = readingsOf(cluster, mismatched).flatMap((reading) => offsetsToCompare(reading, []));
  const rolled = new Set<string>();
  const liveContextOf = ({ state: { snapshot } }: ClusterReading) => ({
    snapshot,
    running,
    requiredEnds,
    rolled,
  });
  let latest = { ...first, cluster };
  let alarms = alarmsIn(cluster, liveContextOf(first));
  let doubtful = new Set([...alarms.values(), ...mismatched]);
  let hasServiceChanged = false;
  // The first round runs even without a doubt, because a node may have started during the scan.
  for (const pause of PAUSES_MS) {
    if (isSuperseded(latest.state)) break;
    if (pause > 0) await sleep(pause);
    for (const reading of readingsOf(latest.cluster, doubtful)) {
      const segment = liveSegmentOf(reading, latest.state.snapshot, running);
      if (segment) requiredEnds.set(reading.facts.segment, endOfLongest(peersIn(segment)));
      exact.push(...offsetsToCompare(reading, running));
    }
    const later = await readAgain(context, latest, doubtful, exact);
    hasServiceChanged = later === null;
    if (later === null) break;
    const changes = metadataChanges(
      { first: first.state.snapshot, before: latest.state.snapshot, latest: later.state },
      { running, stopped, unhealthy: latest.cluster.unhealthy, ends: cluster.placement.onDisk },
    );
    for (const segment of changes.rolled) rolled.add(segment);
    for (const segment of doubtful) rolled.delete(segment);
    latest = { ...later, cluster: withoutSegments(later.cluster, changes.gone) };
    const laterAlarms = alarmsIn(latest.cluster, liveContextOf(latest));
    doubtful = new Set([
      ...[...laterAlarms].flatMap(([alarm, segment]) => (alarms.has(alarm) ? [] : segment)),
      ...changes.outdated.filter((name) => !doubtful.has(name)),
    ]);
    alarms = laterAlarms;
    if (doubtful.size === 0 && !awaitsCommit(first, latest, context.peers)) break;
  }
  const live: LiveFindings = {
    ...liveContextOf(latest),
    stopped,
    firstSnapshot: first.state.snapshot,
    unconfirmed: doubtful,
    doubt: isSuperseded(latest.state) ? 'stale_metadata' : hasServiceChanged ? 'changing' : null,
  };
  return { state: latest.state, live, ...withoutNormalWork(latest.cluster, live) };
}

/** Maps each finding that another reading could remove to its segment. */
function alarmsIn(cluster: Survey, context: LiveContext): Map<string, string> {
  const alarmsOf = (reading: SegmentReading): (readonly [string, string])[] => {
    const { segment, control } = reading.facts;
    const judgement = judgeSegment(reading, context);
    if (!judgement) return [];
    return [
      ...judgement.obstacles.filter(({ cause }) =>
        ['unknown', 'stop_cluster'].includes(VERDICT_OF[cause]),
      ),
      ...judgement.faulty,
      ...offsetsToCompare(reading, context.running),
      ...(cluster.problemsBySegment.get(segment) ?? []),
    ].map((finding) => [jsonLine({ segment, control, finding }), segment]);
  };
  return new Map(readingsOf(cluster).flatMap(alarmsOf));
}

/** Whether a verdict may depend on a Raft entry that is in flight. */
function awaitsCommit(
  first: ClusterReading,
  { cluster, state: { snapshot } }: ClusterReading,
  peers: Situation,
): boolean {
  return [
    ...cluster.unhealthy.filter((facts) => stoppedHolders(facts, peers.running).length > 0),
    ...pendingFailovers(first.state.snapshot, snapshot, peers),
  ].some(({ segment }) => segment !== null && isInFlight(segment, snapshot));
}

/** Reads the Raft state, and then some segments. Returns `null` unless the same nodes still serve. */
async function readAgain(
  context: ServingContext,
  earlier: ClusterReading,
  names: ReadonlySet<string>,
  exact: readonly SegmentOffsetRange[],
): Promise<ClusterReading | null> {
  const { disk, request, peers, volumes } = context;
  const scope = { segments: [...names], readsRaft: true, exact };
  const { state, part, activities } = await reread(context, scope, earlier.state);
  if (!state) return null;
  const facts = situationFacts(state, activities ?? observeNodes(disk, volumes));
  const { kind, running } = situationOf({ ...facts, without: request.without ?? [] });
  if (kind !== 'serving' || running.join() !== peers.running.join()) return null;
  return { state, cluster: part ? withLaterSurvey(earlier.cluster, part, names) : earlier.cluster };
}

/** Drops the read errors of the segments that were opened, changed or deleted during the diagnosis. */
function withoutNormalWork(
  cluster: Survey,
  { snapshot, unconfirmed }: LiveFindings,
): RunningState & Pick<ClusterReading, 'cluster'> {
  const changing = cluster.unhealthy.flatMap(({ segment, unlisted }) =>
    unlisted || !snapshot.byName.has(segment) || unconfirmed.has(segment) ? segment : [],
  );
  const opened = cluster.unhealthy.flatMap(({ segment, unlisted }) =>
    unlisted && snapshot.byName.has(segment) ? segment : [],
  );
  return {
    ...NO_ACTIVITY,
    cluster: withoutProblemsOf(cluster, changing),
    lagging: cluster.unhealthy.filter(hasLag).map(({ segment }) => segment),

    failingOver: readingsOf(cluster).flatMap(({ facts, preview }) =>
      preview.fencedFollowers ? facts.segment : [],
    ),
    newerThanMetadata: opened,
    opened: new Set(opened),
  };
}
