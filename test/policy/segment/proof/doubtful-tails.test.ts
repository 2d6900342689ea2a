import { expect, test } from 'vitest';
import { runCooperatively } from '../../../../src/engine/runtime/event-loop.js';
import { findDoubtfulTails } from '../../../../src/policy/segment/proof/doubtful-tails.js';
import { DELETED, evidenceOf, TARGET } from '../../../helpers/records/lettered-copies.js';

/** Returns the first offset of each copy's tail, or `-` if it has none. */
async function tailsOf(copies: string, leftovers: number[], changes: object = {}) {
  const replicas = [...copies.split(' ').keys()].slice(0, 3).map((source) => ({ source }));
  const tails = await runCooperatively(
    findDoubtfulTails(evidenceOf(copies), replicas, new Set(leftovers), { ...TARGET, ...changes }),
  );
  return copies
    .split(' ')
    .map((_, source) => tails.get(source) ?? '-')
    .join(' ');
}

test.each([
  ['no copy was healed', 'eeeeee LLL LLL', '- - -'],
  ['one copy was healed', 'eeeeee LLLeee LLL', '3 3 -'],
  ['a lagging copy was partly healed', 'eeeeee LLLeee LLee', '2 3 2'],
  ['the last live record is backdated', 'eeeeee LLleee LLl', '3 3 -'],
  ['a live record follows the shared ones', 'eeeeee LLLeeL LLL', '- - -'],
  ['it is corrupt where a tail begins', 'eee?ee LLLeee LLL', '3 3 -'],
  ['it is corrupt at the last live record', 'ee?eee LLLeee LLL', '3 3 -'],
  ['it is corrupt at a newer record of a tail', 'eeee?e LLLeEe LLL', '3 3 -'],
  ['it is corrupt at an earlier backdated record', 'e?eeee LlL LlL', '- - -'],
  ['it is corrupt at the last backdated record', 'ee?eee LLl LLl', '- 2 2'],
  ['it has lost its last records', 'eeee LLLeee LLL', '3 3 -'],
  ['only a donor was healed', 'eeeeee LLL LLL LLLeee', '3 - - 3'],
  ['a plan has repaired one healed copy', 'eeeeee LLL___ LLLeee', '3 - 3'],
  ['a plan has repaired the other copies', 'eeeeee LLL___ LLL___', '- - -'],
])('the tails if the primary is a leftover, and %s', async (_, copies, expected) => {
  expect(await tailsOf(copies, [0])).toBe(expected);
});

test.each([
  ['all copies agree on backdated records', 'llllll llllll llllll', '- - -'],
  ['healing appended newer records to the primary', 'eeeLLL LLLLLL LLL', '- - -'],
  ['a copy has diverged', 'lllll? lllddd llllll', '- - -'],
  ['a healed copy has no majority', 'eeeeee LLLeee', '0 3'],
  ['the shared records have mixed times', 'eeeeEe LLLeEe LLL', '0 3 -'],
  ['only a donor was healed', 'eeeeee LLL  LLLeee', '0 - - 3'],
  ['the primary has lost its copy', ' LLLeee LLL', '- 3 -'],
  ['the primary has lost a copy of backdated records', ' llllll lll', '- - -'],
  ['a live primary ends in backdated records', 'LLLlll LLLlll LLL', '- - -'],
  ['the last backdated record of a live primary is corrupt', 'LLLll? LLLlll LLLlll', '- - -'],
  ['no record of the primary is intact', '?????? LLLeee LLL', '- 3 -'],
  ['a plan has replaced the leftover', 'LLL___ LLLeee LLL', '- 3 -'],
  ['a backup has old records for placeholders', 'LLL___ LLL___ LLL___ LLLLee', '- - - 4'],
  ['a backup has newer records for placeholders', 'LLL___ LLL___ LLL___ LLLLLL', '- - - -'],
  ['a backup has an old record for an earlier placeholder', 'L_LLLL L_LLLL L_LLLL Ll', '- - - -'],
])('the tails if no copy is a known leftover, and %s', async (_, copies, expected) => {
  expect(await tailsOf(copies, [])).toBe(expected);
});

test('a follower that is a leftover raises no question about a backdated primary', async () => {
  expect(await tailsOf('llllll eeelll llllll', [1])).toBe('- - -');
});

test.each([
  ['an active segment', { seal: null }],
  ['a name that is new', { earlier: [] }],
  ['a seal of another size than the deleted one', { earlier: [{ ...DELETED, byteSize: 50n }] }],
])('%s has no doubtful tails', async (_, changes) => {
  expect(await tailsOf('eeeeee LLLeee LLL', [0], changes)).toBe('- - -');
});

test.each([
  ['LLLlll LLLlll', '- -'],
  ['LLLeee LLL', '3 -'],
  ['LLLeee LLeeee', '3 2'],
  ['LL?eee LLeeee', '2 2'],
])('if the primary was not given, %s have the tails %s', async (copies, expected) => {
  expect(await tailsOf(copies, [], { primary: 'n9' })).toBe(expected);
});
