/* Decides whether stopping one node is enough to correct a segment whose nodes all run. */
import type { LiveCopy, LiveSegment } from './live-segment.js';
import { faultyPeers } from './peer-faults.js';
import { VERDICT_OF, judgeCopy, type Cause, type Obstacle } from './verdicts.js';

export type SoleFault = Pick<Obstacle, 'node' | 'cause'>;

/**
 * Judges each copy as if only its node were stopped, so that the next diagnosis agrees with this one. Returns `null`
 * unless exactly one such stop removes every fault. Example: of two sealed copies that differ, either may be wrong.
 */
export function soleFaultOf(segment: LiveSegment): SoleFault | null {
  if (segment.hasLoss) return null;
  const faults = segment.copies.flatMap((copy) => {
    const copies = segment.copies.map((one) => (one === copy ? { ...one, isRunning: false } : one));
    const rest = { ...segment, copies };
    const cause = faultyPeers(rest).length === 0 ? correctableCause(copy, rest) : null;
    return cause ? { node: copy.node, cause } : [];
  });
  const [fault = null, ...others] = faults;
  return others.length === 0 ? fault : null;
}

function correctableCause(copy: LiveCopy, segment: LiveSegment): Cause | null {
  const cause = judgeCopy(copy, segment);
  if (cause === 'failover') return faultBeforeFailover(copy);
  if (cause === null || cause === 'interrupted') return cause;
  return ['settle', 'set_aside'].includes(VERDICT_OF[cause]) ? cause : null;
}

/**
 * The fault of a primary that the failover after its stop corrects. A primary that is behind or has diverged has none,
 * because it may have acknowledged records that no follower stored.
 */
function faultBeforeFailover({ condition, rivals, isCompared }: LiveCopy): Cause | null {
  if (!isCompared || rivals.length > 0) return null;
  return condition === 'corrupt' || condition === 'unfillable' ? condition : null;
}

/**
 * The primary, if the failover after its stop would discard some of its records. A failover seals at the end of the
 * longest follower. Example: n1 and n2 acknowledged a record, and n2 has lost its copy since.
 */
export function soleHolderOf(segment: LiveSegment): string | null {
  const primary = segment.copies.find(({ role }) => role === 'primary');
  const followers = segment.copies.filter(({ role }) => role === 'follower');
  if (!primary || followers.length === 0) return null;
  const isCovered = followers.some(({ end }) => end >= primary.end);
  return isCovered ? null : primary.node;
}
