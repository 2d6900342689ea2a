import { standingIn } from '../copy-facts.js';
import type { CopyFinding } from '../copy-facts.js';

export const shortCopy: CopyFinding = {
  term: 'short',
  aliases: ['short copy', 'under-filled'],
  summary: 'a copy that lacks records which others have',
  what:
    'Of a sealed segment: its log files take fewer bytes than the control plane recorded, or it has no files at all. ' +
    'Of an active one: it ends before another copy, and is not levelled while a copy is not at hand.',
  node: 'It fills a copy of a sealed segment from another replica once it runs (a backfill). Of an active one it does not.',
  next:
    'Nothing is to be cut. Mend it with the nodes stopped: "malachi repair --node NAME=LOG_ROOT --node NAME=LOG_ROOT ' +
    '--metadata FILE". Or let the node do it, once "malachi diagnose" says that a start costs nothing.',
  tone: 'bad',
  meaning: 'It ends before the recorded end.',
  story: (records) => `ends after ${records}`,
  holdsOfCopy: (facts) =>
    facts.kind === 'unsealed'
      ? startsLate(facts.copy.firstOffset, facts.startOffset)
      : standingIn(facts) === 'short',
};

/** Whether a copy is known to lack the first records of its segment. */
export function startsLate(firstOffset: bigint | null, startOffset: bigint | null): boolean {
  return firstOffset !== null && startOffset !== null && firstOffset > startOffset;
}
