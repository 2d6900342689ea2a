import { isDamage } from '../../../format/scan/tail.js';
import { hasFalseFrames } from '../../model/copy-holding.js';
import { standingIn, type UnsealedCopy, type CopyFinding } from '../copy-facts.js';
import type { Legend } from '../finding.js';

/** As a verdict of compare, the word is wider. */
export const damagedVerdict: Legend = {
  summary:
    'verification refuses bytes of the copy, among its records or behind them, or it cannot be read',
};

export const damagedCopy: CopyFinding = {
  term: 'damaged',
  summary: 'settle: damage below the end; compare: a copy that cannot be trusted',
  what:
    'For settle, the copy has rot, a gap, or whole records behind a tear below the recorded end, or its ' +
    'records are not those of the seal. Nothing was cut. For compare, ' +
    `${damagedVerdict.summary}: it is torn or rotten, say, or has a bad index.`,
  next: 'Have it filled from a good copy. Where there is none, "malachi salvage" gets what is whole.',
  tone: 'bad',
  meaning: 'Records in it are damaged, or are others than the recorded ones.',
  story: (records) => `damaged after ${records}`,
  holdsOfCopy: (facts) =>
    facts.kind === 'unsealed' ? isDamaged(facts) : standingIn(facts) === 'damaged',
};

function isDamaged({ copy, startOffset }: UnsealedCopy): boolean {
  const { status, unfinishedWrite, gaps, files, firstOffset } = copy;
  if (isDamage(status) && !unfinishedWrite) return true;
  if (gaps.length > 0 || files.some(hasFalseFrames)) return true;
  // One that starts late is short.
  if (startOffset !== null && firstOffset !== null && firstOffset !== startOffset)
    return firstOffset < startOffset;
  if (files.at(-1)?.namedEnd !== undefined) return true;
  // Blank room in front of the last file counts into the size that is recorded at the seal, which no copy has then.
  return startOffset !== null && files.slice(0, -1).some(({ size, valid }) => size > valid);
}
