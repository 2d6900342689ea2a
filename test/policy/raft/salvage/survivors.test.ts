import { expect, test } from 'vitest';
import type { Term } from '../../../../src/format/raft/term.js';
import { Survivors, seqOf } from '../../../../src/policy/raft/salvage/survivors.js';
import { TIME, atom, command, map, noop, term, tuple } from '../../../helpers/raft/encoder.js';
import { survivorsOf } from '../../../helpers/raft/salvage-notation.js';
import { CREATE, range, register, seal } from '../../../helpers/raft/volumes.js';

/** The entries follow a gap. */
function afterGap(...entries: Buffer[]): Survivors {
  const survivors = new Survivors();
  for (const [at, entry] of entries.entries()) survivors.add(at + 2, term(entry));
  return survivors;
}

test.each<[Term[], number | null]>([
  [['orders', 0n], 0],
  [['orders', 2n ** 53n - 1n], 2 ** 53 - 1],
  [['orders', 2n ** 53n], null],
  [['orders', -1n], null],
  [['orders', 1n, 1n], null],
])('reads the number only from a valid ID: case %#', (elements, seq) => {
  expect(seqOf({ tuple: elements })).toBe(seq);
});

test('lists commands with their index and time, and skips elections', () => {
  expect(afterGap(noop(1), CREATE).commands).toEqual([
    {
      index: 3,
      time: BigInt(TIME),
      kind: 'create_topic',
      since: 0,
      keyBits: 8,
      name: 'create_topic',
      args: [{ text: 'orders' }, 8n],
      topic: 'orders',
    },
  ]);
});

test.each<[string, Buffer, string | null]>([
  ['a split', command('split_range', range()), 'orders'],
  ['a registration', register(0, 0), 'orders'],
  ['a seal', seal(0, 5), 'orders'],
  ['an opened group', command('open_group', 'billing', 'orders'), 'orders'],
  ['a bound policy', command('bind_topic_policy', 'orders', 'short'), 'orders'],
  ['a defined policy', command('define_policy', 'short', {}), null],
  ['a malformed command', command('split_range', 7), null],
])('finds the topic of %s', (_, entry, topic) => {
  expect(afterGap(entry).commands).toMatchObject([{ topic }]);
});

test.each<[string, Buffer, RegExp]>([
  [
    'an unknown name',
    command('compact', 'orders'),
    /entry 2 is an unknown command, .* Upgrade malachi/,
  ],
  ['an unknown arity', command('create_topic', 'orders'), /unknown command/],
  [
    'a name that is no atom',
    tuple(atom('$usr'), {}, tuple([atom('seal_topic')], 'orders'), atom('noreply')),
    /unknown command/,
  ],
  ...['begin_migration', 'extract_topic', 'insert_topic'].map((name): [string, Buffer, RegExp] => [
    name,
    command(name, 'orders'),
    /entry 2 moves a topic .* sharded cluster/,
  ]),
  ['a ceded arc', command('cede_arc', tuple(1, 2, 8)), /entry 2 moves a topic/],
  ['a truncated entry', CREATE.subarray(0, 40), /entry 2 cannot be decoded/],
])('refuses %s', (_, entry, reason) => {
  expect(() => afterGap(entry)).toThrow(reason);
});

test('ignores the commits before the first gap', () => {
  const { commands, commits } = survivorsOf('commit r0 0 1, commit r0 0 2');
  expect([commands.length, commits.size]).toEqual([0, 0]);
});

test('lists only the first commit of a shape after a gap or another command', () => {
  const { commands, commits } = survivorsOf(
    'gap, commit r0 0 1, commit r0 0 2, hold, commit r0 0 3, commit r0 0 4, gap, commit r0 0 5',
  );
  expect(commands.map(({ index }) => index)).toEqual([2, 4, 5, 8]);
  expect([...commits.values()]).toEqual([[2, 3, 5, 6, 8]]);
});

