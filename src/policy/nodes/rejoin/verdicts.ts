/* The one decision on whether a stopped node can start while its peers keep serving. */
import { canSeal, outlookOf } from '../../common/failover.js';
import type { Unlisted } from '../../metadata/unlisted.js';
import {
  differsFrom,
  endOfLongest,
  isFencedOut,
  isSound,
  peersIn,
  replicasIn,
  type LiveCopy,
  type LiveSegment,
} from './live-segment.js';
import { assuredRules } from '../../../control-plane/assured-rules.js';

/** In order of precedence. A seal or a better reading can remove the cause of a full stop, so they come first. */
const VERDICTS = ['unknown', 'wait', 'stop_cluster', 'set_aside', 'settle', 'start'] as const;
export type Verdict = (typeof VERDICTS)[number];

/** Everything that keeps a node from starting. */
export const VERDICT_OF = {
  stale_metadata: 'unknown',
  changing: 'unknown',
  volume: 'unknown',
  unwritable: 'unknown',
  unreadable: 'unknown',
  interrupted: 'unknown',
  unlisted: 'unknown',
  stray_files: 'unknown',
  failover: 'wait',
  unfit_primary: 'stop_cluster',
  ahead: 'stop_cluster',
  no_source: 'stop_cluster',
  disagreement: 'stop_cluster',
  not_compared: 'stop_cluster',
  doubted_seal: 'stop_cluster',
  exceeded_seal: 'stop_cluster',
  vnode_member: 'stop_cluster',
  diverged: 'set_aside',
  corrupt: 'set_aside',
  expired: 'set_aside',
  fenced: 'set_aside',
  unfillable: 'set_aside',
  stray_overrun: 'set_aside',
  overrun: 'settle',
  lasting_overrun: 'settle',
} as const satisfies Record<string, Verdict>;
export type Cause = keyof typeof VERDICT_OF;

export interface Obstacle {
  readonly node: string;
  readonly cause: Cause;
  /** `null` if the whole node is concerned. */
  readonly segment: string | null;
  /** For `diverged`: the most records that only this copy has. */
  readonly records?: bigint;
}

export function verdictOf(obstacles: readonly Pick<Obstacle, 'cause'>[]): Verdict {
  const verdicts = new Set<Verdict>(obstacles.map(({ cause }) => VERDICT_OF[cause]));
  return VERDICTS.find((verdict) => verdicts.has(verdict)) ?? 'start';
}

/** Judges a stopped node's copy of a listed segment. Returns `null` if the server can take the copy as it is. */
export function judgeCopy(copy: LiveCopy, segment: LiveSegment): Cause | null {
  const { condition, role } = copy;
  if (condition === 'unreadable' || condition === 'interrupted') return condition;
  if (role === 'primary') return judgePrimary(copy, segment);
  const peers = peersIn(segment);
  const defect = defectOf(copy, segment);
  if (condition === 'missing' && !defect)
    return segment.hasLoss && peers.length === 0 ? 'no_source' : null;
  const source = peers.find((peer) => isSource(peer, segment));
  if (!source && peers.some((peer) => peer.condition === 'unreadable')) return 'unreadable';
  // A follower that is ahead acknowledges writes without storing them, and the next failover loses them.
  // Setting it aside would remove the only source of its last records.
  if (defect !== 'diverged' && defect !== 'expired' && isAhead(copy, segment)) return 'ahead';
  if (defect) {
    if (peers.some((peer) => differsFrom(peer, peers))) return 'disagreement';
    if (!source) return 'no_source';
    return defect === 'corrupt' && !copy.isCompared ? 'diverged' : defect;
  }
  if (!source && differsFrom(copy, replicasIn(segment))) return 'disagreement';
  if (!copy.isCompared || (!source && peers.some(mayHideHistory))) return 'not_compared';
  // A node trims a blank tail after its start, and there is no record to back up.
  if (condition === 'overrun' || condition === 'lasting_overrun') return condition;
  const isStored = replicasIn(segment).some((replica) => isSource(replica, segment));
  return isStored || segment.sealedEnd === null ? null : 'no_source';
}

/**
 * A primary that starts during a failover cancels it. If the followers are already fenced, the range then
 * takes no write. If the primary is short, it gives the offsets of acknowledged records to new ones.
 */
function judgePrimary(copy: LiveCopy, segment: LiveSegment): Cause | null {
  const replicas = replicasIn(segment);
  const size = replicas.length + segment.lost.length;
  if (canSeal(peersIn(segment).length, size)) return 'failover';
  const outlook = outlookOf({
    replicas: size,
    primary: copy.node,
    isPrimaryKnown: true,
    fenced: replicas.filter(({ isFenced }) => isFenced).map(({ node }) => node),
    lost: segment.lost,
    rules: assuredRules(segment),
  });
  const isLongest = isSound(copy) && !segment.hasLoss && copy.end === endOfLongest(replicas);
  if (!isLongest || outlook === 'blocked') return 'unfit_primary';
  if (replicas.some(({ condition }) => condition === 'unreadable')) return 'unreadable';
  if (differsFrom(copy, replicas)) return 'disagreement';
  return copy.isCompared && !replicas.some(mayHideHistory) ? null : 'not_compared';
}

/** Whether the server can refill another copy from this one. */
function isSource(copy: LiveCopy, { sealedEnd }: LiveSegment): boolean {
  return isSound(copy) && (sealedEnd === null ? copy.role === 'primary' : copy.end >= sealedEnd);
}

/** Whether the records after the corruption may contradict the other copies. */
function mayHideHistory({ condition, isCompared }: LiveCopy): boolean {
  return condition === 'corrupt' && !isCompared;
}

function isAhead({ end }: LiveCopy, { copies }: LiveSegment): boolean {
  return copies.some((other) => other.role === 'primary' && other.end < end);
}

/** Why the copy must leave the log directory. A stray counts too, because healing can make it a replica. */
function defectOf(copy: LiveCopy, segment: LiveSegment): Cause | null {
  const peers = peersIn(segment);
  if (copy.condition === 'expired') return 'expired';
  if (copy.condition === 'foreign' || differsFrom(copy, peers)) return 'diverged';
  const { condition } = copy;
  if (condition === 'corrupt' || condition === 'unfillable' || condition === 'stray_overrun')
    return condition;
  return isFencedOut(copy, segment) ? 'fenced' : null;
}

export interface UnlistedCopy {
  /** `misnamed`: the directory does not have the name of a segment. */
  readonly kind: Unlisted | 'misnamed';
  /** The range has yet to reach the segment's number. */
  readonly mayBeListedAgain: boolean;
}

/** Judges a stopped node's copy of a segment that the metadata does not list. See `dangerous-leftovers.ts`. */
export function judgeUnlistedCopy({ kind, mayBeListedAgain }: UnlistedCopy): Cause | null {
  if (kind !== 'leftover' && kind !== 'older') return 'unlisted';
  if (!mayBeListedAgain) return null;
  return kind === 'leftover' ? 'expired' : 'changing';
}
