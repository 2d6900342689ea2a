import { describe, expect, test } from 'vitest';
import { LEASE_GROUP } from '../../../../src/format/raft/groups.js';
import {
  SALVAGE,
  chooseRaftHistory,
  countCommands,
  hasCommands,
  historiesOf,
  nodesOf,
  refuseRebuild,
  relationOf,
  salvageIfPossible,
} from '../../../../src/policy/raft/merge/histories.js';
import {
  snapshotAt,
  survivor,
  survivors,
  type SurvivorSpec,
} from '../../../helpers/raft/survivors.js';

type Spec = SurvivorSpec | string;
const SNAPSHOT = { snapshot: snapshotAt(3) };

test.each<[string, Spec, Spec, ReturnType<typeof relationOf>]>([
  ['a log and its prefix', 'AaaBb', 'Aa', 'shared'],
  ['one common entry', 'Aa.', '.aa', 'shared'],
  ['a tail that a later leader replaced', 'Aaaa', 'AaBb', 'shared'],
  ['no common index', 'Aa..', '..aa', 'unknown'],
  ['only different terms after entry 1', '.aa', '.Bb', 'unknown'],
  ['an empty log', 'Aa', '', 'unknown'],
  ['equal terms with other entries', 'Aa', { log: 'Aa', origin: 1 }, 'contradictory'],
  ['one different entry at the end', 'AaBb', { log: 'AaBb', altered: [4] }, 'contradictory'],
  ['different first entries', 'Aa', 'Bb', 'contradictory'],
  ['snapshots at one position', SNAPSHOT, SNAPSHOT, 'shared'],
  ['snapshots of different terms', SNAPSHOT, { snapshot: snapshotAt(3, 2) }, 'unknown'],
  ['snapshots at different indexes', SNAPSHOT, { snapshot: snapshotAt(4) }, 'unknown'],
  ['a snapshot and its last entry', SNAPSHOT, 'Aaa', 'shared'],
  ['a snapshot and an entry of another term', SNAPSHOT, 'AaB', 'unknown'],
  ['a snapshot and a shorter log', SNAPSHOT, 'Aa', 'unknown'],
])('relates members with %s', (_, first, second, relation) => {
  const [a, b] = [survivor(first), survivor(second)];
  expect([relationOf(a, b), relationOf(b, a)]).toEqual([relation, relation]);
});

test('a corrupt term of the first entry is no contradiction', () => {
  const [a, b] = [survivor('A'), survivor('B')];
  b.log.runs[0]?.hashes.set(a.log.runs[0]?.hashes ?? []);
  expect(relationOf(a, b)).toBe('unknown');
});

test.each<[string, Spec[], string[]]>([
  ['joins prefixes of one log', ['Aa', 'Aaaa', 'A'], ['n2 n1 n3']],
  ['joins members through a third', ['Aaa...', '....aa', '..aaa'], ['n1 n3 n2']],
  ['separates members without a common entry', ['Aa', '..aaa'], ['n2', 'n1']],
  ['separates origins', [{ log: 'Aaa', origin: 1 }, 'Aa', 'A'], ['n1', 'n2 n3']],
  [
    'separates a member that contradicts any other',
    ['Aaaa', '..aaaa', { log: 'Aa...a', altered: [6] }],
    ['n1 n2', 'n3'],
  ],
])('%s, longest first', (_, specs, histories) => {
  const found = historiesOf(survivors(specs));
  expect(found.map((history) => history.map(({ node }) => node).join(' '))).toEqual(histories);
});

test.each<[Spec[], number, boolean]>([
  [['AB', ''], 0, false],
  [['A', 'AaBbb', 'Aa'], 3, true],
  [['A', SNAPSHOT], 0, true],
])('counts the commands of the longest log of %j', (specs, commands, isUsed) => {
  const history = survivors(specs);
  expect([countCommands(history), hasCommands(history)]).toEqual([commands, isUsed]);
});

test('lists each node of a history once, sorted', () => {
  expect(nodesOf(survivors([{ node: 'b' }, { node: 'a' }, { node: 'b' }]))).toEqual(['a', 'b']);
});

describe('choosing a history', () => {
  const UNUSED = { log: 'A', isRegistered: false };
  const ON_N1 = { log: 'Aa', node: 'n1' };

  test.each<[string, Spec[], string[], number | null]>([
    ['keeps the only one with commands', ['ABC', 'Aa'], [], 1],
    ['never keeps an empty one beside commands', ['ABC', 'Aa'], ['n1/U1'], 1],
    ['does not decide by length or names.dets', ['Aaaa', { ...UNUSED, log: 'Aa' }], [], null],
    ['follows a node', ['Aa', 'Aa'], ['n2'], 1],
    ['ignores a choice for another group', ['Aa', 'Aa'], ['n3/U9', 'n2'], 1],
    ['asks again if the node has both', ['Aa', ON_N1], ['n1'], null],
    ['asks again if both are chosen', ['Aa', 'Aa'], ['n1', 'n2'], null],
    ['follows a uid', ['Aa', ON_N1], ['n1/U2'], 1],
    ['prefers a uid to a node', ['Aa', 'Aa'], ['n1', 'n2/U2'], 1],
    ['prefers a registered member among empty ones', [UNUSED, 'A', UNUSED], [], 1],
    ['prefers a member with an election among empty ones', ['', 'A'], [], 1],
    ['keeps the first of equal empty ones', ['A', 'A'], [], 0],
  ])('%s', (_, specs, choices, at) => {
    const histories = survivors(specs).map((member) => [member]);
    expect(chooseRaftHistory(histories, choices)).toBe(at === null ? null : histories[at]);
  });

  test('follows any node of a history', () => {
    const members = survivors(['Aa', 'Aa', 'Aa']);
    const histories = [members.slice(0, 1), members.slice(1)];
    expect(chooseRaftHistory(histories, ['n3'])).toBe(histories[1]);
  });
});

test.each<[string, string[], Spec[], boolean]>([
  ['a plain log', ['log'], ['Aa'], true],
  ['a vnode', ['log', 'log_vn_0'], ['Aa'], false],
  ['a lease', ['log', LEASE_GROUP], ['Aa'], false],
  ['a snapshot', ['log'], ['Aa', SNAPSHOT], false],
  ['a membership change', ['log'], ['Aa', { log: 'Aa', changes: { 2: ['n1'] } }], true],
  ['a deleted group', ['log'], [{ log: 'Aa', changes: { 2: 'deleted' } }], false],
])('offers a salvage only if it can work: %s', (_, groups, specs, isOffered) => {
  expect(salvageIfPossible(groups, survivors(specs)).remedies).toEqual(isOffered ? [SALVAGE] : []);
});

test('offers a salvage, as a data loss, for a group without members', () => {
  expect(salvageIfPossible(['log']).remedies).toMatchObject([
    {
      options: [{ flag: '--salvage-raft' }],
      dataLoss: true,
      reason: expect.stringContaining('Plan a salvage') as string,
    },
  ]);
});

test.each([
  [undefined, ''],
  [{ remedies: [] }, ''],
  [{ remedies: [SALVAGE] }, '. DATA LOSS: otherwise plan with --salvage-raft'],
])('a refusal mentions a salvage only if that is a remedy: %j', (waysOn, advice) => {
  const { code, exitCode, message } = refuseRebuild('why', waysOn);
  expect([code, exitCode]).toEqual(['ERAFT', 4]);
  expect(message).toBe(`refused to rebuild the Raft state: why${advice}`);
});
