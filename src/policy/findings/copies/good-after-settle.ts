import { isDamage } from '../../../format/scan/tail.js';
import { isMeasured } from '../../model/copy-holding.js';
import type { CopyFinding } from '../copy-facts.js';

export const goodAfterSettleCopy: CopyFinding = {
  term: 'good_after_settle',
  aliases: ['past the seal'],
  summary: 'a copy that has every record of the seal, and more behind them',
  what:
    'Records past the recorded end were never acknowledged; preallocated zeros, a torn or a damaged tail may ' +
    'stand there too.',
  next: '"malachi settle" brings it down to its recorded end, and keeps what it cuts.',
  tone: 'work',
  meaning: 'It holds the records of the seal, and more behind them.',
  story: (records) => `${records}, and more behind the recorded end`,
  holdsOfCopy: (facts) => {
    if (facts.kind !== 'sealed') return false;
    const {
      copy,
      atSeal: { standing, records },
    } = facts;
    if (standing !== 'good') return standing === 'good_after_settle';
    // Settling has vouched for the records, and damaged bytes, or more records, stand behind them.
    return (
      isDamage(copy.status) || (records !== null && isMeasured(copy) && copy.records > records)
    );
  },
};
