import { expect, test } from 'vitest';
import { adviseAfterRun, type RunFacts } from '../../../src/policy/next/after-apply.js';
import type { ClusterPlan } from '../../../src/policy/plan/plan.js';

function planOf(losses: number, fillLost: string[] = []): ClusterPlan {
  const options = { prefer: [], fillLost, trustMetadata: [] };
  return { options, losses: Array.from({ length: losses }) } as unknown as ClusterPlan;
}

test.each<[string, Partial<RunFacts>, string, boolean]>([
  ['a review', {}, 'apply', false],
  ['a review with losses', { plan: planOf(1) }, 'apply', true],
  ['a review with nothing to apply', { hasPendingChanges: false }, 'apply', false],
  ['an applied, lossy plan', { hasPendingChanges: false, plan: planOf(1, ['s']) }, 'apply', false],
  ['a stale plan', { codes: ['EINUSE', 'EOUTDATED'] }, 'diagnose', false],
  ['a stale, lossy plan', { codes: ['EOUTDATED'], plan: planOf(1, ['s']) }, 'diagnose', true],
  ['a change during the run', { codes: ['EOUTDATED'], isBegun: true }, 'apply', false],
  ['a running node', { codes: ['EINUSE'] }, 'apply', false],
  ['an unconfirmed volume', { codes: ['EWANTSYES'] }, 'apply', false],
])('goes on after %s', (_, facts, name, dataLoss) => {
  const next = adviseAfterRun({
    plan: planOf(0),
    codes: [],
    isBegun: false,
    hasPendingChanges: true,
    apply: { name: 'apply' },
    replan: { name: 'diagnose' },
    ...facts,
  });
  expect(next).toMatchObject([{ command: `malachi ${name}`, dataLoss }]);
});
