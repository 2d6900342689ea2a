import { expect, test } from 'vitest';
import { commandArgv } from '../../../../src/policy/commands/command-call.js';
import { adviseRejoin } from '../../../../src/policy/advice/next/after-rejoin.js';
import { renumbered } from '../../../../src/policy/advice/steps/step-list.js';
import type { Draft } from '../../../../src/policy/advice/steps/step.js';

const ON_N3 = { nodes: ['n3'], segments: ['t-r0-s0'] };
const SETTLE: Draft = { ...ON_N3, action: 'settle', commands: [{ name: 'settle' }] };
const SET_ASIDE = {
  ...ON_N3,
  action: 'set_aside',
  host: 'n3',
  commands: [['mv', 'a', 'b']],
  choices: [{ when: 'To undo', host: 'n3', commands: [['mv', 'b', 'a']] }],
} satisfies Draft;

/** Every list of steps ends with another diagnosis. */
function advise(steps: readonly Draft[]) {
  return adviseRejoin({
    without: [],
    steps: renumbered([...steps, { action: 'diagnose', commands: [{ name: 'diagnose' }] }]),
    onHost: (node, command) => ['ssh', node, ...commandArgv(command)],
  });
}

test.each<[string, Draft[], string, boolean, string]>([
  ['an overrun', [SETTLE], 'malachi settle', false, 'First settle 1 segment on n3'],
  [
    'an expired copy',
    [SET_ASIDE],
    'ssh n3 mv a b && malachi diagnose',
    false,
    'With n3 still stopped, set aside 1 copy on n3',
  ],
  [
    'divergent copies and an overrun',
    [
      { ...SET_ASIDE, segments: ['t-r1-s0', 't-r2-s0'], removesData: true, lostRecords: 4n },
      SETTLE,
    ],
    'ssh n3 mv a b && malachi settle',
    true,
    'With n3 still stopped, set aside 2 copies on n3 (up to 4 records that the running nodes lack) and settle 1 segment on n3',
  ],
  [
    'a stale metadata file',
    [{ action: 'omit_metadata' }],
    'malachi diagnose',
    false,
    'First omit the supplied metadata',
  ],
  [
    'a wrong owner',
    [{ action: 'chown_raft', commands: [['chown', 'x']] }],
    'chown x && malachi diagnose',
    false,
    "First give the files to the node's user",
  ],
])('the next command for %s', (_, steps, command, dataLoss, reason) => {
  expect(advise(steps).next).toEqual([
    { command, dataLoss, reason: `${reason}. Then diagnose again.` },
  ]);
});

test.each<[string, Draft[]]>([
  ['only a diagnosis remains', []],
  ['the operator has to wait', [SETTLE, { action: 'await_seal' }]],
  ['the operator has to edit a file', [{ action: 'omit_metadata', clusterFile: 'cluster.json' }]],
])('there is no next command if %s', (_, steps) => {
  expect(advise(steps).next).toEqual([]);
});

test('the steps and their undo run from this host, without copying files', () => {
  expect(advise([{ action: 'copy', files: [] }, SET_ASIDE]).operatorSteps).toMatchObject([
    { number: 1, host: null, choices: [{ host: null, commands: [['ssh', 'n3', 'mv', 'b', 'a']] }] },
    { number: 2, action: 'diagnose', choices: [] },
  ]);
});
