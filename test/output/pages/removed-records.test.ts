import { expect, test } from 'vitest';
import {
  removalPrompt,
  removalSentences,
  warnOfUnkeptRecords,
  type CopyRemoval,
} from '../../../src/output/pages/removed-records.js';

const KEPT = { records: 3, kept: true };
const WITH_SOURCE = { records: 20, kept: false, hasSource: true };
const LOST = { records: 1000, kept: false };
const EMPTY_COPY = { records: 0, kept: false, hasSource: false };

function warningsOf(removals: readonly CopyRemoval[]): string[] {
  const warnings: string[] = [];
  warnOfUnkeptRecords((text) => warnings.push(text), removals, true);
  return warnings;
}

test.each([
  [[], ''],
  [[EMPTY_COPY], ''],
  [[KEPT, KEPT], 'This backs up and removes 6 records. '],
  [[WITH_SOURCE], 'This removes 20 records that the replicas can supply again. '],
  [[KEPT, WITH_SOURCE], 'This removes 23 records, and backs up the 3 without another source. '],
])('reports no loss for %j', (removals, prompt) => {
  expect(removalPrompt(removals)).toBe(prompt);
  expect(removalSentences(removals, false).join(' ')).not.toContain('DATA LOSS');
  expect(warningsOf(removals)).toEqual([]);
});

test('the dry run, the prompt, the result and the warning count the records without a backup', () => {
  const removals = [KEPT, WITH_SOURCE, LOST];

  expect(removalSentences(removals, false).at(-1)).toMatch(
    /^DATA LOSS: the undo removes 1,000 records from 1 copy without a backup/,
  );
  expect(removalPrompt(removals)).toBe(
    'DATA LOSS: this removes 1,023 records, 1,000 without a backup. ',
  );
  expect(removalPrompt([LOST])).toBe('DATA LOSS: this removes 1,000 records without a backup. ');
  expect(warningsOf(removals).map((text) => `${text}.`)).toEqual(
    removalSentences(removals, true).slice(-1),
  );
});
