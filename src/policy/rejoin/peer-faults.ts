/* Separates the faults of running nodes from their normal work. */
import { smaller } from '../../basics/bigints.js';
import {
  differsFrom,
  endOfLongest,
  isSound,
  peersIn,
  type LiveCopy,
  type LiveSegment,
} from './live-segment.js';

/**
 * Lists the running nodes whose copies have a fault. Lag is none, because the server refills a copy. Nor is
 * a blank tail, because the server trims no copy of a segment while one of its replicas is down.
 *
 * @param requiredEnd the end that the primary must have, such as that of its followers in an earlier reading.
 *   Without it, a primary that was read before its followers seems to have lost records.
 */
export function faultyPeers(segment: LiveSegment, requiredEnd?: bigint): string[] {
  const peers = peersIn(segment);
  const end = endOfLongest(peers.filter(isSound));
  const isFaulty = (copy: LiveCopy): boolean => {
    if (differsFrom(copy, peers)) return true;
    if (copy.role === 'stray') return copy.condition === 'expired' || copy.condition === 'foreign';
    if (!isSound(copy) || copy.condition === 'overrun') return true;
    if (segment.sealedEnd !== null) return segment.hasLoss;
    return copy.role === 'primary' && copy.end < smaller(end, requiredEnd ?? end);
  };
  return segment.copies.filter((copy) => copy.isRunning && isFaulty(copy)).map(({ node }) => node);
}

/**
 * Whether the copies of a segment, whose nodes all run, differ only in ways that the server resolves.
 *
 * @param laterEnd the primary's end in a later reading; `null` if there is none.
 */
export function isCatchingUp(segment: LiveSegment, laterEnd: bigint | null): boolean {
  const { sealedEnd, hasLoss } = segment;
  const copies = segment.copies.map((copy) =>
    copy.role === 'primary' ? { ...copy, end: laterEnd ?? copy.end } : copy,
  );
  if (
    hasLoss ||
    copies.some(({ isCompared }) => !isCompared) ||
    faultyPeers({ ...segment, copies }).length > 0
  )
    return false;
  const peers = peersIn(segment);
  const end = sealedEnd ?? endOfLongest(segment.copies);
  // A fence keeps a copy from growing until its segment is sealed. The server seals it if the primary is fenced or lost.
  const staysOpen = peers.some(({ role, isFenced }) => role === 'primary' && !isFenced);
  const canGrow = !staysOpen || peers.every(({ isFenced }) => !isFenced);
  const hasWork = peers.some((copy) => copy.end < end || copy.condition === 'blank_tail');
  return canGrow && hasWork && endOfLongest(peers) >= end;
}
