/* Combines the findings of a diagnosis into a verdict for each stopped node. */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import type { SegmentReading } from '../../segment/assess/running-copies.js';
import type { SealMajority, StalenessReason } from '../../metadata/staleness.js';
import type { Unlisted } from '../../metadata/unlisted.js';
import {
  judgeAllAs,
  judgeSegment,
  type LiveContext,
  type SegmentJudgement,
} from './judge-segment.js';
import { diagnoseLiveSegment } from './live-diagnosis.js';
import { pendingFailovers } from './metadata-changes.js';
import type { ServingPeers } from './situation.js';
import {
  VERDICT_OF,
  judgeUnlistedCopy,
  verdictOf,
  type Cause,
  type Obstacle,
  type Verdict,
} from './verdicts.js';
import { judgedByLength } from './wrong-size.js';
import { parseSegmentName } from '../../../format/layout/names.js';
import { futureNames } from '../../metadata/future-names.js';
import type { StartDecision } from '../start/decide-start.js';
import { strayFilesToReview } from '../../segment/assess/stray-files.js';
import { hasBadIndex } from '../../segment/model/copy-holding.js';
import type { LocatedStrayFile } from '../../segment/model/stray-file.js';

/** What the repeated readings of a serving cluster have established. */
export interface LiveFindings extends LiveContext, Pick<ServingPeers, 'stopped'> {
  readonly firstSnapshot: Snapshot;
  /** The segments that looked different in every reading. */
  readonly unconfirmed: ReadonlySet<string>;
  /** Why no finding can be relied on, if that is so. */
  readonly doubt: 'stale_metadata' | 'changing' | null;
}

export interface RejoinFacts extends LiveFindings {
  /** The segments that are not plainly healthy. */
  readonly readings: readonly SegmentReading[];
  readonly staleness: ReadonlyMap<string, StalenessReason>;
  /** The segments in which a majority exceeds the seal. */
  readonly majorities: ReadonlyMap<string, SealMajority>;
  /** Omits the leftovers. */
  readonly unlisted: ReadonlyMap<string, Unlisted>;
  /** A log directory must be corrected, or was not checked completely. */
  readonly hasVolumeFault: boolean;
  readonly unwritable: NonNullable<StartDecision['unwritable']>;
  /** The nodes that have lost the Raft state of a vnode group. */
  readonly stranded: readonly string[];
  /** The stray files that may have records. */
  readonly strayFiles: readonly LocatedStrayFile[];
}

export interface Rejoin extends Pick<ServingPeers, 'running' | 'stopped'> {
  /** The most severe verdict. The stopped nodes start only once each of them can. */
  readonly verdict: Verdict;
  readonly obstacles: readonly Obstacle[];
  /** The segments that need attention. */
  readonly segments: readonly SegmentDiagnosis[];
  /** The unlisted segments that the nodes delete by themselves. */
  readonly leftovers: readonly string[];
  /** The copies on stopped nodes in which an empty file may have a manifest, which would crash the scrubber. */
  readonly toReindex: readonly Pick<Obstacle, 'node' | 'segment'>[];
}

export function decideRejoin(facts: RejoinFacts): Rejoin {
  const { running, stopped, doubt, snapshot } = facts;
  const isFuture = futureNames(snapshot);
  const obstacles = stopped.flatMap((node): Obstacle[] => {
    const cause = nodeCause(node, facts);
    return cause ? [{ node, cause, segment: null }] : [];
  });
  if (!doubt) obstacles.push(...pendingFailovers(facts.firstSnapshot, snapshot, facts));
  // A healthy segment has no reading. It is unconfirmed if its entry changed in the last round.
  const read = new Set(facts.readings.map((reading) => reading.facts.segment));
  for (const segment of [...facts.unconfirmed].filter((name) => !read.has(name)))
    obstacles.push(...stopped.map((node): Obstacle => ({ node, cause: 'changing', segment })));
  const segments: SegmentDiagnosis[] = [];
  const leftovers: string[] = [];
  for (const reading of facts.readings) {
    const { segment } = reading.facts;
    const judgement =
      judgeListed(reading, facts) ?? judgeUnlisted(reading, facts, isFuture(segment));
    if (!judgement) {
      if (!snapshot.byName.has(segment)) leftovers.push(segment);
      continue;
    }
    obstacles.push(...judgement.obstacles);
    const diagnosis = diagnoseLiveSegment(judgedByLength(reading, snapshot), judgement, stopped);
    if (diagnosis) segments.push(diagnosis);
  }
  // These come last, because a seal can make the files needless, and a full stop makes them donors.
  if (obstacles.length === 0)
    for (const { node, segment } of strayFilesToReview(facts.strayFiles, stopped, snapshot))
      obstacles.push({ node, cause: 'stray_files', segment });
  const toReindex = facts.readings.flatMap((reading) => copiesToReindex(reading, stopped));
  return {
    running,
    stopped,
    verdict: verdictOf(obstacles),
    obstacles,
    segments,
    leftovers,
    toReindex,
  };
}

