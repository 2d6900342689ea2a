import type { CopyFinding } from '../finding.js';

export const damagedCopy: CopyFinding = {
  term: 'damaged',
  summary: 'settle: damage below the end; compare: a copy that cannot be trusted',
  what:
    'For settle, the copy has rot, a gap, or whole records behind a tear below the recorded end, or its ' +
    'records are not those of the seal. Nothing was cut. For compare, a copy is torn or rotten, has a bad ' +
    'index, or could not be read.',
  next: 'Have it filled from a good copy. Where there is none, "malachi salvage" gets what is whole.',
  tone: 'bad',
  meaning: 'Records in it are damaged, or are others than the recorded ones.',
  story: (records) => `damaged after ${records}`,
};
