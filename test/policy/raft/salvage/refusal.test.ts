import { expect, test } from 'vitest';
import { RefusedError } from '../../../../src/errors.js';
import {
  isRaftRefusal,
  refuseSalvage,
  refuseSegment,
} from '../../../../src/policy/raft/salvage/refusal.js';

test('a refusal gives its reason, and advises a backup', () => {
  expect(refuseSalvage('it is sharded').message).toMatch(
    /it is sharded\. Restore ra\/ from a backup/,
  );
});

test('the refusal of a segment advises moving that segment', () => {
  expect(refuseSegment('orders-r0-s0', 'is odd').message).toMatch(
    /orders-r0-s0 is odd\. .* move orders-r0-s0 out of every log directory/,
  );
});

test('only a refusal with the code ERAFT is about the Raft state', () => {
  const errors = [
    refuseSalvage('it is sharded'),
    new RefusedError('EBUSY', 'in use'),
    Object.assign(new Error('other'), { code: 'ERAFT' }),
  ];
  expect(errors.map(isRaftRefusal)).toEqual([true, false, false]);
});
