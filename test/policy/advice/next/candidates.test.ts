import { expect, test } from 'vitest';
import type { Command, CommandCall } from '../../../../src/policy/commands/command-call.js';
import { rank } from '../../../../src/policy/advice/next/candidates.js';

/** Each option is `FLAG` or `FLAG VALUE`. */
const diagnose = (...options: string[]): CommandCall => ({
  name: 'diagnose',
  options: options.map((text) => {
    const [flag = '', value] = text.split(' ');
    return value === undefined ? { flag } : { flag, value };
  }),
});
const candidate = (reason: string, dataLoss: boolean, ...commands: Command[]) => ({
  commands,
  dataLoss,
  reason,
});

test('puts lossless alternatives first, keeps their order, and drops repeated ones', () => {
  const candidates = [
    candidate('a', true, diagnose('--a')),
    candidate('b', false, diagnose('--b')),
    candidate('again', false, diagnose('--a')),
    candidate('c', true, diagnose('--c')),
    candidate('d', false, diagnose('--d')),
  ];
  expect(rank(candidates, null).map(({ reason }) => reason)).toEqual(['b', 'd', 'a', 'c']);
});

const JUST_RUN = ['--quick', '--fill-lost a', '--trust-metadata b'];

test.each<[string, Command[], number]>([
  ['leaves out the same command', [diagnose(...JUST_RUN)], 0],
  ['leaves out its options in another order', [diagnose(...JUST_RUN.toReversed())], 0],
  ['leaves out a repeated option', [diagnose(...JUST_RUN, '--fill-lost a')], 0],
  ['keeps the same command after a correction', [['chown', 'x'], diagnose(...JUST_RUN)], 1],
  ['keeps a choice for another segment', [diagnose(...JUST_RUN, '--fill-lost c')], 1],
  ['keeps a second choice for the same segment', [diagnose(...JUST_RUN, '--fill-lost b')], 1],
])('after a diagnosis, %s', (_, commands, length) => {
  expect(rank([candidate('', true, ...commands)], diagnose(...JUST_RUN))).toHaveLength(length);
});

test('stops the line if another program fails, but not if malachi exits 1', () => {
  const line = candidate('', false, ['chown', 'x y'], { name: 'settle' }, diagnose());
  expect(rank([line], null)[0]?.command).toBe("chown 'x y' && malachi settle; malachi diagnose");
});

test('leaves out the diagnosis that was just run, whatever the order of its targets', () => {
  const of = (...operands: string[]): CommandCall => ({ name: 'diagnose', operands });
  expect(rank([candidate('', false, of('b', 'a'))], of('a', 'b'))).toEqual([]);
});
