import { expect, test } from 'vitest';
import type { SegmentDiagnosis } from '../../../../src/policy/segment/assess/diagnose-segment.js';
import { commandArgv, optionsOf } from '../../../../src/policy/commands/command-call.js';
import type { StalenessReason } from '../../../../src/policy/metadata/staleness.js';
import { stagedActions } from '../../../../src/policy/advice/plan/actions.js';
import { doubtsFor, guardStep } from '../../../../src/policy/advice/steps/guard-steps.js';
import type { Step } from '../../../../src/policy/advice/steps/step.js';
import { StepList } from '../../../../src/policy/advice/steps/step-list.js';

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

// Columns: the step, the node of the interrupted copy, the doubt of the diagnosis, and the expected guard.
test.each<[Step['action'], string, StalenessReason | undefined, StalenessReason | undefined]>([
  ['resume', 'n2', 'majority', 'majority'],
  ['resume', 'n2', undefined, 'majority'],
  ['resume', 'n1', 'majority', undefined],
  ['resume', 'n1', 'reused', 'reused'],
  ['repair', 'n1', 'majority', 'majority'],
  ['repair', 'n2', undefined, undefined],
])(
  'if n2 and n3 exceed a seal, guards a %s on %s with the doubt %s',
  (action, node, doubt, expected) => {
    const copies = ['n1', 'n2', 'n3'].map((name) => ({
      node: name,
      unfinished: name === node ? 'repair' : null,
    }));
    const diagnosis = { segment: CURRENT, copies } as unknown as SegmentDiagnosis;
    const doubts = doubtsFor({ action } as Step, [diagnosis], {
      staleness: new Map(doubt ? [[CURRENT, doubt]] : []),
      majorities: new Map([[CURRENT, { reason: 'majority', nodes: ['n2', 'n3'] }]]),
    });
    expect(doubts.get(CURRENT)).toBe(expected);
  },
);
