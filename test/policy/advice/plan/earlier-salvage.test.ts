import { expect, test } from 'vitest';
import {
  findEarlierSalvage,
  type PlanAtPath,
} from '../../../../src/policy/advice/plan/earlier-salvage.js';
import type { ClusterPlan } from '../../../../src/policy/advice/plan/plan.js';

/** Builds a plan from a description such as "2 salvage unresolved", which starts with its day. */
function planOf(path: string): PlanAtPath {
  const plan = {
    createdAt: `2026-01-0${path[0]}T00:00:00Z`,
    raftGroups: [{ salvage: path.includes('salvage') ? {} : undefined }],
    unresolved: path.includes('unresolved') ? [{}] : [],
  };
  return { path, plan: plan as unknown as ClusterPlan };
}

test.each([
  [['1 salvage unresolved'], '1', true],
  [['1 salvage'], '1', false],
  [['1 salvage unresolved', '2 repair unresolved'], '1', true],
  [['1 salvage unresolved', '2 repair'], '1', false],
  [['2 salvage unresolved', '1 repair'], '2', true],
  [['3 salvage', '1 salvage unresolved'], '3', false],
])('after %j, finds the salvage of day %s, continued: %s', (applied, day, isContinued) => {
  const earlier = findEarlierSalvage(planOf('9 repair').plan, applied.map(planOf));
  expect([earlier?.path[0], earlier?.isContinued]).toEqual([day, isContinued]);
});

test.each([
  ['9 repair', []],
  ['9 repair', ['1 repair unresolved']],
  ['9 salvage', ['1 salvage unresolved']],
])('finds nothing for "%s" after %j', (current, applied) => {
  expect(findEarlierSalvage(planOf(current).plan, applied.map(planOf))).toBeNull();
});
