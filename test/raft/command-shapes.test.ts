import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  NEWEST_MACHINE_VERSION,
  SHAPES,
  decodeCommand,
  newCommand,
  rawCommandOf,
  type MetadataCommand,
} from '../../src/control-plane/raft/command-shapes.js';
import { decodeTerm } from '../../src/format/raft/term.js';
import { atom, term, tuple, type Value } from '../helpers/raft/encoder.js';
import { fixturePath } from '../helpers/raft/real-volumes.js';
import { range, replicas, segment } from '../helpers/raft/volumes.js';

function decode(name: string, ...args: Value[]): MetadataCommand {
  return decodeCommand(rawCommandOf(decodeTerm(term(tuple(atom(name), ...args)))));
}

test("has exactly the server's shapes and versions, besides two of early releases", () => {
  const server = JSON.parse(
    readFileSync(fixturePath('golden-current/command-shapes.json'), 'utf8'),
  ) as { machine_version: number; shapes: Record<string, number> };
  const versions = Object.entries(SHAPES).map(([shape, { since }]) => [shape, since]);

  expect(Object.fromEntries(versions)).toEqual({
    ...server.shapes,
    'define_policy/2': 0,
    'set_topic_policy/2': 0,
  });
  expect(NEWEST_MACHINE_VERSION).toBe(server.machine_version);
});

const LOST = [tuple(3, 2, atom('exact'))];
const ALL = tuple(atom('all'), 99);

test.each<[string, Value[], object]>([
  ['4', [7], { lost: [], expiry: 'some' }],
  ['5', [40, 7], { lost: [], expiry: 'some' }],
  ['6', [40, 7, LOST], { lost: [{ from: 3n, count: 2n, bound: 'exact' }], expiry: 'some' }],
  ['7', [40, 7, [], ALL], { lost: [], expiry: 'all' }],
])('reads the logical size and the time of a seal with %s arguments', (_, rest, fields) => {
  expect(decode('seal_segment', segment(0), 10, 100, ...rest)).toMatchObject({
    kind: 'seal_segment',
    topic: 'orders',
    length: 10n,
    byteSize: 100n,
    at: 7n,
    ...fields,
  });
});

const REGISTRATION = [range(), segment(0), replicas(), 5];
const SEAL = [segment(0), 10, 100, 100, 7];
const blocked = (sizes: Value): Value[] => [segment(0), replicas(), atom('n1'), 4, 9, sizes, 7];

test.each<[string, Value[], object]>([
  ['register_segment', REGISTRATION, { startOffset: 5n, format: 'record' }],
  ['register_segment', [...REGISTRATION, atom('batch'), 'identity'], { format: 'batch' }],
  ['register_segment', [...REGISTRATION, atom('other'), atom('nil')], { format: null }],
  ['seal_blocked_segment', blocked(40), { accepted: 4n, next: 9n, byteSize: 40n, at: 7n }],
  [
    'seal_blocked_segment',
    [...blocked({ logical: 40, stored: 9 }), ALL],
    { byteSize: 40n, at: 7n, expiry: 'all' },
  ],
  ['delete_segment', [segment(0), atom('ttl')], { kind: 'expire_segment' }],
  ['retire_topic', ['orders'], { firstRange: undefined }],
  ['retire_topic', ['orders', 3], { firstRange: 3n }],
  ['retire_topic', ['orders', atom('nil')], { firstRange: null }],
  ['bind_topic_policy', ['orders', 'year', { root: 0 }], {}],
  ['raise_floors', [4, 2], { topic: null, rangeSeq: 4n, groupEpoch: 2 }],
  [
    'cede_arc',
    [tuple(2 ** 32 - 1, 0, 2 ** 32)],
    { topic: null, arc: { from: 2 ** 32 - 1, to: 0 } },
  ],
])('decodes %s: case %#', (name, args, fields) => {
  expect(decode(name, ...args)).toMatchObject({ kind: name, topic: 'orders', ...fields });
});

test.each<[string, string, Value[]]>([
  ['another name', 'compact_segment', [segment(0)]],
  ['a further argument', 'seal_segment', [...SEAL, [], ALL, 0]],
  ['an opener that is no binary', 'register_segment', [...REGISTRATION, atom('record'), 1]],
  ['no loss in the shape that declares one', 'seal_segment', [...SEAL, []]],
  ['a loss of no offsets', 'seal_segment', [...SEAL, [tuple(3, 0, atom('exact'))]]],
  ['another bound', 'seal_segment', [...SEAL, [tuple(3, 1, atom('about'))]]],
  ['losses that are no list', 'seal_segment', [...SEAL, atom('nil'), atom('none')]],
  ['another expiry', 'seal_segment', [...SEAL, [], atom('most')]],
  ['a negative time of expiry', 'seal_segment', [...SEAL, [], tuple(atom('all'), -1)]],
  ['sizes without the stored one', 'seal_blocked_segment', blocked({ logical: 40 })],
  ['another reason', 'delete_segment', [segment(0), atom('quota')]],
  ['a negative floor', 'raise_floors', [-1, 0]],
  ['an empty arc', 'cede_arc', [tuple(1, 1, 8)]],
  ['an arc beyond its ring', 'cede_arc', [tuple(1, 8, 8)]],
  ['an oversized ring', 'cede_arc', [tuple(1, 2, 2 ** 32 + 1)]],
  ['positions that are no map', 'commit_offset', ['billing', 'orders', 1]],
])('a command with %s is unknown', (_, name, args) => {
  expect(decode(name, ...args).kind).toBe('unknown');
});

test('a salvage writes the oldest shape of each command', () => {
  const id = decodeTerm(term(segment(0)));
  const rangeId = decodeTerm(term(range()));
  const written = [
    newCommand.createTopic('orders', 8),
    newCommand.changeRanges([rangeId]),
    newCommand.changeRanges([rangeId, rangeId]),
    newCommand.registerSegment(rangeId, id, [], 0n),
    newCommand.sealSegment(id, 1n, 10n, 7n),
    newCommand.deleteSegment(id),
    newCommand.setReplicas(id, []),
    newCommand.commitOffsets('orders', 'billing', []),
  ];
  for (const raw of written)
    expect(decodeCommand(raw)).toMatchObject({ kind: raw.name, topic: 'orders', since: 0 });
});
