import { expect, test } from 'vitest';
import { commandArgv, optionsOf } from '../../../src/policy/common/command-call.js';
import { stagedActions } from '../../../src/policy/plan/actions.js';
import { guardStep } from '../../../src/policy/runbook/guard-steps.js';
import { StepList } from '../../../src/policy/runbook/step-list.js';

const [STALE, CURRENT] = ['-a-r0-s0', 'b-r0-s0'];

function guardedSteps() {
  const segments = [STALE, CURRENT];
  const options = [...optionsOf('--segment', segments), { flag: '--apply' }];
  const steps = new StepList();
  steps.add({ action: 'repair', segments, commands: [{ name: 'repair', options }] });
  return steps.all.map((step) => guardStep(step, new Map([[STALE, 'expired']])));
}

test('makes the repair of a stale segment a choice even if its topic starts with a dash', () => {
  const [step] = guardedSteps();
  expect(step?.commands.map(commandArgv)).toEqual([
    ['malachi', 'repair', '--apply', '--segment', CURRENT],
  ]);
  expect(step?.choices?.[0]?.commands.map(commandArgv)).toEqual([
    ['malachi', 'repair', '--apply', `--segment=${STALE}`, `--trust-metadata=${STALE}`],
  ]);
});

test.each([
  [[], [CURRENT]],
  [[STALE], [CURRENT, STALE]],
])('a plan that trusts %j repairs %j', (trustMetadata, expected) => {
  const actions = stagedActions(guardedSteps(), { prefer: [], fillLost: [], trustMetadata });
  expect(actions.flatMap((one) => (one.kind === 'change' ? one.segments : []))).toEqual(expected);
});

test('a path that starts with a dash is not an option of mv', () => {
  expect(commandArgv({ sources: [STALE], destination: 'kept/' }).join(' ')).toBe(
    `mv -- ${STALE} kept/`,
  );
});
