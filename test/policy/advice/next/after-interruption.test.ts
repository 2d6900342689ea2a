import { expect, test } from 'vitest';
import { commandArgv } from '../../../../src/policy/commands/command-call.js';
import {
  adviseAfterInterruption,
  type InterruptionFacts,
} from '../../../../src/policy/advice/next/after-interruption.js';

type Facts = Partial<InterruptionFacts>;

const steps = ['n1', 'n2'].map((node) => ({ node, commands: [['rm', 'marker']] }));
const FACTS: InterruptionFacts = {
  goal: 'apply',
  apply: { name: 'apply' },
  undo: { name: 'restore' },
  losesData: false,
  hasFile: true,
  isBlocked: false,
  running: [],
  absent: [],
  targets: { local: null, remote: null },
  abandonment: { keepsResult: false, steps },
  renames: [],
  diagnose: { name: 'diagnose' },
  replan: { name: 'diagnose', operands: ['renamed'] },
  isRemote: (node) => node === 'n2',
  onHost: (node, command) => (node === 'n2' ? ['ssh', node, ...commandArgv(command)] : command),
};
const advise = (facts: Facts) => adviseAfterInterruption({ ...FACTS, ...facts });

const STUCK = { apply: null, undo: null };
const APPLY = 'malachi apply';
const UNDO = 'malachi restore && malachi diagnose';

test.each<[string, Facts, [string, boolean, string][]]>([
  [
    'an interrupted apply',
    {},
    [
      [APPLY, false, 'Resume the plan. Keep'],
      [UNDO, false, 'Undo the plan'],
    ],
  ],
  [
    'an interrupted undo',
    { goal: 'undo' },
    [
      [UNDO, false, 'Finish the undo'],
      [APPLY, false, 'Apply the plan again'],
    ],
  ],
  [
    'a plan that loses data',
    { losesData: true },
    [
      [UNDO, false, 'Undo'],
      [APPLY, true, 'with the losses'],
    ],
  ],
  ['a plan that cannot resume', { apply: null }, [[UNDO, false, 'Undo']]],
  ['a plan that cannot be undone', { undo: null }, [[APPLY, false, 'Resume']]],
  [
    'a missing node',
    { absent: ['n3'] },
    [['malachi diagnose --without n3', true, 'permanently lost']],
  ],
  [
    'a plan that allows neither',
    STUCK,
    [['rm marker && ssh n2 rm marker && malachi diagnose renamed', false, 'password hashes']],
  ],
])('orders the next commands for %s', (_, facts, expected) => {
  expect(advise(facts).next).toMatchObject(
    expected.map(([command, dataLoss, words]) => ({
      command,
      dataLoss,
      reason: expect.stringContaining(words) as string,
    })),
  );
});

test.each<[string, Facts, object[]]>([
  [
    'an interrupted apply',
    {},
    [
      {
        action: 'finish_plan',
        commands: [FACTS.apply],
        choices: [{ when: 'Instead, to undo the plan' }],
      },
    ],
  ],
  [
    'the undo of a plan that loses data',
    { goal: 'undo', losesData: true },
    [{ choices: [{ when: 'Instead, to apply the plan again', loss: 'certain' }] }],
  ],
  [
    'a running and a missing node',
    { running: ['n1'], absent: ['n3'] },
    [
      { action: 'stop', nodes: ['n1'] },
      { action: 'add_nodes', nodes: ['n3'] },
    ],
  ],
  [
    'an abandoned plan',
    STUCK,
    [
      { action: 'abandon_plan', host: null, nodes: ['n1'] },
      { action: 'abandon_plan', host: 'n2', nodes: ['n2'] },
      { action: 'create_plan', commands: [FACTS.replan] },
    ],
  ],
])('lists the steps for %s', (_, facts, expected) => {
  expect(advise(facts).steps).toMatchObject(expected);
});

const renames = [{ from: 'old', to: 'new' }];

test.each<[Facts, RegExp]>([
  [
    {},
    /neither resumed nor undone\..+ mount it.+ With .+ from before the plan.+ plan again\. Delete/,
  ],
  [{ hasFile: false }, /put it back/],
  [{ renames }, /must then start as old/],
  [
    { renames, abandonment: { keepsResult: true, steps } },
    /has written.+does not return.+start as new/,
  ],
])('says what abandoning a plan leaves: %j', (facts, words) => {
  expect(advise({ ...STUCK, ...facts }).next[0]?.reason).toMatch(words);
});

test.each<Partial<InterruptionFacts>>([{}, { apply: null }, { undo: null }])(
  'offers to abandon a plan whose dry runs fail: %j',
  (facts) => {
    const { reason } = advise({ ...facts, isBlocked: true }).next.at(-1) ?? {};
    expect(reason).toMatch(/^If you cannot correct the error .* abandon the plan\./);
  },
);
