import { expect, test } from 'vitest';
import { SurvivingLog } from '../../../src/control-plane/raft/surviving-log.js';
import { HashCache } from '../../../src/format/raft/entry-hash.js';
import type { Survivor } from '../../../src/policy/raft-merge/histories.js';
import { mergeGroup } from '../../../src/policy/raft-merge/merge-group.js';

const VOTERS = ['n0', 'n1', 'n2'];

/** @param terms the term of each entry, one digit each. */
function member(terms: string, at: number): Survivor {
  const log = new SurvivingLog(0, new HashCache());
  for (const { 0: digits, index } of terms.matchAll(/(\d)\1*/g)) {
    const { length } = digits;
    const run = { first: index + 1, length, term: Number(digits[0]), path: 'log', epoch: 0 };
    log.runs.push({
      ...run,
      isElection: true,
      version: 0,
      change: null,
      commands: length - 1,
      hashes: new Int32Array(length),
    });
  }
  const config = { bytes: Buffer.alloc(0), voters: VOTERS, settings: '' };
  return {
    node: `n${at}`,
    uid: `uid${at}`,
    group: 'log',
    isRegistered: true,
    log,
    snapshot: null,
    term: 0,
    applied: 1,
    config,
  };
}

test.each([
  ['the longest tail of one term', ['11', '1111', '111'], '1111'],
  ["a new leader's log, not an old leader's longer tail", ['111111', '1122', '112'], '1122'],
  ['the same in another order', ['112', '1122', '111111'], '1122'],
  ['the highest term, even on one member', ['12222', '12222', '123'], '123'],
])('keeps %s', (_, logs, merged) => {
  const members = logs.map(member);
  const { pieces } = mergeGroup(members, [members]);
  expect(
    pieces.map(({ run, first, last }) => `${run.term}`.repeat(last - first + 1)).join(''),
  ).toBe(merged);
});
