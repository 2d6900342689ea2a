import type { CopyFinding } from '../copy-facts.js';

export const orphanedFenceCopy: CopyFinding = {
  term: 'orphaned fence',
  aliases: ['orphaned_fences', 'orphaned_fence', 'orphan'],
  summary: 'the primary of an active segment is fenced',
  what: 'The primary has a SEALED marker, but the control plane never recorded the seal and considers the segment active.',
  node: 'The primary refuses appends, so writes to this range fail.',
  next: 'Let the control plane seal the segment (see seal). malachi does not remove the fence.',
  tone: 'work',
  meaning: 'The primary refuses appends although the segment is active.',
  describeCopy: (records) => `${records}, fenced although it is the active primary`,
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed' && facts.isPrimary && facts.copy.fenced === true,
};
