import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { unusedText } from '../../src/output/repair/repair-findings.js';
import { renderResult } from '../../src/output/result-page.js';

const style = { chalk: new Chalk({ level: 0 }), columns: 80 };

test('the result after a prompt repeats no exception, but shows a new one', () => {
  const seen = 'Skipped 1 copy\non n1.\n';
  const parts = { verdict: 'Done.', rows: 'row\n', exceptions: `${seen}Skipped 1 copy\non n2.\n` };
  expect(renderResult(parts, { style, previewText: `row\n${seen}` })).toBe(
    'Done.\nSkipped 1 copy\non n2.\n',
  );
});

test('repair does not also list an unproven record as unverified', () => {
  const range = { first: 6n, last: 6n };
  const lines = unusedText({
    unverified: ['n1', 'n2'].map((node) => ({ ...range, in: node })),
    unproven: [{ nodes: ['n1'], offsets: [range], kept: false }],
  });
  expect(lines).toEqual([expect.stringContaining('offset 6 in n2')]);
});
