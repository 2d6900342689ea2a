import { expect, test } from 'vitest';
import { combineDecisions } from '../../../../src/policy/advice/next/decisions.js';
import type { Decision } from '../../../../src/policy/advice/plan/plan-steps.js';

const choice = (flag: string, value: string, dataLoss = true) => ({
  when: '',
  effect: `do ${flag}`,
  options: [{ flag, value }],
  ...(dataLoss && { loss: 'certain' as const }),
});

/** Each version lists the nodes that have it. One without nodes discards the unproven records. */
const conflict = (segment: string, ...versions: string[][]): Decision => ({
  step: { action: 'plan_prefer', segments: [segment] },
  choices: versions.map((nodes) => ({
    history: { node: nodes[0] ?? null, nodes, needsPlaceholders: false, effect: '' },
    ...(nodes[0] ? choice('prefer', `${segment}=${nodes[0]}`) : choice('discard', segment)),
  })),
});
const loss = (segment: string, dataLoss = true): Decision => ({
  step: { action: 'plan_fill', lostRecords: 1n, keptRecords: 0n, segments: [segment] },
  choices: [choice('fill', segment, dataLoss)],
});
const DOUBT: Decision = {
  step: { action: 'plan_trust', segments: ['d'] },
  choices: [choice('trust', 'd')],
};
const CONFIRMATION: Decision = {
  step: { action: 'plan_trust', segments: ['e'], needsConfirmation: true },
  choices: [choice('trust', 'e')],
};

test.each<[string, Decision[], string[]]>([
  ['nothing', [], []],
  ['a conflict without choices', [conflict('a')], []],
  ['two losses', [loss('a'), loss('b')], ['fill a, fill b']],
  ['one conflict', [conflict('a', ['n1'], ['n2', 'n3'])], ['prefer a=n1', 'prefer a=n2']],
  [
    'conflicts and a loss',
    [conflict('a', ['n1'], ['n2']), conflict('b', ['n3', 'n2'], ['n1']), loss('c')],
    [
      'prefer a=n1, prefer b=n3, fill c',
      'prefer a=n1, prefer b=n1, fill c',
      'prefer a=n2, prefer b=n3, fill c',
    ],
  ],
  ['unproven records', [conflict('a', ['n1'], [])], ['prefer a=n1', 'discard a']],
  [
    'a loss beside rival versions',
    [loss('a'), conflict('b', ['n1'], ['n2']), conflict('c', ['n2'], ['n1'])],
    [
      'fill a, prefer b=n1, prefer c=n2',
      'fill a, prefer b=n1, prefer c=n1',
      'fill a, prefer b=n2, prefer c=n2',
    ],
  ],
  ['an exceeded seal and a loss', [loss('a'), CONFIRMATION], ['fill a, trust e']],
  ['stale metadata and a loss', [DOUBT, loss('a')], ['fill a', 'trust d']],
])('combines %s', (_, decisions, alternatives) => {
  const texts = combineDecisions(decisions).map(({ options }) =>
    options.map(({ flag, value }) => `${flag} ${value}`).join(', '),
  );
  expect(texts).toEqual(alternatives);
});

test('an alternative is lossy if any of its choices is', () => {
  expect(combineDecisions([loss('a', false)])).toMatchObject([{ dataLoss: false }]);
  expect(combineDecisions([loss('a', false), loss('b')])).toMatchObject([{ dataLoss: true }]);
});

test('the reason states the first choices, and counts the rest', () => {
  expect(combineDecisions(['a', 'b', 'c', 'd'].map((name) => loss(name)))[0]?.reason).toBe(
    'For a, do fill. For b, do fill. For c, do fill. The dry run of apply lists 1 more decision.',
  );
});

test('the reason counts the segments of a long list', () => {
  const segments = ['a', 'b', 'c', 'd'];
  const [remedy] = combineDecisions([{ ...DOUBT, step: { ...DOUBT.step, segments } }]);
  expect(remedy?.reason).toBe('For 4 segments, do trust.');
});
