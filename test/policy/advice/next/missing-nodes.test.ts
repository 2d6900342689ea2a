import { expect, test } from 'vitest';
import type { CommandCall } from '../../../../src/policy/commands/command-call.js';
import { addingTargets, includingNodes } from '../../../../src/policy/advice/next/missing-nodes.js';

const DIAGNOSE: CommandCall = { name: 'diagnose' };

test('adds local targets as nodes, without a warning', () => {
  const [added] = addingTargets(DIAGNOSE, { local: ['v/n2'], remote: ['n2:/v'] }, 'Include n2.');
  expect(added).toMatchObject({
    commands: [{ options: [{ flag: '--node', target: { text: 'v/n2' } }] }],
    dataLoss: false,
    reason: 'Include n2.',
  });
});

test('adds no target to a cluster file, whose nodes it would replace', () => {
  const options = [{ flag: '--node', value: 'n1=v/n1/log', cluster: 'cluster.json' }];
  const call = { ...DIAGNOSE, options };
  expect(addingTargets(call, { local: ['v/n2'], remote: ['n2:/v'] }, 'Include n2.')).toMatchObject([
    { commands: [call], dataLoss: false, reason: 'Include n2. Update the cluster file first.' },
  ]);
});

test.each([
  [['n2'], 'Include n2.', 'the disk of n2 is permanently lost'],
  [['n2', 'n3'], 'Include n2 and n3.', 'the disks of n2 and n3 are permanently lost'],
])('offers guessed hosts for %j, and then to go on without them', (nodes, purpose, condition) => {
  const remote = nodes.map((node) => `${node}:/v`);
  const [include, omit] = includingNodes(DIAGNOSE, nodes, { local: null, remote });
  expect(include?.reason).toContain(`${purpose} The HOST:PATH targets are guessed`);
  expect(omit?.reason).toContain(condition);
});
