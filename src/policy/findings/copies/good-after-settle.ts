import type { CopyFinding } from '../finding.js';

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
};