/** Any other bad index or manifest only slows reads, so it delays no start. */
function copiesToReindex(
  { facts }: SegmentReading,
  stopped: readonly string[],
): Rejoin['toReindex'] {
  return [...facts.copies]
    .filter(([node, copy]) => stopped.includes(node) && hasBadIndex(copy))
    .filter(([, { files }]) => files.some(({ records }) => records === 0))
    .map(([node]) => ({ node, segment: facts.segment }));
}

/** Serving nodes write. If all their volumes look read-only, the volumes were mounted that way for the diagnosis. */
export function unwritableNodes(
  { unwritable = [] }: Pick<StartDecision, 'unwritable'>,
  running: readonly string[],
): string[] {
  const readOnly = unwritable.flatMap(({ node, cause }) => (cause === 'read_only' ? node : []));
  const isReadOnlyView = running.every((node) => readOnly.includes(node));
  return unwritable.flatMap(({ node, cause }) => (cause === 'full' || !isReadOnlyView ? node : []));
}

/** What keeps a node from starting, whatever its copies contain. */
function nodeCause(node: string, facts: RejoinFacts): Cause | null {
  if (facts.doubt) return facts.doubt;
  if (unwritableNodes(facts, facts.running).includes(node)) return 'unwritable';
  if (facts.hasVolumeFault) return 'volume';
  return facts.stranded.includes(node) ? 'vnode_member' : null;
}

/** Whether `settle` would refuse the copy, and its node would truncate the overrun without a backup. */
export function isSealDoubted(
  { cause }: Pick<Obstacle, 'cause'>,
  control: SegmentDiagnosis['control'],
  doubt: StalenessReason | undefined,
): boolean {
  // A read error is fixed without stopping any node.
  if (!doubt || doubt === 'unreadable_majority' || control?.state !== 'sealed') return false;
  const verdict = VERDICT_OF[cause];
  return verdict === 'settle' || (verdict === 'set_aside' && doubt !== 'reused');
}

function judgeListed(reading: SegmentReading, facts: RejoinFacts): SegmentJudgement | null {
  const { segment } = reading.facts;
  if (facts.doubt || facts.unconfirmed.has(segment))
    return judgeAllAs(facts.doubt ?? 'changing', reading.facts, facts.running);
  const judgement = judgeSegment(reading, facts);
  const doubt = facts.staleness.get(segment);
  if (!judgement) return null;
  const obstacles = judgement.obstacles.map((one): Obstacle =>
    isSealDoubted(one, reading.facts.control, doubt) ? { ...one, cause: 'doubted_seal' } : one,
  );
  return { ...judgement, obstacles: withMajorityObstacles(obstacles, segment, facts) };
}

/**
 * The server truncates overruns once all replicas run, so even an intact replica must wait. Example: n2 and n3 run
 * with 4 records beyond the seal, and n1 ends at the seal. Starting n1 would remove those records from n2 and n3.
 */
function withMajorityObstacles(
  obstacles: readonly Obstacle[],
  segment: string,
  { majorities, snapshot, stopped }: RejoinFacts,
): readonly Obstacle[] {
  const majority = majorities.get(segment);
  if (!majority) return obstacles;

  const cause = majority.reason === 'unreadable_majority' ? 'unreadable' : 'exceeded_seal';
  const replicaSet = snapshot.byName.get(segment)?.replicaSet ?? [];
  const waiting = stopped.filter(
    (node) => replicaSet.includes(node) || majority.nodes.includes(node),
  );
  const others = obstacles.filter((one) => one.cause !== 'doubted_seal' && one.cause !== cause);
  return [...others, ...waiting.map((node): Obstacle => ({ node, cause, segment }))];
}

/** Returns `null` if the nodes delete their copies by themselves, or have only just opened the segment. */
function judgeUnlisted(
  { facts }: SegmentReading,
  { unlisted, running }: RejoinFacts,
  mayBeListedAgain: boolean,
): SegmentJudgement | null {
  const kind =
    unlisted.get(facts.segment) ?? (parseSegmentName(facts.segment) ? 'leftover' : 'misnamed');
  const cause = judgeUnlistedCopy({ kind, mayBeListedAgain });
  const judgement = judgeAllAs(cause, facts, running);
  if (cause === 'unlisted' && facts.unlisted) return { ...judgement, faulty: running };
  return judgement.obstacles.length > 0 ? judgement : null;
}

export interface StoppedNode {
  readonly node: string;
  readonly verdict: Verdict;
}

export function stoppedNodesOf({ stopped, obstacles }: Rejoin): StoppedNode[] {
  return stopped.map((node) => ({
    node,
    verdict: verdictOf(obstacles.filter((one) => one.node === node)),
  }));
}

/** The obstacles from which a verdict follows. */
export function obstaclesWith(verdict: Verdict, { obstacles }: Rejoin): Obstacle[] {
  return obstacles.filter(({ cause }) => VERDICT_OF[cause] === verdict);
}
