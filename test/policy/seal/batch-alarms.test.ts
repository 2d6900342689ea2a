import { expect, test } from 'vitest';
import { batchAlarms, type BatchReading } from '../../../src/policy/seal/batch-alarms.js';

const PEER = { segment: 's0', replica: 'n1', finding: 'short' } as const;
const STOPPED = { ...PEER, replica: 'n3' };
const QUIET = { peers: ['n1', 'n2'], selected: [], refused: [], unresolved: [], errors: [] };

test.each<[string, Partial<BatchReading>, string[]]>([
  ['overruns', { selected: [PEER, STOPPED] }, ['selected s0/n1']],
  ['short copies', { unresolved: [PEER, STOPPED] }, ['short s0/n1']],
  ['a refusal', { refused: [STOPPED] }, ['refused s0/n3']],
  ['an error', { errors: [{ path: 's0', code: 'ENOENT' }] }, ['ENOENT s0']],
  ['a stopped cluster', { peers: [], refused: [STOPPED] }, []],
])('lists the findings to confirm, given %s', (_, reading, expected) => {
  expect(batchAlarms({ ...QUIET, ...reading })).toEqual(expected);
});
