import { describe, expect, test } from 'vitest';
import { NEWEST_MACHINE_VERSION } from '../../src/control-plane/raft/command-shapes.js';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import {
  TIME,
  atom,
  command,
  map,
  noop,
  numbered,
  tuple,
  type Value,
} from '../helpers/raft/encoder.js';
import {
  CREATE,
  HOLD,
  RELEASE,
  kindsOf,
  range,
  register,
  replicas,
  seal,
  segment,
  segmentsOf,
  writeMember,
} from '../helpers/raft/volumes.js';

/** Replays commands after the creation of a topic with one sealed segment of 10 records. */
function replay(version: number, commands: Buffer[], uncommitted = 0, hasFlagsGroup = false) {
  const entries = numbered([noop(version), CREATE, register(0, 0), seal(0, 10), ...commands]);
  const result = readRaftMetadata(
    writeMember('n1', entries, { applied: entries.length - uncommitted, hasFlagsGroup }),
  );
  if (!kindsOf(result).includes('unknown_rules')) expect(result.faults).toEqual([]);
  return result;
}

const purge = (offset: number, ...more: [Value, Value][]) =>
  command('set_range_starts', 'orders', map([range(), offset], ...more));
const hold = (fields: Value) => command('set_topic_hold', 'orders', fields);
const move = (from?: string[]) =>
  command('set_segment_replicas', segment(0), replicas(['n2']), replicas(from));
const UNKNOWN_VERSION = NEWEST_MACHINE_VERSION + 1;
const OPEN = register(1, 10);
const SPLIT = command('split_range', range());
const DELETE = command('delete_segment', segment(0));
const MIGRATE = command('begin_migration', 'orders');
const INSERT = command('insert_topic', {
  export_format: 11,
  topic: { name: 'orders', next_range_seq: 1, legal_hold: { reason: 'audit' } },
  ranges: map([
    range(),
    {
      id: range(),
      topic: 'orders',
      key_start: 0,
      key_end: 256,
      parents: [],
      state: atom('active'),
      logical_start: 3,
    },
  ]),
  segments: map([
    segment(1),
    {
      id: segment(1),
      range_id: range(),
      start_offset: 10,
      replica_set: replicas(),
      state: atom('active'),
    },
  ]),
});
const withSegments = (...segments: object[]) => ({ ranges: [{ segments }] });

test.each<[string, number, Buffer[], object]>([
  ['a conditional replica change', 7, [move()], withSegments({ replicaSet: ['n2@127.0.0.1'] })],
  ['a purge', 9, [purge(10)], { ranges: [{ logicalStart: 10n }] }],
  ['a purge of active records', 9, [OPEN, purge(12)], { ranges: [{ logicalStart: 12n }] }],
  [
    'a batch segment',
    10,
    [register(1, 10, atom('batch'))],
    withSegments({}, { format: 'batch', openedAt: BigInt(TIME) }),
  ],
  [
    'a seal with a stored size',
    10,
    [OPEN, command('seal_segment', segment(1), 5, 60, 70, 80)],
    withSegments({}, { length: 5n, byteSize: 60n, sealedAt: 80n }),
  ],
  ['a legal hold', 11, [HOLD], { legalHold: true }],
  [
    'an export of format 11',
    11,
    [INSERT],
    {
      legalHold: true,
      ranges: [{ logicalStart: 3n, segments: [{ length: 10n }, { openedAt: null }] }],
    },
  ],
])('applies %s from machine version %i', (_, since, commands, topic) => {
  for (let version = since; version <= 12; version++)
    expect(replay(version, commands)).toMatchObject({ topics: [topic], uncertainties: [] });
  expect(replay(since - 1, commands).topics).toEqual(
    replay(since - 1, commands.slice(0, -1)).topics,
  );
});

