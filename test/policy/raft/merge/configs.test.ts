import { expect, test } from 'vitest';
import {
  configFor,
  newConfig,
  parseConfig,
  sharedSettings,
} from '../../../../src/format/raft/config.js';
import { USERS_GROUP } from '../../../../src/format/raft/groups.js';
import {
  agreedConfig,
  derivedConfig,
  usualVoters,
} from '../../../../src/policy/raft/merge/configs.js';
import { configOf, survivor, survivors, VOTERS } from '../../../helpers/raft/survivors.js';

const [USUAL, ODD] = [configOf(), configOf(VOTERS, 'odd')];
const [PAIR, REVERSED] = [configOf(['n1', 'n2']), configOf(VOTERS.toReversed())];

test.each<[string, (typeof USUAL | null)[], boolean, string | undefined]>([
  ['the only readable file', [null, ODD, null], true, 'U2'],
  ['two of three', [ODD, USUAL, USUAL], true, 'U2'],
  ['neither of two that differ', [ODD, USUAL, null], false, undefined],
  ['neither of two with different members', [PAIR, USUAL], true, undefined],
  ['a file despite its members, after a membership change', [PAIR, USUAL], false, 'U1'],
  ['a file despite the order of its members', [REVERSED, USUAL], true, 'U1'],
  ['nothing if no file is readable', [null], true, undefined],
])('the majority of config files is %s', (_, configs, comparesVoters, uid) => {
  const members = survivors(configs.map((config) => ({ config })));
  expect(agreedConfig(members, comparesVoters)?.uid).toBe(uid);
});

test.each([
  ['first', '#{', '#{membership => promotable,\n  '],
  ['in the middle', '  uid', '  membership => promotable,\n  uid'],
  ['last', '}.', ',\n  membership =>\n      non_voter}.'],
])('neither compares nor copies the key membership if it is %s', (_, text, replacement) => {
  const original = newConfig('log', 'Machine', VOTERS, 'U1');
  const admitted = Buffer.from(original.toString().replace(text, replacement));
  expect([original, admitted].map((bytes) => parseConfig(bytes, 'U1').isAdmitted)).toEqual([
    false,
    true,
  ]);
  expect(sharedSettings(admitted)).toBe(sharedSettings(original));
  expect(configFor(admitted, 'U1', 'U2', 'n2')).toEqual(configFor(original, 'U1', 'U2', 'n2'));
});

test('derives a config file that ra can resume', () => {
  const uid = 'NEW_ElixirMalachiLogUsers';
  const model = derivedConfig(USERS_GROUP, VOTERS);
  const bytes = model?.config.bytes ?? Buffer.alloc(0);
  expect(parseConfig(bytes, uid)).toMatchObject({
    config: { group: USERS_GROUP, voters: VOTERS, machine: 'Elixir.Malachi.Auth.UserMachine' },
    fault: null,
  });
  expect(model).toMatchObject({ uid, config: { voters: VOTERS, settings: sharedSettings(bytes) } });
});

test.each([
  ['an unknown state machine', 'Elixir.Other', VOTERS],
  ['a vnode, whose members are not all nodes', 'log_vn_0', VOTERS],
  ['unknown members', 'log', []],
])('derives no config file for %s', (_, group, voters) => {
  expect(derivedConfig(group, voters)).toBeUndefined();
});

test.each<[string, (typeof USUAL | null)[], string[]]>([
  ['the majority, in any order', [PAIR, REVERSED, USUAL], VOTERS],
  ['those of the readable files', [null, null, PAIR], ['n1', 'n2']],
  ['unknown after a tie', [PAIR, USUAL], []],
  ['unknown without a file', [null], []],
])('the usual voters are %s', (_, configs, voters) => {
  expect(usualVoters(survivors(configs.map((config) => ({ config }))))).toEqual(voters);
});

test.each(['log_vn_0', 'Elixir.Other', undefined])('the usual voters ignore group %s', (group) => {
  expect(usualVoters([survivor({}), { ...survivor({ config: PAIR }), group }])).toEqual(VOTERS);
});
