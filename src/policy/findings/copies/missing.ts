import { standingIn, type CopyFinding } from '../copy-facts.js';

export const missingCopy: CopyFinding = {
  term: 'missing',
  summary: 'a node has no directory for the segment',
  what: 'The node is in the replica set, and the copy is not there.',
  node: 'It fills the copy from another one once it runs.',
  next: 'See whether a volume is not mounted. "malachi diagnose" tells what to do before the node is started.',
  tone: 'bad',
  meaning: 'It has no log file.',
  story: () => 'missing',
  holdsOfCopy: (facts) =>
    facts.kind === 'unsealed'
      ? facts.copy.status === 'missing' || facts.copy.status === 'empty'
      : standingIn(facts) === 'missing',
};
