import { standingIn, type CopyFinding } from '../copy-facts.js';

export const unknownCopy: CopyFinding = {
  term: 'unknown',
  aliases: ['look'],
  summary: 'a copy that was not given, or could not be read',
  what: 'Nothing can be said of it. It may be the best copy there is.',
  next:
    'Give its node with --node, or what "malachi inventory --records" wrote on its host with --inventory. Where ' +
    'an error names the copy, mend the cause. If its disk is lost for good: diagnose --without NODE.',
  tone: 'unknown',
  meaning: 'It was not given, or could not be read.',
  story: () => 'not given, or not to be read',
  holdsOfCopy: (facts) => facts.kind === 'unread' || standingIn(facts) === 'unknown',
};
