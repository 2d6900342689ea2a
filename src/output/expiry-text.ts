import { listOrCount } from '../basics/counting.js';
import type { ExpiryFindings } from '../policy/metadata/expiry.js';

export function expiredSentences({ expiredSegments }: ExpiryFindings): string[] {
  if (!expiredSegments) return [];
  return [
    `Expired, not lost: the records that the metadata lists for ${listOrCount(expiredSegments, 'segment')}.`,
  ];
}

export function possiblyExpiredSentences({ possiblyExpired }: ExpiryFindings): string[] {
  if (!possiblyExpired) return [];
  return [
    `${listOrCount(possiblyExpired, 'segment')} may have expired: an old snapshot or old Raft state still lists deleted segments. Check with current metadata before you restore records.`,
  ];
}
