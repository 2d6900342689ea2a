import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { undoOf } from '../../src/output/pages/follow-ups.js';
import { unusedText } from '../../src/output/repair/repair-findings.js';
import { renderResult } from '../../src/output/result-page.js';
import { offer } from '../../src/policy/commands/candidate.js';

const style = { chalk: new Chalk({ level: 0 }), columns: 80 };

const PARTS = {
  verdict: 'Would do it.',
  rows: 'row\n',
  exceptions: 'Fact.\n\n',
  next: [offer('Next.')],
};

test('separates the parts with one blank line each, and ends with the next step', () => {
  const undo = undoOf({ id: 'run', undo: ['malachi', 'restore', 'q'] });
  expect(renderResult({ ...PARTS, verdict: 'Done.', undo }, { style, applied: true })).toBe(
    'Done.\n\nrow\n\nFact.\n\nTo undo, before you start a stopped node:\n  malachi restore q\n\nNext.\n',
  );
});

test.each([
  [{ hasChanges: true }, 'Would do it; this is a dry run.\n'],
  [{ hasChanges: false }, 'Would do it.\n'],
  [{}, 'Would do it.\nDry run: nothing was changed.\n'],
])('words the verdict of a dry run with %j', (changes, text) => {
  expect(renderResult({ verdict: PARTS.verdict, ...changes }, { style, applied: false })).toBe(
    text,
  );
});

test('a prompt follows a blank line, without a second verdict or a next step', () => {
  const view = { style, applied: false, willPrompt: true };
  expect(renderResult({ ...PARTS, hasChanges: true }, view)).toBe(
    'Would do it.\n\nrow\n\nFact.\n\n',
  );
});

test('the result after a prompt repeats no exception, but shows a new one', () => {
  const seen = 'Skipped 1 copy\non n1.\n';
  const parts = { verdict: 'Done.', rows: 'row\n', exceptions: [seen, 'Skipped 1 copy\non n2.\n'] };
  expect(renderResult(parts, { style, previewText: `row\n${seen}` })).toBe(
    'Done.\n\nSkipped 1 copy\non n2.\n',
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
