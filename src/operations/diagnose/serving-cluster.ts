/*
 * Completes the first reading of a cluster that serves while some nodes are stopped. The running nodes roll
 * and expire segments at any time, so an alarm counts only if two consecutive readings raise it, each with
 * the metadata of its own time. Only the doubtful segments are read again.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { jsonLine } from '../../basics/json-output.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { readClusterState, type ClusterState } from '../../engine/cluster/cluster-state.js';
import { observeNodes, situationFacts } from '../../engine/cluster/running-nodes.js';
import { hasLag, type SegmentReading } from '../../policy/assess/running-copies.js';
import type { SegmentOffsetRange } from '../../policy/common/offset-ranges.js';
import type { LiveFindings } from '../../policy/rejoin/decide-rejoin.js';
import {
  judgeSegment,
  offsetsToCompare,
  stoppedHolders,
  type LiveContext,
} from '../../policy/rejoin/judge-segment.js';
import { endOfLongest, liveSegmentOf, peersIn } from '../../policy/rejoin/live-segment.js';
import { changedSegments, isSuperseded } from '../../policy/rejoin/metadata-changes.js';
import { situationOf, type ServingPeers, type Situation } from '../../policy/rejoin/situation.js';
import { VERDICT_OF } from '../../policy/rejoin/verdicts.js';
import type { MetadataReview } from './metadata-review.js';
import { comparableWith, type RereadContext } from './reread.js';
import { PAUSES_MS, type RunningState } from './running-cluster.js';
import { readingsOf, withLaterSurvey, withoutProblemsOf } from './survey-updates.js';
import { survey, type DiagnoseRequest, type Survey } from './survey.js';
import { spotCheck } from './spot-checks.js';

export interface ServingContext extends RereadContext {
  readonly peers: Situation;
  readonly review: MetadataReview;
  /** Backup directories by segment. */
  readonly backups: ReadonlyMap<string, readonly string[]>;
}

/** The copies, and the latest metadata. */
interface ClusterReading {
  readonly cluster: Survey;
  readonly state: ClusterState & { readonly snapshot: Snapshot };
}

export async function confirmWhileServing(
  context: ServingContext,
  first: ClusterReading,
): Promise<ClusterReading & RunningState & { readonly live: LiveFindings }> {
  const { running, stopped } = context.peers;
  const { cluster, withCurrentPrimary } = await spotCheck(context, first.cluster, {
    ...first.state,
    running,
  });
  const requiredEnds = new Map(withCurrentPrimary.map((segment) => [segment, 0n]));
  const exact: SegmentOffsetRange[] = [];
  const liveContextOf = ({ state: { snapshot } }: ClusterReading) => ({
    snapshot,
    running,
    requiredEnds,
  });
  let latest = { ...first, cluster };
  let alarms = alarmsIn(cluster, liveContextOf(first));
  let doubtful = new Set(alarms.values());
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
    const later = await readAgain(context, latest.cluster, doubtful, exact);
    hasServiceChanged = later === null;
    if (later === null) break;
    const laterAlarms = alarmsIn(later.cluster, liveContextOf(later));
    doubtful = new Set([
      ...[...laterAlarms].flatMap(([alarm, segment]) => (alarms.has(alarm) ? [] : segment)),
      ...outdatedSegments(latest, later, context.peers).filter((name) => !doubtful.has(name)),
    ]);
    [latest, alarms] = [later, laterAlarms];
    if (doubtful.size === 0) break;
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

/** The segments of the stopped nodes that were compared with an entry that has changed since. */
function outdatedSegments(
  { cluster, state: { snapshot } }: ClusterReading,
  later: ClusterReading,
  { running, stopped }: ServingPeers,
): string[] {
  const unhealthy = new Map(cluster.unhealthy.map((facts) => [facts.segment, facts]));
  return changedSegments(snapshot, later.state.snapshot).filter((segment) => {
    const facts = unhealthy.get(segment);
    return facts
      ? stoppedHolders(facts, running).length > 0
      : snapshot.byName.get(segment)?.replicaSet.some((node) => stopped.includes(node));
  });
}

/** Reads the Raft state, and then some segments. Returns `null` unless the same nodes still serve. */
function readAgain(
  { disk, request, runner, peers, review, backups }: ServingContext,
  cluster: Survey,
  names: ReadonlySet<string>,
  exact: readonly SegmentOffsetRange[],
): Promise<ClusterReading | null> {
  const segments = [...names];
  const read = async (source: DiagnoseRequest): Promise<ClusterReading | null> => {
    const activities = source.hosts?.activities ?? observeNodes(disk, source.nodes);
    const nodes = source.nodes.filter(({ node }) => cluster.nodes.has(node));
    const { snapshot, ...rest } = readClusterState(disk, source, nodes);
    const { inventories = [], metadata, hosts, ignoreFormat, without = [] } = source;
    const { kind, running } = situationOf({ ...situationFacts(rest, activities), without });
    if (!snapshot || kind !== 'serving' || running.join() !== peers.running.join()) return null;
    const state = { ...rest, snapshot };
    if (names.size === 0) return { cluster, state };
    const part = { without, nodes, inventories, metadata, hosts, ignoreFormat, segments };
    const later = await survey(disk, review.observe(part, state), {
      situation: peers,
      activities,
      snapshot: comparableWith(source, snapshot),
      kept: backups,
      runner,
      progress: undefined,
    });
    return { cluster: withLaterSurvey(cluster, later, names), state };
  };
  const scope = { segments, readsRaft: true, records: names.size > 0, exact };
  return request.resurvey?.(scope, read) ?? read({ ...request, state: undefined });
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
    cluster: withoutProblemsOf(cluster, changing),
    assumedRunning: [],
    lagging: cluster.unhealthy.filter(hasLag).map(({ segment }) => segment),
    catchingUp: new Set(),
    soleFaults: new Map(),
    soleHolders: [],
    failingOver: readingsOf(cluster).flatMap(({ facts, preview }) =>
      preview.fencedFollowers ? facts.segment : [],
    ),
    newerThanMetadata: opened,
    opened: new Set(opened),
    notKnown: [],
  };
}