test('commits differ in shape by group, topic, range and source', () => {
  const commit = (group: string, topic: string, seq: number, source: number, offset: number) =>
    command('commit_offset', group, topic, map([range(seq), tuple(source, offset)]));
  const { commits } = afterGap(
    commit('billing', 'orders', 0, 0, 1),
    commit('audit', 'orders', 0, 0, 1),
    commit('billing', 'payments', 0, 0, 1),
    commit('billing', 'orders', 1, 0, 1),
    commit('billing', 'orders', 0, 1, 1),
    commit('billing', 'orders', 0, 0, 0),
    commit('billing', 'orders', 0, 0, 9),
  );
  expect([...commits.values()]).toEqual([[2, 7, 8], [3], [4], [5], [6]]);
});

test('the shape of a commit has its positions in valid ranges', () => {
  const positions = map([range(1), tuple(2, 1)], [range(2), atom('start')], [7, tuple(0, 1)]);
  expect(afterGap(command('commit_offset', 'billing', 'orders', positions)).commands).toEqual([
    {
      index: 2,
      time: BigInt(TIME),
      kind: 'commit_offset',
      since: 0,
      name: 'commit_offset',
      args: [{ text: 'billing' }, { text: 'orders' }, { pairs: [] }],
      topic: 'orders',
      commit: {
        group: 'billing',
        topic: 'orders',
        positions: [
          { range: 1, source: 2 },
          { range: 2, source: null },
        ],
      },
    },
  ]);
});

test('tracks the furthest and the last position of a consumer, by range and source', () => {
  const { consumers } = survivorsOf(
    'commit r0 0 2, commit r0 0 7, commit r0 1 4 r1 0 1, commit r0 0 3, commit nil 0 9 r2 nil 9',
  );
  const rows = [...(consumers[0]?.progress ?? [])].flatMap(([range, bySource]) =>
    [...bySource].map(
      ([source, { furthest, last, index }]) =>
        `r${range} source ${source}: furthest ${furthest}, last ${last} in entry ${index}`,
    ),
  );
  expect(rows).toEqual([
    'r0 source 0: furthest 7, last 3 in entry 4',
    'r0 source 1: furthest 4, last 4 in entry 3',
    'r1 source 0: furthest 1, last 1 in entry 3',
  ]);
});

test.each<[string, string, number, number, number | undefined]>([
  ['an opening alone', 'open', 1, 0, undefined],
  ['a commit of the current epoch', 'open, fenced 1', 1, 1, 2],
  ['a commit that an opening fences', 'open, open, fenced 1', 2, 0, undefined],
  ['a commit without an epoch, which is never fenced', 'open, open, commit r0 0 1', 2, 0, 3],
  ['a falling epoch, which the server refuses', 'gap, gap, fenced 2, fenced 1', 0, 2, 3],
  ['a repeated epoch', 'gap, gap, fenced 2, fenced 2', 0, 2, 4],
  [
    'a falling epoch after a commit without one',
    'gap, gap, fenced 2, commit r0 0 1, fenced 1',
    0,
    2,
    4,
  ],
  ['more openings than the log has entries', 'gap, fenced 9', 0, 2, 2],
])('counts the openings of a group after %s', (...[, log, opened, epoch, lastCommit]) => {
  const { consumers } = survivorsOf(log);
  expect(consumers).toMatchObject([{ topic: 'orders', group: 'billing', opened, epoch }]);
  expect(consumers[0]?.progress.get(0)?.get(0)?.index).toBe(lastCommit);
});

test('keeps one consumer for each group and topic, and none for a malformed opening', () => {
  const open = (group: string | number, topic: string | number) =>
    command('open_group', group, topic);
  const { consumers } = afterGap(
    CREATE,
    open('billing', 'orders'),
    open('audit', 'orders'),
    open('billing', 'payments'),
    open('billing', 'orders'),
    open(7, 'orders'),
    open('billing', 7),
  );
  expect(consumers.map(({ group, topic, opened }) => [group, topic, opened])).toEqual([
    ['billing', 'orders', 2],
    ['audit', 'orders', 1],
    ['billing', 'payments', 1],
  ]);
});