test.each(
  Object.entries({
    'an offset commit': [command('commit_offset', 'group', 'orders', {}, 1)],
    'opening a consumer group': [command('open_group', 'group', 'orders')],
    'a duplicate topic': [CREATE],
    'an unsafe topic name': [command('create_topic', '../x', 8)],
    'a second seal': [seal(0, 5)],
    'a second active segment': [OPEN, register(2, 10)],
    'a segment after a gap': [register(1, 11)],
    'a segment of an unknown format': [register(1, 10, atom('other'))],
    'a segment of a sealed topic': [command('seal_topic', 'orders'), OPEN],
    'a segment of a migrating topic': [MIGRATE, OPEN],
    'a split with an active segment': [OPEN, SPLIT],
    'a merge of unequal ranges': [
      SPLIT,
      command('split_range', range(1)),
      command('merge_ranges', range(2), range(4)),
    ],
    'a replica change from another set': [move(['n3'])],
    'deleting an active segment': [OPEN, command('delete_segment', segment(1))],
    'deleting a held segment': [HOLD, DELETE],
    'deleting a held topic': [HOLD, command('delete_topic', 'orders')],
    'a purge of a held topic': [HOLD, purge(5)],
    'a lower purge': [purge(5), purge(3)],
    'a negative purge': [purge(-1)],
    'a purge past the end': [purge(11)],
    'a purge that names an unknown range': [purge(5, [range(9), 1])],
    'a hold with an extra key': [hold({ reason: 'a', actor: 'b', note: 'c' })],
    'a hold with a control character': [hold({ reason: 'a\n', actor: 'b' })],
    'a hold with an overlong reason': [hold({ reason: 'é'.repeat(513), actor: 'b' })],
  }),
)('%s changes nothing', (_, commands) => {
  expect(replay(12, commands).topics).toEqual(replay(12, commands.slice(0, -1)).topics);
});

test.each(
  Object.entries({
    'a deletion after a released hold': [HOLD, RELEASE, DELETE],
    'a deletion after a cancelled migration': [MIGRATE, command('end_migration', 'orders'), DELETE],
    'deleting the topic': [command('delete_topic', 'orders')],
    'extracting a held topic': [HOLD, MIGRATE, command('extract_topic', 'orders')],
    'deleting the group': [tuple(atom('$ra_cluster'), {}, atom('delete'), atom('noreply'))],
  }),
)('%s removes the segment', (_, commands) => {
  expect(segmentsOf(replay(12, commands))).toEqual([]);
});

test.each<[string, number, Buffer[]]>([
  [
    'an unknown command at an unknown version',
    UNKNOWN_VERSION,
    [command('compact_segment', segment(0))],
  ],
  ['an unknown format at an unknown version', UNKNOWN_VERSION, [register(1, 10, atom('other'))]],
  [
    'an unknown argument count at an unknown version',
    UNKNOWN_VERSION,
    [command('seal_segment', segment(0))],
  ],
  [
    'an unknown kind of deletion at an unknown version',
    UNKNOWN_VERSION,
    [command('delete_segment', segment(0), atom('quota'))],
  ],
  ['an unknown command at version 0', 0, [command('compact_segment', segment(0))]],
  [
    'a segment of an unknown range',
    12,
    [command('register_segment', range(7), tuple(range(7), 0), replicas(), 0)],
  ],
  ['two different seals at version 0', 0, [seal(0, 5)]],
  [
    'an upgrade after a write to the child of an early split',
    0,
    [
      OPEN,
      SPLIT,
      command('register_segment', range(1), tuple(range(1), 0), replicas(), 0),
      noop(7),
    ],
  ],
  ['a split that the server evidently refused', 0, [OPEN, SPLIT, seal(1, 5), register(2, 15)]],
  ['a registration that the server evidently refused', 0, [register(1, 7), OPEN]],
])('%s makes the topic uncertain', (title, version, commands) => {
  const result = replay(version, commands);
  expect(result.faults).toMatchObject(title.startsWith('an unknown') ? [{ newer: 'command' }] : []);
  expect(kindsOf(result)).toEqual(['unknown_rules']);
  expect(segmentsOf(result)[0]?.uncertain).toBe('unknown_rules');
});

