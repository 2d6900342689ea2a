import { expect, test } from 'vitest';
import { parseGroupName } from '../../../../src/policy/raft/salvage/group-name.js';

test.each(['malachi_log', 'x', 'eu-1.log@prod', 'x'.repeat(255)])('accepts %s', (name) => {
  expect(parseGroupName(name)).toBe(name);
});

test.each(['', 'a b', 'log/', '/log', 'x'.repeat(256), 'log_vn_3', 'Elixir.Malachi.LogUsers'])(
  'rejects %j',
  (name) => {
    expect(() => parseGroupName(name)).toThrow(/--raft-group: expected .* unsharded cluster/);
  },
);
