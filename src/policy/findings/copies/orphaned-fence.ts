import type { CopyFinding } from '../copy-facts.js';

export const orphanedFenceCopy: CopyFinding = {
  term: 'orphaned fence',
  aliases: ['orphaned_fences', 'orphaned_fence', 'orphan'],
  summary: 'the primary of an active segment is fenced',
  what:
    'The primary has a SEALED marker, and the control plane takes the segment for active: the seal was ' +
    'written to disk and never recorded.',
  node: 'The primary refuses appends, so that writes to this range fail.',
  next:
    'It is for the control plane to seal the segment: see seal. The toolkit reports it and ' +
    'removes no fence.',
  tone: 'work',
  meaning: 'It refuses appends, and the segment is still to be written to.',
  story: (records) => `${records}, and it is fenced, though writes go to it`,
  holdsOfCopy: (facts) =>
    facts.kind === 'unsealed' && facts.isPrimary && facts.copy.fenced === true,
};
