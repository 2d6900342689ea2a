import { standingIn, type CopyFinding } from '../copy-facts.js';

export const goodCopy: CopyFinding = {
  term: 'good',
  summary: 'a copy that holds what it should',
  what:
    'Of a sealed segment it holds the records that the control plane recorded, and nothing else that is its ' +
    'business. Others can be filled from it.',
  next: 'Nothing. Keep it until the other copies are good too.',
  tone: 'good',
  meaning: 'It holds its records.',
  story: (records) => `good, ${records}`,
  holdsOfCopy: (facts) => facts.kind === 'unsealed' || standingIn(facts) === 'good',
};
