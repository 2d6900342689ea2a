import { listOrCount } from '../basics/counting.js';
import type { ExpiryFindings } from '../policy/metadata/expiry.js';

export function expiredSentences({ expiredSegments }: ExpiryFindings): string[] {
  if (!expiredSegments) return [];
  return [
    `Expired, not lost: ${listOrCount(expiredSegments, 'segment')}. The cluster deleted those records on purpose.`,
  ];
}

export function possiblyExpiredSentences({ possiblyExpired }: ExpiryFindings): string[] {
  if (!possiblyExpired) return [];
  return [
    `${listOrCount(possiblyExpired, 'segment')} may have expired: an old snapshot or old Raft state still lists deleted segments. Check with current metadata before you restore records.`,
  ];
}
