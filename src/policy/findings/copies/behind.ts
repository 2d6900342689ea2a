import { hasBadIndex, hasInvalidFrames } from '../../model/copy-holding.js';
import { isNamedTooFar } from '../../common/offset-ranges.js';
import type { UnsealedCopy, CopyFinding } from '../copy-facts.js';

export const behindCopy: CopyFinding = {
  term: 'behind',
  summary: 'a copy of an active segment that is shorter than another replica',
  what: 'This is normal if the nodes stopped during writes.',
  node: 'A follower catches up. A primary does not: it reuses the offsets of the records that only followers have.',
  next: 'Resync the copies before starting any node. Run the repair that "malachi diagnose" prints.',
  tone: 'work',
  meaning: 'The segment is active, and another copy has more records.',
  describeCopy: (records) => `${records}, fewer than another copy`,
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed' && !hasBadIndex(facts.copy) && endsBeforeAnother(facts),
};

function endsBeforeAnother({ copy, copies }: UnsealedCopy): boolean {
  return [...copies.values()].some((other) => {
    // A copy with out-of-sequence records has no reliable end offset.
    if (other.nextOffset === null || other.files.some(hasInvalidFrames)) return false;
    if (other.gaps.some(({ first, last }) => isNamedTooFar(last + 1n, first))) return false;
    return copy.nextOffset === null ? other.nextOffset > 0n : other.nextOffset > copy.nextOffset;
  });
}
