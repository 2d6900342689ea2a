/* The commands of machine versions 13 to 21. */
import { describe, expect, test } from 'vitest';
import { arcContains } from '../../src/control-plane/raft/ceded-arcs.js';
import { NEWEST_MACHINE_VERSION } from '../../src/control-plane/raft/command-shapes.js';
import { keyPosition } from '../../src/format/digest/key-position.js';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { atom, command, map, noop, numbered, tuple, type Value } from '../helpers/raft/encoder.js';
import {
  CREATE,
  HOLD,
  nodeName,
  range,
  register,
  replicas,
  seal,
  segment,
  segmentsOf,
  writeMember,
} from '../helpers/raft/volumes.js';

/** Replays commands after the creation of a topic with one sealed segment of 10 records. */
function replay(commands: Buffer[], version = NEWEST_MACHINE_VERSION) {
  const entries = numbered([noop(version), CREATE, register(0, 0), seal(0, 10), ...commands]);
  const result = readRaftMetadata(writeMember('n1', entries));
  expect([result.faults, result.uncertainties]).toEqual([[], []]);
  return result;
}

const NONE = atom('none');
const ALL = tuple(atom('all'), 99);
const MIGRATE = command('begin_migration', 'orders');
const openOn = (nodes: string[]) =>
  command('register_segment', range(), segment(1), replicas(nodes), 10, atom('record'), 'identity');
const sealWith = (seq: number, length: number, ...rest: Value[]) =>
  command('seal_segment', segment(seq), length, 100, 100, 7, ...rest);
const lost = (from: number, count: number) => tuple(from, count, atom('exact'));

test.each([
  [17, 1],
  [18, 2],
])('at version %i, a registration with its opener leaves %i segments', (version, count) => {
  expect(segmentsOf(replay([openOn(['n1'])], version))).toHaveLength(count);
});

describe('a seal of the offsets from 10 to 209', () => {
  const sealed = (rest: Value[], nodes = ['n1'], version?: number) =>
    segmentsOf(replay([openOn(nodes), sealWith(1, 200, ...rest)], version))[1];
  const scattered = (count: number) => Array.from({ length: count }, (_, n) => lost(10 + 2 * n, 1));

  test('lists its losses, and keeps its time', () => {
    expect(sealed([[lost(10, 2), tuple(13, 197, atom('upper_bound'))], NONE])).toMatchObject({
      length: 200n,
      sealedAt: 7n,
      lost: [
        { from: 10n, count: 2n, bound: 'exact' },
        { from: 13n, count: 197n, bound: 'upper_bound' },
      ],
    });
    expect(sealed([scattered(64)])?.lost).toHaveLength(64);
  });

  test('without a loss has no such key', () => {
    const entry = sealed([[], ALL], ['n1', 'n2']);
    expect(entry).toMatchObject({ state: 'sealed', sealedAt: 7n });
    expect(entry).not.toHaveProperty('lost');
  });

  test.each<[string, Value[], string[]?, number?]>([
    ['a loss before its start', [[lost(9, 2)]]],
    ['a loss beyond its end', [[lost(209, 2)]]],
    ['adjacent losses', [[lost(10, 2), lost(12, 1)]]],
    ['descending losses', [[lost(20, 1), lost(10, 1)]]],
    ['65 losses', [scattered(65)]],
    ['a loss and two replicas', [[lost(10, 1)]], ['n1', 'n2']],
    ['a loss and a TTL for every record', [[lost(10, 1)], ALL]],
    ['an expiry at version 20', [[], NONE], ['n1'], 20],
  ])('is refused with %s', (...[, rest, nodes, version]) => {
    expect(sealed(rest, nodes, version)?.state).toBe('active');
  });
});

describe("an operator's seal", () => {
  const NODES = ['n1', 'n2', 'n3'];
  const blocked = ({ accepted = 14, next = 20, primary = 'n3', expected = NODES, expiry = NONE }) =>
    command(
      'seal_blocked_segment',
      segment(1),
      replicas(expected),
      ...replicas([primary]),
      accepted,
      next,
      40,
      7,
      expiry,
    );
  const after = (...commands: Buffer[]) => segmentsOf(replay([openOn(NODES), ...commands]))[1];

  test('loses the offsets up to the next segment, and changes the primary', () => {
    expect(after(blocked({}))).toMatchObject({
      length: 10n,
      byteSize: 40n,
      sealedAt: 7n,
      lost: [{ from: 14n, count: 6n, bound: 'upper_bound' }],
      replicaSet: ['n3', 'n1', 'n2'].map(nodeName),
    });
  });

  test('can be empty, and lose nothing', () => {
    const entry = after(blocked({ accepted: 10, next: 10, expiry: ALL }));
    expect([entry?.length, entry?.lost]).toEqual([0n, undefined]);
  });

  test('never changes an earlier seal', () => {
    expect(after(seal(1, 3), blocked({}))?.length).toBe(3n);
  });

  test.each<[string, Buffer[]]>([
    ['records that end before the start', [blocked({ accepted: 9 })]],
    ['records that end after the next offset', [blocked({ accepted: 21 })]],
    ['a primary that is no replica', [blocked({ primary: 'n4' })]],
    ['replicas in another order', [blocked({ expected: NODES.toReversed() })]],
    ['a loss and a TTL for every record', [blocked({ expiry: ALL })]],
    ['a legal hold', [HOLD, blocked({})]],
    ['a migration', [MIGRATE, blocked({})]],
  ])('is refused with %s', (_, commands) => {
    expect(after(...commands)?.state).toBe('active');
  });
});

