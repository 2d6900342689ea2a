import type { ExpiryFindings } from '../policy/metadata/expiry.js';
import { shortList } from './words.js';

const SHOWN_SEGMENTS = 5;

export function expiredSentences({ expiredSegments }: ExpiryFindings): string[] {
  if (!expiredSegments) return [];
  return [
    `Expired, not lost: the records that the metadata lists for ${shortList(expiredSegments, SHOWN_SEGMENTS)}.`,
  ];
}

export function possiblyExpiredSentences({ possiblyExpired }: ExpiryFindings): string[] {
  if (!possiblyExpired) return [];
  return [
    `${shortList(possiblyExpired, SHOWN_SEGMENTS)} may have expired: an old snapshot or old Raft state still lists deleted segments. Check with current metadata before you restore records.`,
  ];
}
