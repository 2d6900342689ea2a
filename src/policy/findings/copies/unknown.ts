import { sealStatusOf, type CopyFinding } from '../copy-facts.js';

export const unknownCopy: CopyFinding = {
  term: 'unknown',
  aliases: ['look', 'investigate'],
  summary: 'a copy that was not supplied or could not be read',
  what: 'The copy was not checked. It may have records that no other replica has.',
  next:
    'Pass its log directory with --node, or the output of "malachi inventory --records" with --inventory. ' +
    'Fix any read errors. If the disk is permanently lost, run diagnose with --without NODE.',
  tone: 'unknown',
  meaning: 'The copy was not supplied or could not be read.',
  describeCopy: () => 'not supplied or unreadable',
  appliesToCopy: (facts) => facts.kind === 'unread' || sealStatusOf(facts) === 'unknown',
};
