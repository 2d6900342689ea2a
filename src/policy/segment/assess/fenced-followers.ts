/*
 * A failover first fences the followers, and then commits the seal. After an outage between the two
 * steps, the segment is still active and its primary is open, but no write reaches a majority. Before 0.30, the
 * server completes a seal only if the primary is fenced or down, so the range stays blocked.
 *
 * Example: n2 and n3 are fenced at offset 15, and the primary n1 ends at 17. The repair copies offsets
 * 15 and 16 to the followers, and fences n1. After the start, the server seals the segment at 17.
 */
import { outlookOf } from '../../common/failover.js';
import type { AssessmentRequest, CopyToAssess } from '../model/assessment-request.js';
import type { Outline } from '../model/outline.js';
import { assuredRules } from '../../../control-plane/assured-rules.js';

/**
 * Returns the fenced followers if they block an active segment whose primary is open, and otherwise nothing.
 *
 * @param fenced the replicas that would still have a fence after a repair.
 */
export function blockingFollowers(
  fenced: readonly string[],
  request: Pick<
    AssessmentRequest,
    'activeFrom' | 'primary' | 'replicas' | 'absent' | 'lost' | 'assuredRules'
  >,
): readonly string[] {
  const { activeFrom, primary, replicas, absent, lost = [] } = request;
  if (activeFrom === null || !primary || replicas === undefined) return [];
  const states = { replicas, primary, isPrimaryKnown: !absent.includes(primary), fenced, lost };
  return outlookOf({ ...states, rules: assuredRules(request) }) === 'blocked' ? fenced : [];
}

/** A repair removes the fence of a copy whose entire history is rejected, because it would seal the chosen one. */
export function keepsFence(
  { sources }: Pick<Outline, 'sources'>,
  { fenced, source }: Pick<CopyToAssess, 'fenced' | 'source'>,
  start: bigint | null,
): boolean {
  return fenced && (source === null || sources[source]?.rejectedFrom !== start);
}
