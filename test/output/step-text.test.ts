import { expect, test } from 'vitest';
import { shownStep } from '../../src/output/diagnosis/step-text.js';
import type { Draft } from '../../src/policy/advice/steps/step.js';

const BASE = { number: 3, host: null, commands: [], nodes: ['n1'], segments: ['s'], after: [] };

const shown = (draft: Draft) => shownStep({ ...BASE, kind: 'repair', ...draft });

test.each<[Draft, string, boolean]>([
  [{ action: 'settle' }, 'Settle s on n1:', false],
  [{ action: 'settle', host: 'n1', after: [2] }, 'After step 2, on n1: settle s:', false],
  [
    { action: 'repair', host: 'n1', after: [2], lostRecords: 1n },
    'DATA LOSS: after step 2, on n1: repair s, and truncate at least 1 record in corrupt batches.',
    true,
  ],
  [{ action: 'review_stray_files' }, 'Review the stray files of s on n1 with malachi dump.', false],
])('a step has its heading and its mark for data loss: $1', (draft, heading, dataLoss) => {
  const step = shown(draft);
  expect(step).toMatchObject({ heading, dataLoss });
  expect(step.text.startsWith(`${heading} `)).toBe(true);
});

test('the example transfer copies a local file whose name looks like a remote or renamed one', () => {
  const files = [{ path: 'a:b/old as new.json' }, { node: 'malachi@n2', path: '/p/x' }];
  const { choices } = shown({ action: 'copy', host: 'n1', commands: [['mkdir', '/to']], files });
  expect(choices.flatMap(({ commands }) => commands)).toEqual([
    "scp './a:b/old as new.json' n1:/to/",
    'scp -3 n2:/p/x n1:/to/',
  ]);
});
