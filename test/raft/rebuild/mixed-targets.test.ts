import { expect, test } from 'vitest';
import { applyCall, type PlanInvocation } from '../../../src/operations/plan/plan-commands.js';
import type { ClusterPlan } from '../../../src/policy/advice/plan/plan.js';

const target = { flag: '--node', value: 'malachi@n1=v/n1/log', target: { text: 'v/n1', nodes: 1 } };
const named = { flag: '--node', value: 'malachi@n2=new/log' };

test.each([
  ['a target', [target], [target]],
  ['a target and --node', [target, named], [target, named]],
  ['only --node, which the plan records', [named], []],
])('after a diagnosis of %s, apply names all nodes or none', (_, inputs, expected) => {
  const request = { out: 'plan.json', inputs } as unknown as PlanInvocation;
  const { options } = applyCall(request, { nodes: [] } as unknown as ClusterPlan);
  expect(options).toEqual([...expected, { flag: '--apply' }]);
});
