import { expect, test } from 'vitest';
import { commandArgv } from '../../../../src/policy/commands/command-call.js';
import type { Obstacle } from '../../../../src/policy/raft/salvage/refusal.js';
import { setAsideCommands } from '../../../../src/policy/raft/salvage/set-aside.js';

const offers = (obstacle: Obstacle) =>
  setAsideCommands(obstacle, {
    volumes: [
      { node: 'n1', root: '/1/log', segments: ['a-r0-s0', 'a-r0-s1', 'b-r0-s0', 'foreign'] },
      { node: 'n2', root: '/2/log', segments: ['a-r0-s1', 'c-r0-s0', 'c-r1-s0'] },
    ],
    salvage: { name: 'diagnose' },
    run: 'T',
    onHost: (node, command) => ['ssh', node, ...commandArgv(command)],
  });

const TOPIC = ['/1/log/a-r0-s0', '/1/log/a-r0-s1', '/2/log/a-r0-s1'];

test.each<[Obstacle, string[][]]>([
  [{ topic: 'a' }, [TOPIC]],
  [{ segment: 'a-r0-s1' }, [TOPIC.slice(1), TOPIC]],
  [{ segment: 'a-r0-s9' }, [TOPIC]],
  [{ segment: 'foreign' }, [['/1/log/foreign']]],
  [{ topic: 'absent' }, []],
  [{ topic: 'c', laterFrom: 1 }, [['/2/log/c-r0-s0']]],
])('offers to move the fewest copies first for %j', (obstacle, moved) => {
  expect(offers(obstacle).map(({ command }) => command.match(/\/\d\/log\/\S+/g))).toEqual(moved);
});

test('moves each copy on its host, names the loss and the destination, and salvages again', () => {
  const [offer] = offers({ topic: 'a' });
  expect(offer?.command).toMatch(/ssh n2 mv \S+ \/2\/[^/]+\/set-aside\/T\S* && malachi diagnose$/);
  expect(offer?.reason).toMatch(/topic a \(2 segments\).+set-aside\/T on each volume/);
  expect(offer?.dataLoss).toBe(true);
});
