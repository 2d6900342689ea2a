import { Chalk } from 'chalk';
import { expect, test } from 'vitest';
import { renderCheck } from '../../../src/output/pages/check.js';

const view = { call: { name: 'check' }, style: { chalk: new Chalk({ level: 0 }), columns: 80 } };

test.each([
  ['failed', 20],
  ['updated', 25],
] as const)('of 25 %s cases with 25 differences each, check lists %i of both', (status, shown) => {
  const names = Array.from({ length: 25 }, (_, at) => String(at));
  const differences = names.map((name) => ({ pointer: `/${name}`, expected: 1, found: 2 }));
  const cases = names.map((name) => ({ name, status, elapsedMs: 0, differences }));
  const summary = {
    cases: 25,
    passed: 0,
    failed: 0,
    invalid: 0,
    updated: 0,
    skipped: 0,
    [status]: 25,
  };
  const text = renderCheck({ cases, errors: [], summary }, view);
  expect(text.match(/expected 1, found 2/g)).toHaveLength(shown * shown);
  expect(text.endsWith('And 5 more (25 failed cases in all): see --json.\n')).toBe(shown < 25);
});
