import { expect, test } from 'vitest';
import { USERS_GROUP } from '../../../../src/format/raft/groups.js';
import type { History } from '../../../../src/policy/raft/merge/histories.js';
import {
  historyChoices,
  type HistoryContents,
} from '../../../../src/policy/raft/merge/history-choices.js';
import { snapshotAt, survivors, type SurvivorSpec } from '../../../helpers/raft/survivors.js';

const STORED = new Set(['s1', 's2', 's3']);

/** One history for each member. Its uid is the group's name. */
const apart = (group: string, specs: readonly SurvivorSpec[]): History[] =>
  survivors(specs.map((spec) => ({ log: 'Aa', group, uid: group, ...spec }))).map((one) => [one]);

function choices(groups: History[][], contents: Record<string, HistoryContents> = {}) {
  return historyChoices(groups, ([one]) => contents[String(one?.node)] ?? null, STORED);
}

const valuesOf = (...args: Parameters<typeof choices>): string[] =>
  choices(...args).map(({ options }) => options.map(({ value }) => value).join(' '));

test.each<[string, string[], string[], string[]]>([
  ['the most segments on disk', ['s1', 's2'], ['s3', 'gone', 'gone too'], ['n1/log', 'n2/log']],
  ['the most segments, in any order', ['s1'], ['s2', 's3'], ['n2/log', 'n1/log']],
  ['the most commands, after a tie', ['s1'], ['s2'], ['n2/log', 'n1/log']],
])('puts first the history with %s', (_, n1, n2, order) => {
  const contents = { n1: { topics: [], segments: n1 }, n2: { topics: [], segments: n2 } };
  expect(valuesOf([apart('log', [{}, { log: 'Aaa' }])], contents)).toEqual(order);
});

test('orders histories that cannot be decoded by their commands', () => {
  const group = apart('log', [{ log: 'Aaa' }, {}, { log: 'Aaaa' }]);
  expect(valuesOf([group])).toEqual(['n3/log', 'n1/log', 'n2/log']);
});

test.each([
  ['the metadata group', 'log', 'n1/log n1/Elixir.A'],
  ['the first group, if none has topics', 'Elixir.B', 'n1/Elixir.A n1/Elixir.B'],
])('offers a choice for each history of %s', (_, second, values) => {
  expect(valuesOf([apart('Elixir.A', [{}]), apart(second, [{}])])).toEqual([values]);
});

test.each<[string, (bigint | undefined)[], string]>([
  ['an earlier start', [10n, 99n, 102n], 'n2'],
  ['a later start', [98n, 101n, 500n], 'n2'],
  ['the first of two equally close', [99n, 101n], 'n1'],
  ['a known start', [undefined, 9000n], 'n2'],
  ['the first, if no start is known', [undefined, undefined], 'n1'],
])('pairs a history with the closest in time: %s', (_, starts, node) => {
  const others = starts.map((startedAt) => (startedAt === undefined ? {} : { startedAt }));
  const groups = [apart('log', [{ startedAt: 100n }]), apart(USERS_GROUP, others)];
  expect(valuesOf(groups)).toEqual([`n1/log ${node}/${USERS_GROUP}`]);
  expect(choices(groups)[0]?.reason).toMatch(/\. For 1 other group, keep .* closest in time\.$/);
});

test('marks a choice as a data loss, and gives its evidence', () => {
  const contents = { n1: { topics: ['orders'], segments: ['s1', 's2', 'gone'] } };
  expect(choices([[survivors(['Aaa', 'Aa'])]], contents)).toEqual([
    {
      options: [{ flag: '--raft-history', value: 'n1/U1' }],
      dataLoss: true,
      reason:
        'Keep the history of log on n1 and n2, with 2 commands. It has the topic orders, and lists 2 of the 3 segments on disk.',
    },
  ]);
});

test.each<[string, SurvivorSpec[]]>([
  ['1 command', [{ log: 'Aa' }]],
  ['a snapshot and 1 command', [{ log: 'Aa' }, { snapshot: snapshotAt(1) }]],
  [
    '0 commands since 1970-01-01T00:00:01.000Z',
    [{}, { startedAt: 2000n }, { startedAt: 1000n }, { startedAt: 3000n }],
  ],
  [`0 commands since ${10n ** 18n}`, [{ startedAt: 10n ** 18n }]],
])('describes a history with %s', (size, specs) => {
  expect(choices([[survivors(specs)]])[0]?.reason.split(', with ')[1]).toBe(`${size}.`);
});

test.each([
  ['', 'no topic'],
  ['abcde', 'the topics a, b, c, d and e'],
  ['abcdefg', 'the topics a, b, c, d, e and 2 more'],
])('lists at most five of the topics %j', (topics, text) => {
  const contents = { n1: { topics: [...topics], segments: [] } };
  expect(choices([apart('log', [{}])], contents)[0]?.reason).toContain(`It has ${text}, and`);
});
