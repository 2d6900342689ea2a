/* Decides whether stopping one node is enough to correct a segment whose nodes all run. */
import { endOfLongest, peersIn, type LiveCopy, type LiveSegment } from './live-segment.js';
import { faultyPeers } from './peer-faults.js';
import { VERDICT_OF, judgeCopy, type Cause, type Obstacle } from './verdicts.js';

export type SoleFault = Pick<Obstacle, 'node' | 'cause'>;

/**
 * Judges each copy as if only its node were stopped, so that the next diagnosis agrees with this one. Returns `null`
 * unless exactly one such stop removes every fault. Example: of two sealed copies that differ, either may be wrong.
 *
 * @param laterEnds by node, the end of its copy in a later reading, if there is one.
 */
export function soleFaultOf(
  segment: LiveSegment,
  laterEnds: ReadonlyMap<string, bigint>,
): SoleFault | null {
  if (segment.hasLoss) return null;
  const faults = segment.copies.flatMap((copy) => {
    // A copy that was read first only seems to lag. Followers are compared with the primary, and the reverse.
    const isReference = ({ role }: LiveCopy): boolean =>
      role === 'primary' || copy.role === 'primary';
    const copies = segment.copies.map((one) => {
      if (one === copy) return { ...one, isRunning: false };
      return isReference(one) ? { ...one, end: laterEnds.get(one.node) ?? one.end } : one;
    });
    const rest = { ...segment, copies };
    const cause = faultyPeers(rest).length === 0 ? correctableCause(copy, rest) : null;
    return cause ? { node: copy.node, cause } : [];
  });
  const [fault = null, ...others] = faults;
  return others.length === 0 ? fault : null;
}

function correctableCause(copy: LiveCopy, segment: LiveSegment): Cause | null {
  const cause = judgeCopy(copy, segment);
  if (cause === 'failover') return isReplaceable(copy, segment) ? 'corrupt' : null;
  if (cause === 'overrun') return copy.condition === 'blank_tail' ? null : cause;
  return cause === 'interrupted' || (cause && VERDICT_OF[cause] === 'set_aside') ? cause : null;
}

/**
 * A failover seals at the end of the longest follower, so that follower must have every record. A primary that is
 * behind or has diverged may have acknowledged records that no follower stored, which takes a full stop.
 */
function isReplaceable(primary: LiveCopy, segment: LiveSegment): boolean {
  const { condition, rivals, isCompared, end } = primary;
  const isOnlyCorrupt = condition === 'corrupt' && isCompared && rivals.length === 0;
  return isOnlyCorrupt && endOfLongest(peersIn(segment)) >= end;
}
