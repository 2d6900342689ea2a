import { sealStatusOf, type CopyFinding } from '../copy-facts.js';

export const goodCopy: CopyFinding = {
  term: 'good',
  aliases: ['healthy'],
  summary: 'a copy that has all expected records',
  what: 'For a sealed segment, the records match the metadata. The copy can be used to repair other replicas.',
  next: 'Nothing. Keep this copy until the other copies are good too.',
  tone: 'good',
  meaning: 'The copy has all expected records.',
  describeCopy: (records) => `good, ${records}`,
  appliesToCopy: (facts) => facts.kind === 'unsealed' || sealStatusOf(facts) === 'good',
};