test.each<[string, number, Buffer[]]>([
  ['at version 1', 1, []],
  ['at the newest known version', NEWEST_MACHINE_VERSION, []],
  ['at version 0, if the log is upgraded later', 0, [noop(NEWEST_MACHINE_VERSION)]],
  ['before an upgrade to an unknown version', NEWEST_MACHINE_VERSION, [noop(UNKNOWN_VERSION)]],
])('skips unknown commands %s, because the server has refused them', (_, version, later) => {
  const unknown = [command('compact_segment', segment(0)), command('seal_segment', segment(0))];
  const { topics, uncertainties } = replay(version, [...unknown, ...later]);
  expect(topics).toEqual(replay(version, []).topics);
  expect(uncertainties).toEqual([]);
});

test('replays known commands of a newer machine version like version 12', () => {
  const commands = [OPEN, purge(5), move(), HOLD];
  const { topics, uncertainties } = replay(UNKNOWN_VERSION, commands);
  expect(topics).toEqual(replay(12, commands).topics);
  expect(uncertainties).toEqual([]);
});

test.each(
  Object.entries({
    'a split with an active segment': [OPEN, SPLIT, seal(1, 5), register(2, 15)],
    'a second segment at one offset': [OPEN, register(2, 10), seal(1, 5), register(2, 15)],
    'a second seal': [seal(0, 5), OPEN],
  }),
)('refuses %s at version 0 if the log is upgraded later', (_, commands) => {
  const { topics, uncertainties } = replay(0, [...commands, noop(11), move()]);
  expect(topics).toEqual(replay(11, [...commands, move()]).topics);
  expect(uncertainties).toEqual([]);
});

describe('at machine version 0, a node with the flags group', () => {
  const CHILD = command('register_segment', range(1), tuple(range(1), 0), replicas(), 0);
  const withFlags = (commands: Buffer[]) => replay(0, commands, 0, true);

  test.each(
    Object.entries({
      'a split with an active segment': [OPEN, SPLIT],
      'a split that a seal follows': [OPEN, SPLIT, seal(1, 5)],
      'a split of a range that goes on': [OPEN, SPLIT, seal(1, 5), register(2, 15)],
      'a second active segment': [OPEN, register(2, 10)],
      'a registration that is repeated': [
        OPEN,
        register(2, 10),
        seal(1, 5),
        register(2, 15),
        seal(2, 1),
      ],
      'a segment after a gap': [register(1, 11)],
      'a second seal': [seal(0, 5)],
    }),
  )('refuses %s', (_, commands) => {
    const { topics, uncertainties } = withFlags(commands);
    expect(topics).toEqual(replay(11, commands).topics);
    expect(topics).not.toEqual(replay(0, commands).topics);
    expect(uncertainties).toEqual([]);
  });

  test.each(
    Object.entries({
      'writes to the child of an early split': [OPEN, SPLIT, seal(1, 5), CHILD],
      'seals a second active segment': [OPEN, register(2, 15), seal(1, 5), seal(2, 5)],
      'seals a segment after a gap': [register(1, 11), seal(1, 5)],
    }),
  )('keeps the rules of a salvaged 0.7.8 if the log %s', (_, commands) => {
    const { topics } = withFlags(commands);
    expect(topics).toEqual(replay(0, commands).topics);
    expect(topics).not.toEqual(replay(11, commands).topics);
  });
});

test('refuses a whole purge if an earlier purge of one range is past its sealed end', () => {
  const earlier = [OPEN, purge(18), seal(1, 5), SPLIT];
  expect(replay(12, [...earlier, purge(3, [range(1), 7])]).topics).toEqual(
    replay(12, earlier).topics,
  );
});

test('an uncommitted purge or release of a hold has no effect', () => {
  expect(replay(12, [HOLD, RELEASE, purge(10)], 2).topics).toEqual(replay(12, [HOLD]).topics);
  expect(replay(12, [HOLD, RELEASE]).topics[0]).not.toHaveProperty('legalHold');
});

test('uncommitted offset commits leave the metadata certain', () => {
  expect(kindsOf(replay(12, [command('commit_offset', 'group', 'orders', {})], 1))).toEqual([]);
});

test('offsets above 2^53 stay exact', () => {
  const startOffset = 2n ** 63n + 1n;
  expect(segmentsOf(replay(12, [DELETE, register(1, startOffset)]))).toMatchObject([
    { startOffset },
  ]);
});
