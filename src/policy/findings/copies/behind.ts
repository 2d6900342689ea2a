import { hasFalseFrames } from '../../model/copy-holding.js';
import { LARGEST_HOLE } from '../../common/offset-ranges.js';
import type { UnsealedCopy, CopyFinding } from '../copy-facts.js';

export const behindCopy: CopyFinding = {
  term: 'behind',
  summary: 'a copy of an active segment that ends before another one',
  what: 'That is usual where nodes stopped while records were written.',
  node: 'A follower catches up. A primary does not: it gives new records the offsets of those that the others have beyond.',
  next: 'Level the copies before any node starts, with the repair that diagnose names.',
  tone: 'work',
  meaning: 'The segment is written to, and another copy has more.',
  story: (records) => `${records}, and another copy has more`,
  holdsOfCopy: (facts) =>
    facts.kind === 'unsealed' && facts.copy.status !== 'bad_index' && endsBeforeAnother(facts),
};

function endsBeforeAnother({ copy, copies }: UnsealedCopy): boolean {
  return [...copies.values()].some((other) => {
    // Where records stand at other places than theirs, these tell no end.
    if (other.nextOffset === null || other.files.some(hasFalseFrames)) return false;
    if (other.gaps.some(({ first, last }) => last - first >= LARGEST_HOLE)) return false;
    return copy.nextOffset === null ? other.nextOffset > 0n : other.nextOffset > copy.nextOffset;
  });
}
