import { isDamage } from '../../../format/scan/tail.js';
import { hasInvalidFrames } from '../../model/copy-holding.js';
import { sealStatusOf, type UnsealedCopy, type CopyFinding } from '../copy-facts.js';
import type { Legend } from '../finding.js';

/** `compare` uses "damaged" in a broader sense. */
export const damagedVerdict: Legend = {
  summary: 'the copy fails verification or cannot be read',
};

export const damagedCopy: CopyFinding = {
  term: 'damaged',
  label: 'corrupt',
  aliases: ['corrupt', 'corrupted', 'corruption', 'damage'],
  summary: 'a copy with corrupt or unexpected records',
  what:
    'The copy has corrupt, missing or incomplete records, or does not match the sealed size. ' +
    'settle does not change such a copy. compare uses "damaged" more broadly: ' +
    `${damagedVerdict.summary}, which includes a torn tail or a bad index.`,
  next: 'Run "malachi repair" with the other replicas. If there are none, export the intact records with "malachi salvage".',
  tone: 'bad',
  meaning: 'The copy has records that are corrupt or do not match the metadata.',
  describeCopy: (records) => `corrupt after ${records}`,
  appliesToCopy: (facts) =>
    facts.kind === 'unsealed' ? isDamaged(facts) : sealStatusOf(facts) === 'damaged',
};

function isDamaged({ copy, startOffset }: UnsealedCopy): boolean {
  const { status, unfinishedWrite, gaps, files, firstOffset } = copy;
  if (isDamage(status) && !unfinishedWrite) return true;
  if (gaps.length > 0 || files.some(hasInvalidFrames)) return true;
  // A copy that starts late is classified as short.
  if (startOffset !== null && firstOffset !== null && firstOffset !== startOffset)
    return firstOffset < startOffset;
  if (files.at(-1)?.namedEnd !== undefined) return true;
  // Blank space in an earlier file would count toward the sealed size, which no copy could match.
  return startOffset !== null && files.slice(0, -1).some(({ size, valid }) => size > valid);
}
