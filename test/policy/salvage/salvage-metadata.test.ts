import { expect, test } from 'vitest';
import type { CopyEvidence } from '../../../src/policy/salvage/evidence.js';
import { salvageMetadata } from '../../../src/policy/salvage/salvage-metadata.js';
import { Survivors } from '../../../src/policy/salvage/survivors.js';
import { Traces, copyQueries } from '../../../src/policy/salvage/traces.js';
import { TIME, atom, command, map, term, tuple } from '../../helpers/raft/encoder.js';
import {
  CREATE,
  HOLD,
  VOLUMES,
  nodeName,
  range,
  register,
  seal,
  segment,
} from '../../helpers/raft/volumes.js';

/** A lost entry. */
const GAP = null;
type Log = readonly (Buffer | null)[];
const RECORD_BYTES = 10;
const sealed = (seq: number, length: number): Buffer => seal(seq, length, length * RECORD_BYTES);
const deletion = (seq: number): Buffer => command('delete_segment', segment(seq));

function copy(
  seq: number,
  start: number,
  end: number,
  more: Partial<CopyEvidence> = {},
): CopyEvidence {
  return {
    segment: `orders-r0-s${seq}`,
    start: BigInt(start),
    end: BigInt(end),
    isBatch: false,
    offsets: [{ first: BigInt(start), last: BigInt(end - 1) }],
    extents: Array.from({ length: end - start }, (_, n) => ({
      end: BigInt(start + n + 1),
      bytes: BigInt((n + 1) * RECORD_BYTES),
    })),
    earliest: BigInt(TIME),
    keys: null,
    ...more,
  };
}

function inputsOf(
  log: Log,
  copies: readonly CopyEvidence[],
  others: Record<string, CopyEvidence[]> = {},
) {
  const survivors = new Survivors();
  for (const [at, entry] of log.entries()) if (entry) survivors.add(at + 1, term(entry));
  const evidence = new Map([
    ...VOLUMES.map((volume) => [nodeName(volume), copies] as const),
    ...Object.entries(others),
  ]);
  const { commands } = survivors;
  const gaps = [...log.flatMap((entry, at) => (entry ? [] : at + 1)), log.length + 1];
  const versions = [{ index: 0, version: 12 }];
  const losses = { gaps, lastSure: Infinity, isTailLost: false };
  return {
    ...losses,
    commands,
    traces: new Traces(commands, evidence),
    evidence,
    versions,
    now: BigInt(TIME),
  };
}

/** Insertions as `+name subject numbers`, and omissions as `-name index`. */
function editsOf(inputs: Parameters<typeof salvageMetadata>[0]): string[] {
  const { insertions, omitted } = salvageMetadata(inputs);
  return [
    ...insertions.map(({ name, subject, args }) => {
      const numbers = args.filter((arg) => typeof arg === 'bigint' && arg < TIME).map(Number);
      return [`+${name}`, subject.replace('orders-r0-', ''), ...numbers].join(' ');
    }),
    ...omitted.map(({ name, index }) => `-${name} ${index}`),
  ];
}

const TWO = [copy(0, 0, 5), copy(1, 5, 8)];

test.each<[string, Log, CopyEvidence[], string[]]>([
  ['nothing', [CREATE, register(0, 0), GAP, sealed(0, 5), register(1, 5)], TWO, []],
  ['a creation', [GAP, register(0, 0)], [copy(0, 0, 5)], ['+create_topic orders 8']],
  ['a registration', [CREATE, GAP, sealed(0, 5), register(1, 5)], TWO, ['+register_segment s0 0']],
  ['a seal', [CREATE, register(0, 0), GAP, register(1, 5)], TWO, ['+seal_segment s0 5 50']],
  [
    'a seal below an overrun',
    [CREATE, register(0, 0), GAP, register(1, 5)],
    [copy(0, 0, 7)].concat(TWO.slice(1)),
    ['+seal_segment s0 5 50'],
  ],
  [
    'a seal beyond short copies',
    [CREATE, register(0, 0), GAP, register(1, 5)],
    [copy(0, 0, 3)].concat(TWO.slice(1)),
    ['+seal_segment s0 5 108'],
  ],
  [
    'everything',
    [],
    TWO,
    [
      '+create_topic orders 8',
      '+register_segment s0 0',
      '+seal_segment s0 5 50',
      '+register_segment s1 5',
    ],
  ],
  [
    'whole segments',
    [CREATE, register(0, 0), sealed(0, 5)],
    [copy(0, 0, 5), copy(3, 9, 12)],
    ['+register_segment s1 5', '+seal_segment s1 4 156', '+register_segment s3 9'],
  ],
  [
    'a deletion',
    [CREATE, register(0, 0), sealed(0, 5), GAP, register(1, 5)],
    TWO.slice(1),
    ['+delete_segment s0'],
  ],
  [
    'no deletion under a hold',
    [CREATE, HOLD, register(0, 0), sealed(0, 5), GAP, register(1, 5)],
    TWO.slice(1),
    [],
  ],
  [
    'no deletion without a loss after the seal',
    [CREATE, GAP, register(0, 0), sealed(0, 5), register(1, 5)],
    TWO.slice(1),
    [],
  ],
  [
    'the seal that won',
    [CREATE, register(0, 0), GAP, sealed(0, 4), register(1, 5)],
    TWO,
    ['+seal_segment s0 5 50', '-seal_segment 4'],
  ],
  [
    'nothing for a registration that lost a race',
    [CREATE, register(0, 0), GAP, register(7, 5)],
    [copy(0, 0, 5)],
    [],
  ],
  [
    'nothing for the orphan of a deletion',
    [CREATE, register(0, 0), sealed(0, 5), deletion(0), GAP],
    [copy(0, 0, 5)],
    [],
  ],
])('infers %s', (_, log, copies, expected) => {
  expect(editsOf(inputsOf(log, copies))).toEqual(expected);
});