describe('a deletion by TTL', () => {
  const EXPIRING = [register(1, 10), sealWith(1, 5, [], ALL)];
  const EXPIRE = command('delete_segment', segment(1), atom('ttl'));
  const NEXT = register(2, 15);

  test.each<[string, Buffer[], bigint[]]>([
    ['deletes a segment before an older one', [...EXPIRING, NEXT], [0n, 2n]],
    ['deletes it before a sealed segment that is empty', [...EXPIRING, NEXT, seal(2, 0)], [0n, 2n]],
    ['deletes the end of a sealed range', [...EXPIRING, command('split_range', range())], [0n]],
    ['keeps the end of an active range', EXPIRING, [0n, 1n]],
    [
      'keeps records without a TTL',
      [register(1, 10), sealWith(1, 5, [], atom('some')), NEXT],
      [0n, 1n, 2n],
    ],
    ['keeps a held segment', [...EXPIRING, NEXT, HOLD], [0n, 1n, 2n]],
  ])('%s', (_, commands, remaining) => {
    expect(segmentsOf(replay([...commands, EXPIRE])).map(({ seq }) => seq)).toEqual(remaining);
  });
});

describe('retiring a topic', () => {
  const retire = (...firstRange: Value[]) => command('retire_topic', 'orders', ...firstRange);
  const AUDIT = command('create_topic', 'audit', 8);
  const firstRanges = (commands: Buffer[], version?: number) =>
    replay(commands, version)
      .topics.map(({ name, ranges }) => `${name}-r${ranges[0]?.seq}`)
      .join(' ');

  test.each<[string, Buffer[], string, number?]>([
    ['renumbers every later topic', [retire(), AUDIT, CREATE], 'audit-r1 orders-r1'],
    [
      'skips the numbers of its splits',
      [command('split_range', range()), retire(0), AUDIT],
      'audit-r3',
    ],
    ['works again for its successor', [retire(0), CREATE, retire(1), CREATE], 'orders-r2'],
    ['spares its successor', [retire(0), CREATE, retire(0)], 'orders-r1'],
    ['is refused under a hold', [HOLD, retire(), AUDIT], 'audit-r0 orders-r0'],
    ['is refused during a migration', [MIGRATE, retire()], 'orders-r0'],
    ['is refused at version 13', [retire()], 'orders-r0', 13],
    ['never lowers a raised floor', [command('raise_floors', 5, 0), retire(), AUDIT], 'audit-r5'],
    ['makes a late registration harmless', [retire(), CREATE, register(1, 10)], 'orders-r1'],
  ])('%s', (...[, commands, expected, version]) => {
    expect(firstRanges(commands, version)).toBe(expected);
  });

  const OPEN = command('open_group', 'billing', 'orders');
  const commit = (seq: number, epoch: number) =>
    command('commit_offset', 'billing', 'orders', map([range(seq), tuple(0, 4)]), epoch * 2 ** 32);

  test.each<[string, Buffer[], number]>([
    ['drops its positions', [commit(0, 0), retire(), CREATE], 0],
    ['fences its coordinators', [OPEN, retire(), CREATE, commit(1, 1)], 0],
    ['admits the next epoch', [OPEN, retire(), CREATE, commit(1, 2)], 1],
    ['makes an opening count from the floor', [OPEN, retire(), CREATE, OPEN, commit(1, 2)], 0],
    ['fences a group that has only committed', [commit(0, 0), retire(), CREATE, commit(1, 0)], 0],
    ['without groups fences nothing', [retire(), CREATE, commit(1, 0)], 1],
  ])('%s', (_, commands, positions) => {
    expect(
      replay(commands).topics.flatMap(({ consumerPositions = [] }) => consumerPositions),
    ).toHaveLength(positions);
  });
});

describe('a ceded arc', () => {
  const RING_SIZE = 1000;
  const positionOf = (topic: string): number => keyPosition(Buffer.from(topic), 32) % RING_SIZE;
  const AT = positionOf('audit');

  test.each([
    [AT - 1, AT, true],
    [AT, AT + 1, false],
    [AT + 1, AT, true],
    [AT, AT - 1, false],
    [AT - 1, AT - 2, true],
  ])(`from %i to %i contains position ${AT}: %s`, (from, to, isContained) => {
    expect(arcContains({ from, to, ringSize: RING_SIZE }, 'audit')).toBe(isContained);
  });

  const around = (topic: string) => tuple(positionOf(topic) - 1, positionOf(topic), RING_SIZE);
  const CEDE = command('cede_arc', around('audit'));

  test.each<[string, Buffer[], boolean]>([
    ['refuses a new topic', [CEDE], false],
    ['admits a topic outside it', [command('cede_arc', around('orders'))], true],
    ['is reclaimed by one command', [CEDE, CEDE, command('reclaim_arc', around('audit'))], true],
    [
      'is not reclaimed with another arc',
      [CEDE, command('reclaim_arc', tuple(0, 999, RING_SIZE))],
      false,
    ],
  ])('%s', (_, commands, isCreated) => {
    const { topics } = replay([...commands, command('create_topic', 'audit', 8)]);
    expect(topics.some(({ name }) => name === 'audit')).toBe(isCreated);
  });

  test('still serves a topic that has yet to move', () => {
    const commit = command('commit_offset', 'billing', 'orders', map([range(), tuple(0, 4)]), 0);
    const { topics } = replay([command('cede_arc', around('orders')), commit]);
    expect(topics[0]?.consumerPositions).toHaveLength(1);
  });
});
