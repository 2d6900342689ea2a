import { isDamage } from '../../../format/scan/tail.js';
import { isMeasured } from '../../model/copy-holding.js';
import type { CopyFinding } from '../copy-facts.js';

export const goodAfterSettleCopy: CopyFinding = {
  term: 'good_after_settle',
  aliases: ['past the seal'],
  label: 'overrun',
  summary: 'a copy that has every sealed record, followed by an overrun',
  what: 'Records after the sealed length were never acknowledged. The overrun can also be preallocated zeros or a torn or corrupt tail.',
  next: 'Run "malachi settle" to truncate the copy and quarantine the overrun.',
  tone: 'work',
  meaning: 'The copy has every sealed record, followed by an overrun.',
  dependsOnSeal: true,
  describeCopy: (records) => `${records}, followed by an overrun`,
  appliesToCopy: (facts) => {
    if (facts.kind !== 'sealed') return false;
    const {
      copy,
      atSeal: { standing, records },
    } = facts;
    if (standing !== 'good') return standing === 'good_after_settle';
    // Settle confirmed the sealed records, but corrupt bytes or extra records still follow them.
    return (
      isDamage(copy.status) || (records !== null && isMeasured(copy) && copy.records > records)
    );
  },
};
