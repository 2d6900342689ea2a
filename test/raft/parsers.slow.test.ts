import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { MemberLog } from '../../src/control-plane/raft/member-log.js';
import { Replay } from '../../src/control-plane/raft/replay.js';
import { parseConfig } from '../../src/format/raft/config.js';
import { parseDets } from '../../src/format/raft/dets.js';
import { scanSegment, scanWal, sliceOf, type EntrySink } from '../../src/format/raft/log-files.js';
import { parseSnapshot } from '../../src/format/raft/state-files.js';
import { RaftFormatError, decodeTerm } from '../../src/format/raft/term.js';
import { memorySource } from '../../src/format/scan/byte-source.js';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { tempCopy } from '../helpers/disk/temp.js';
import {
  command,
  compressed,
  map,
  noop,
  numbered,
  segmentFile,
  snapshotFile,
  term,
  tuple,
  uint,
  walFile,
} from '../helpers/raft/encoder.js';
import {
  CREATE,
  HOLD,
  VOLUMES,
  findFile,
  goldenCase,
  raDirs,
  range,
  register,
  replicas,
  seal,
  segmentsOf,
} from '../helpers/raft/volumes.js';
import { randomFrom, type Random } from '../helpers/records/random.js';

const BODIES = [
  noop(12),
  CREATE,
  register(0, 0),
  seal(0, 10),
  command('set_range_starts', 'orders', map([range(), 5])),
  command('split_range', range()),
  HOLD,
];
const ENTRIES = numbered(BODIES);
const WAL = walFile('UID', ENTRIES);
const real = (suffix: string) => readFileSync(findFile(goldenCase('snapshot/n1'), suffix));

function collect(scan: (sink: EntrySink) => void): Buffer[] {
  const bodies: Buffer[] = [];
  scan({
    add: (_index, _term, entry) => void bodies.push(Buffer.from(sliceOf(entry).subarray(1))),
  });
  return bodies;
}

function reject(_index: number, reason: string): never {
  throw new RaftFormatError(reason);
}

const readWal = (bytes: Buffer) =>
  collect((sink) => scanWal(memorySource(bytes), new Map([['UID', sink]]), true));
const readSegment = (bytes: Buffer) =>
  collect((sink) => scanSegment(memorySource(bytes), sink, 0, true, reject));

function mutate(random: Random, original: Buffer): Buffer {
  const bytes = Buffer.from(original);
  const at = random(bytes.length);
  const fill = (value: number, length: number) =>
    bytes.fill(value, at, Math.min(bytes.length, at + length));
  switch (random(5)) {
    case 0:
      return bytes.subarray(0, at);
    case 1:
      return fill(255, 4);
    case 2:
      return fill(0, 1 + random(64));
    case 3:
      return fill(97 + random(23), 1);
    default:
      return fill(bytes.readUInt8(at) ^ (1 << random(8)), 1);
  }
}

const snapshot = parseSnapshot(real('snapshot.dat'));

test.each<[string, Buffer, (bytes: Buffer) => unknown]>([
  ['term', term(register(0, 0)), decodeTerm],
  ['compressed term', term(compressed(HOLD)), decodeTerm],
  ['WAL', real('.wal'), readWal],
  ['segment', segmentFile(ENTRIES), readSegment],
  ['config', real('config'), (bytes) => parseConfig(bytes, 'UID')],
  ['DETS table', real('meta.dets'), parseDets],
  ['snapshot', real('snapshot.dat'), parseSnapshot],
  [
    'snapshot state',
    snapshot.state,
    (bytes) => new Replay(new MemberLog(), []).loadSnapshot(snapshot.header, bytes),
  ],
])('a mutated %s is parsed or rejected with a format error', (_, original, parse) => {
  const random = randomFrom(1);
  const crashes: unknown[] = [];
  parse(original);
  for (let round = 0; round < 1500; round++) {
    try {
      parse(mutate(random, original));
    } catch (error) {
      if (!(error instanceof RaftFormatError)) crashes.push(error);
    }
  }
  expect(crashes).toEqual([]);
});

test('a replay of mutated commands finishes or reports a fault', () => {
  const random = randomFrom(2);
  for (let round = 0; round < 1500; round++) {
    const entries = BODIES.map((body, n) =>
      term(n === round % BODIES.length ? mutate(random, body) : body),
    );
    const log = new MemberLog();
    const replay = new Replay(log, []);
    for (const sink of [log, replay])
      entries.forEach((buffer, n) =>
        sink.add(n + 1, 1, { buffer, start: 0, end: buffer.length }, false),
      );
    expect(replay.fault === null).toBe(replay.index === entries.length);
  }
});

test('corruption on any number of disks never makes a wrong seal certain', () => {
  const random = randomFrom(3);
  const paths = raDirs(tempCopy(goldenCase('overwritten')), VOLUMES);
  const truth = segmentsOf(readRaftMetadata(paths));
  const files = paths
    .map((path) => findFile(path, '.wal'))
    .map((path) => ({ path, bytes: readFileSync(path) }));
  for (let round = 0; round < 300; round++) {
    for (const { path, bytes } of files)
      writeFileSync(path, random(3) ? mutate(random, bytes) : bytes);
    const certain = segmentsOf(readRaftMetadata(paths)).filter(
      ({ state, uncertain }) => state === 'sealed' && !uncertain,
    );
    expect(truth, `round ${round}`).toEqual(expect.arrayContaining(certain));
  }
});

test.each<[string, () => Buffer]>([
  ['nested over 64 levels', () => Buffer.alloc(200_000, Buffer.of(104, 1))],
  ['over 10 million elements', () => Buffer.of(108, 255, 255, 255, 255)],
  ['truncated', () => Buffer.of(109, 255, 255, 255, 255)],
  ['larger than 128 MiB', () => compressed(Buffer.alloc(2 ** 27 + 1))],
])('rejects a term with the error "%s"', (message, body) => {
  expect(() => decodeTerm(term(body()))).toThrow(message);
});

test.each([0, 4096])('a torn WAL followed by %i zeros yields its complete records', (zeros) => {
  const start = walFile('UID', ENTRIES.slice(0, -1)).length;
  for (let end = start; end < WAL.length; end++)
    expect(readWal(Buffer.concat([WAL.subarray(0, end), Buffer.alloc(zeros)]))).toEqual(
      BODIES.slice(0, -1),
    );
});

test.each([0, 8192])(
  'a corrupt length is not a torn write in a WAL followed by %i zeros',
  (zeros) => {
    const bytes = Buffer.concat([WAL, Buffer.alloc(zeros)]);
    bytes.set(uint(4096, 4), walFile('UID', ENTRIES.slice(0, 2)).length + 7);
    expect(() => readWal(bytes)).toThrow('more data follows');
  },
);

test('reads entries that cross or exceed the read buffer', () => {
  const bodies = [700_000, 700_000, 1_500_000, 1].map((size, n) => tuple(String(n).repeat(size)));
  expect(readWal(walFile('UID', numbered(bodies)))).toEqual(bodies);
  expect(readSegment(segmentFile(numbered(bodies)))).toEqual(bodies);
});

test('reads segment version 1 and rejects version 3', () => {
  expect(readSegment(segmentFile(ENTRIES, 1))).toEqual(BODIES);
  expect(() => readSegment(segmentFile(ENTRIES, 3))).toThrow('the Raft file has version 3');
});

test('accepts a padded snapshot', () => {
  const header = { index: 5, term: 1, machine_version: 12, cluster: replicas() };
  expect(decodeTerm(parseSnapshot(snapshotFile(header, 7, 4000)).state)).toBe(7n);
});
