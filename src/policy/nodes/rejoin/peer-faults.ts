/* Separates the faults of running nodes from their normal work. */
import {
  differsFrom,
  endOfLongest,
  hasOverrun,
  isFencedOut,
  isSound,
  peersIn,
  type LiveCopy,
  type LiveSegment,
  sealsAtLongest,
} from './live-segment.js';

/**
 * Lists the running nodes whose copies have a fault. Lag is none, because the server refills a copy. Nor is
 * a blank tail, which a follower keeps after every roll.
 */
export function faultyPeers(segment: LiveSegment): string[] {
  const peers = peersIn(segment);
  const end = endOfLongest(peers.filter(isSound));
  const isFaulty = (copy: LiveCopy): boolean => {
    if (differsFrom(copy, peers) || isFencedOut(copy, segment)) return true;
    if (copy.role === 'stray') return copy.condition === 'expired' || copy.condition === 'foreign';
    if (!isSound(copy) || hasOverrun(copy)) return true;
    if (segment.sealedEnd !== null) return segment.hasLoss;
    return copy.role === 'primary' && copy.end < end && !sealsAtLongest(segment);
  };
  return segment.copies.filter((copy) => copy.isRunning && isFaulty(copy)).map(({ node }) => node);
}

/** Whether the copies of a segment, whose nodes all run, differ from each other and from the seal only in ways that need no repair. */
export function isCatchingUp(segment: LiveSegment): boolean {
  const { sealedEnd, hasLoss, hasWrongSize = false, copies } = segment;
  if (hasLoss || copies.some(({ isCompared }) => !isCompared) || faultyPeers(segment).length > 0)
    return false;
  const peers = peersIn(segment);
  const end = sealedEnd ?? endOfLongest(segment.copies);
  const hasWork = peers.some((copy) => copy.end < end || copy.condition === 'blank_tail');
  return (hasWork || hasWrongSize) && endOfLongest(peers) >= end;
}
