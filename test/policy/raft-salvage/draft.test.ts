import { expect, test } from 'vitest';
import { DraftLog } from '../../../src/policy/raft-salvage/draft.js';
import { survivorsOf } from '../../helpers/raft/salvage-notation.js';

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
