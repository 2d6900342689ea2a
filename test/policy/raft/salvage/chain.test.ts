import { expect, test } from 'vitest';
import {
  electionsIn,
  gapsIn,
  survivingPieces,
  versionSteps,
} from '../../../../src/policy/raft/salvage/chain.js';
import { withVersions } from '../../../helpers/raft/salvage-members.js';
import { survivor, survivors, type SurvivorSpec } from '../../../helpers/raft/survivors.js';

/** The term of each entry in the result as a letter, and `_` for a missing entry. */
function chainOf(members: (SurvivorSpec | string)[]): string {
  return survivingPieces(survivors(members)).reduce(
    (text, { run, first, last }) =>
      text.padEnd(first - 1, '_') + (run.term + 9).toString(36).repeat(last - first + 1),
    '',
  );
}

test.each<[string, (SurvivorSpec | string)[], string]>([
  ['is empty without entries', [''], ''],
  ['has a complete log', ['AaBb'], 'aabb'],
  ['continues past gaps', ['A.a.a..a'], 'a_a_a__a'],
  ['may lack its start', ['..aa'], '__aa'],
  ['combines the members', ['Aa', '___a', '_____a'], 'aa_a_a'],
  ['drops the tail that a later term replaced', ['Aaaaa', 'AaB'], 'aab'],
  ['has an earlier term if its member also has the next entry', ['Aa.b'], 'aa_b'],
  ['lacks an earlier term that may have been overwritten', ['Aa', '___b'], '___b'],
  ['lacks it if its member has another next entry', ['Aa_a', '___b'], '___b'],
  ['has an earlier term that was applied', [{ log: 'Aa', applied: 2 }, '___b'], 'aa_b'],
  ['has it only as far as it was applied', [{ log: 'Aaaa', applied: 2 }, '_____b'], 'aa___b'],
  ['has the same term from any member', ['_Bb', '____b'], '_bb_b'],
  [
    'has the term of an applied entry from any member',
    ['A', { log: '__a', applied: 3 }, '____b'],
    'a_a_b',
  ],
  ['prefers the higher of two terms', [{ log: 'Aa', applied: 2 }, 'ABC'], 'abc'],
  ['prefers it in either order', ['ABC', { log: 'Aa', applied: 2 }], 'abc'],
  ['never has a later term before an earlier one', [{ log: '_B', applied: 2 }, '__aC'], '__ac'],
  ['skips a gap up to which a member has applied', [{ log: 'A__a', applied: 3 }], 'a__a'],
])('the chain %s', (_, members, expected) => {
  expect(chainOf(members)).toBe(expected);
});

test.each([
  ['AaBb', []],
  ['.a', [{ first: 1, last: 1 }]],
  [
    'Aa..a.a',
    [
      { first: 3, last: 4 },
      { first: 6, last: 6 },
    ],
  ],
])('finds the gaps in %s', (log, gaps) => {
  expect(gapsIn(survivingPieces([survivor(log)]))).toEqual(gaps);
});

test('a piece has an election only if it starts with one', () => {
  const pieces = survivingPieces([withVersions(survivor('Aa|aBbCc'), [1, 2, 3])]);
  const trimmed = pieces.map((piece) => (piece.first === 4 ? { ...piece, first: 5 } : piece));
  expect(electionsIn(trimmed)).toEqual([
    { index: 1, version: 1 },
    { index: 6, version: 3 },
  ]);
});

test.each<[string, string, number[], Record<number, number>]>([
  ['never to 0', 'Aa', [0], {}],
  ['at each election with a higher version', 'ABCDE', [1, 1, 3, 2, 4], { 1: 1, 3: 3, 5: 4 }],
  ['at a gap to that of the next election', 'Aa.aBC', [1, 2, 3], { 1: 1, 3: 2, 6: 3 }],
  ['at a later gap to the highest known', 'Aa.a.a', [1], { 1: 1, 3: 9 }],
])('the machine version rises %s', (_, log, versions, steps) => {
  expect(versionSteps(survivingPieces([withVersions(survivor(log), versions)]), 9)).toEqual(
    Object.entries(steps).map(([index, version]) => ({ index: Number(index), version })),
  );
});