test('presumes no expiry if a replica has lost its volume', () => {
  const log = [CREATE, register(0, 0), sealed(0, 5), GAP, register(1, 5)];
  expect(editsOf(inputsOf(log, TWO.slice(1), { [nodeName('n3')]: [] }))).toEqual([]);
});

test('adds the node that alone has some records to the replicas', () => {
  const inputs = inputsOf([CREATE, register(0, 0), GAP], [copy(0, 0, 3)], {
    'n4@h': [copy(0, 0, 5)],
  });
  expect(editsOf(inputs)).toEqual(['+set_segment_replicas s0']);
});

test.each([
  [3, []],
  [2, ['-seal_segment 3']],
])(
  'with entries sure up to %i, a seal below the end of most copies gives %j',
  (lastSure, expected) => {
    const inputs = inputsOf([CREATE, register(0, 0), sealed(0, 4)], [copy(0, 0, 5)]);
    expect(editsOf({ ...inputs, lastSure })).toEqual(expected);
  },
);

const batches = (seq: number, start: number, end: number) =>
  copy(seq, start, end, { isBatch: true, extents: [] });

test.each<[string, Log, CopyEvidence[]]>([
  ['the registration of orders-r0-s0 is lost', [CREATE, GAP], [batches(0, 0, 5)]],
  [
    'the seal of orders-r0-s0 is lost',
    [CREATE, register(0, 0, atom('batch')), GAP],
    [batches(0, 0, 5), copy(1, 5, 8)],
  ],
  ['does not start at the offset', [CREATE, GAP, register(0, 2)], [copy(0, 0, 5)]],
  [
    'has another size than its seal',
    [CREATE, register(0, 0), seal(0, 5, 77), GAP],
    [copy(0, 0, 5)],
  ],
  [
    'may belong to a deleted topic',
    [CREATE, register(0, 0), command('delete_topic', 'orders'), GAP],
    [copy(0, 0, 5)],
  ],
  [
    'newer than its deletion',
    [CREATE, register(0, 0), sealed(0, 5), deletion(0), GAP],
    [copy(0, 0, 5, { earliest: BigInt(TIME + 1) })],
  ],
  [
    'no history of splits and merges',
    [],
    [copy(0, 0, 5, { segment: 'orders-r1-s0', keys: { lowest: 0, highest: 200 } })],
  ],
  ['entry 2 is an unknown command', [CREATE, command('compact', 'orders')], []],
  ['sharded', [command('begin_migration', 'orders')], []],
])('refuses: %s', (reason, log, copies) => {
  expect(() => salvageMetadata(inputsOf(log, copies))).toThrow(reason);
});

test('omits only the commits that depend on a lost merge', () => {
  const commit = (group: string, source: number) =>
    command('commit_offset', group, 'orders', map([range(3), tuple(source, 1)]));
  const merged = copy(0, 0, 5, { segment: 'orders-r3-s0', keys: { lowest: 0, highest: 255 } });
  const { ambiguousCommits } = salvageMetadata(
    inputsOf([CREATE, GAP, commit('behind', 1), commit('current', 3)], [merged]),
  );
  expect([...ambiguousCommits].map(({ group }) => group)).toEqual(['behind']);
});

test.each<[string, Log, number, CopyEvidence[], number]>([
  ['omits it if the topic is lost', [GAP], 5, [], 1],
  ['omits it if the registration is lost', [CREATE, GAP], 5, [], 1],
  ['keeps it if it has read nothing', [CREATE, GAP], 0, [], 0],
  ['keeps it if the segment is listed', [CREATE, GAP, register(0, 0)], 5, [], 0],
  ['keeps it if the segment is on disk', [CREATE, GAP], 5, [copy(0, 0, 5)], 0],
])('for a commit after a gap, %s', (_, log, offset, copies, omitted) => {
  const commit = command('commit_offset', 'billing', 'orders', map([range(), tuple(0, offset)]));
  expect(salvageMetadata(inputsOf([...log, commit], copies)).ambiguousCommits.size).toBe(omitted);
});

test('asks for keys only in ranges that may be newer than the first gap, and spares copies with a surviving seal', () => {
  const inRange = (seq: number) => copy(0, 0, 5, { segment: `orders-r${seq}-s0` });
  const { traces, gaps } = inputsOf(
    [CREATE, register(0, 0), sealed(0, 5), GAP],
    [inRange(0), inRange(1)],
  );
  expect([...copyQueries(traces, Math.min(...gaps)).values()]).toEqual([
    { segment: 'orders-r0-s0', probes: [5n], keyBits: null, seal: { end: 5n, bytes: 50n } },
    { segment: 'orders-r1-s0', probes: [], keyBits: 8, seal: null },
  ]);
});
