import { expect, test } from 'vitest';
import { USERS_GROUP } from '../../../src/format/raft/groups.js';
import { startRefusal, type RebuildResult } from '../../../src/policy/raft-merge/check-start.js';
import { SALVAGE } from '../../../src/policy/raft-merge/histories.js';

const forbidden = (causes: object = {}, findings: readonly string[] = []) => ({
  start: {
    order: { kind: 'forbidden', unreadable: [], withoutMajority: [], conflicts: [], ...causes },
    findings: findings.map((message) => ({ path: 'ra', message })),
  } as const,
});
const groups = (entries: number, group = 'log') => ({
  groups: [
    { group, entries },
    { group: USERS_GROUP, entries: 4 },
  ],
});
const USUAL: RebuildResult = { ...forbidden(), ...groups(9), hasSegments: true, isSalvage: false };

test.each([{ kind: 'together' }, { kind: 'staged', first: ['n1'], later: ['n2'] }] as const)(
  'accepts a result with the start order $kind',
  (order) => expect(startRefusal({ ...USUAL, start: { order, findings: [] } })).toBeNull(),
);

test.each<[string, Partial<RebuildResult>, string, boolean]>([
  ['no entry and no segment', { ...groups(0), hasSegments: false }, 'nothing to rebuild', false],
  ['no entry', groups(0), 'would still forbid a start. Give', true],
  ['no segment', { hasSegments: false }, 'would still forbid a start. Give', false],
  ['a finding', forbidden({ withoutMajority: ['log'] }, ['no ring']), 'start: no ring. Give', true],
  ['no majority', forbidden({ withoutMajority: ['log'] }), 'current state for log. Give', true],
  ['an unlisted segment', forbidden({ forgotten: ['t-r0-s0'] }), 'not list t-r0-s0. Give', true],
  ['salvaged state', { isSalvage: true }, 'would still forbid', false],
  ['vnodes', groups(9, 'log_vn_0'), 'would still forbid', false],
])('refuses a forbidden result with %s', (_, result, text, offersSalvage) => {
  const refusal = startRefusal({ ...USUAL, ...result });
  expect(refusal?.message).toContain(text);
  expect(refusal).toMatchObject({ code: 'ERAFT' });
  expect(JSON.stringify(refusal).includes(SALVAGE.reason)).toBe(offersSalvage);
});
