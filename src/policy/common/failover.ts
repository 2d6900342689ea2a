/* The server's rules for an active segment whose replicas are fenced or lost. */
import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import { isMajority, majorityOf } from '../../basics/majority.js';
import type { ServerRules } from '../../format/server-rules.js';

/** A follower that is in neither list counts as open, even if it was not read. */
export interface ReplicaStates {
  /** The size of the replica set. */
  readonly replicas: number;
  readonly primary: string;
  /** Whether the primary's copy was read. */
  readonly isPrimaryKnown: boolean;
  /** A fence counts even if the copy has no record. */
  readonly fenced: readonly string[];
  readonly lost: readonly string[];
  readonly rules: Pick<ServerRules, 'sealsFencedSegments'>;
}

/**
 * - `finishes_seal`: the primary is fenced, so the server seals the segment at that copy's end.
 * - `fails_over`: the server tries to seal the segment at the end of the surviving copies.
 * - `blocked`: no write succeeds, and the server does neither.
 */
export type Outlook = 'writable' | 'finishes_seal' | 'fails_over' | 'blocked' | 'unknown';

/**
 * What happens to an active segment once the nodes run. A fenced follower stores nothing, but it is alive.
 * Example: n2 is fenced and n3 is lost. Only n1 stores a write, and two live nodes of three start no failover.
 * Since 0.30, the fence itself starts one.
 */
export function outlookOf({
  replicas,
  primary,
  isPrimaryKnown,
  fenced,
  lost,
  rules,
}: ReplicaStates): Outlook {
  if (lost.includes(primary)) return 'fails_over';
  if (!isPrimaryKnown) return 'unknown';
  if (fenced.includes(primary)) return 'finishes_seal';
  if (rules.sealsFencedSegments && fenced.length > 0) return 'fails_over';
  const alive = replicas - lost.length;
  if (!isMajority(alive, replicas)) return 'fails_over';
  return isMajority(alive - fenced.length, replicas) ? 'writable' : 'blocked';
}

/** A failover needs answers from enough copies to overlap every majority. */
function answersToSeal(replicas: number): number {
  return replicas - majorityOf(replicas) + 1;
}

export function canSeal(running: number, replicas: number): boolean {
  return running >= answersToSeal(replicas);
}

export interface Fence {
  readonly end: bigint;
  readonly isPrimary: boolean;
}

/**
 * The earliest offset at which a failover can have sealed; `null` if the fences show no failover.
 *
 * A failover fences each copy that answers at its own end, and
 * seals at the largest of those ends: fences at 14 and 15 on two of three replicas mean a seal at 15. Any further
 * fence may have come later. A fence on the primary alone is the first step of an ordinary seal.
 */
export function earliestFailoverEnd(fences: readonly Fence[], replicas: number): bigint | null {
  const end = fences.map((fence) => fence.end).sort(compareBigints)[answersToSeal(replicas) - 1];
  const followerEnds = fences.flatMap((fence) => (fence.isPrimary ? [] : fence.end));
  if (end === undefined || followerEnds.length === 0) return null;
  return larger(end, followerEnds.reduce(smaller));
}
