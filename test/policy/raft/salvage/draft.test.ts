import { expect, test } from 'vitest';
import { decodeCommand, newCommand } from '../../../../src/control-plane/raft/command-shapes.js';
import { DraftLog } from '../../../../src/policy/raft/salvage/draft.js';
import { survivorsOf } from '../../../helpers/raft/salvage-notation.js';

function replay(log: string, version = 0): DraftLog {
  const draft = Object.assign(new DraftLog(0n), { version });
  for (const command of survivorsOf(log).commands) {
    draft.index = command.index;
    draft.apply(command);
  }
  return draft;
}

test.each([
  [10, false],
  [11, true],
])('at machine version %i, a hold takes effect: %s', (version, isHeld) => {
  expect(replay('create, hold', version).state.topics.get('orders')).toMatchObject({ isHeld });
});

test('refuses the split of an active segment even at machine version 0', () => {
  expect(replay('create, register s0 0, split r0').state.ranges.size).toBe(1);
});

test('refuses the salvage for a malformed command', () => {
  expect(() => replay('create, register s0 nil')).toThrow(
    /refused to salvage .* entry 2 cannot be decoded: expected an unsigned integer/,
  );
});

test('a replacement has the place and the time of its survivor, after the insertions that it needs', () => {
  const draft = new DraftLog(0n, 8);
  for (const index of [1, 2, 3, 4]) {
    draft.index = index;
    draft.insert('orders', `before ${index}`, newCommand.openGroup('orders', 'billing'));
  }
  const raw = newCommand.setRangeStarts('orders', []);
  draft.replace({ ...decodeCommand(raw), ...raw, index: 3, time: 7n }, 'orders', raw);
  expect(draft.insertions.map(({ subject, time }) => [subject, time])).toEqual([
    ['before 1', 0n],
    ['before 2', 0n],
    ['before 3', 0n],
    ['orders', 7n],
    ['before 4', 0n],
  ]);
});

test('a refused purge is recognized although an earlier one was accepted', () => {
  const log = 'create, register s0 0, seal s0 5, purge r0 2, purge r0 9';
  const draft = replay(log, 12);
  const refused = survivorsOf(log).commands.filter((command) => draft.hasRefusedPurge(command));
  expect(refused.map(({ index }) => index)).toEqual([5]);
});
