import { sealStatusOf, type CopyFinding } from '../copy-facts.js';

export const missingCopy: CopyFinding = {
  term: 'missing',
  summary: 'a node has no directory for the segment',
  what: 'The node is in the replica set but has no copy.',
  node: 'The node backfills the copy after it starts, unless it is the primary of an active segment.',
  next: 'Check that the volume is mounted. Run "malachi diagnose" before starting the node.',
  tone: 'bad',
  meaning: 'The copy has no log file.',
  describeCopy: () => 'missing',
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed'
      ? facts.copy.status === 'missing' || facts.copy.status === 'empty'
      : sealStatusOf(facts) === 'missing',
};
