/* What `ra` does with damaged files. real-ra.slow.test.ts checks these predictions against the library. */
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { readRaftMetadata } from '../../../src/index.js';
import { cluster } from '../../helpers/raft/cluster.js';
import { atom, compressed, detsFile, tuple, uint } from '../../helpers/raft/encoder.js';
import { pathsBelow, realVolumes } from '../../helpers/raft/real-volumes.js';
import { flip } from '../../helpers/raft/volumes.js';

type Damage = (path: string) => void;

const RING_SEGMENT = /ELIXIR\w+\/\d+\.segment$/;
const RING_CONFIG = /ELIXIR\w+\/config$/;
const empty: Damage = (path) => writeFileSync(path, '');
const flipAt =
  (position: number): Damage =>
  (path) =>
    flip(path, position);
const replace =
  (text: string | RegExp, replacement: string): Damage =>
  (path) =>
    writeFileSync(path, readFileSync(path, 'latin1').replace(text, replacement), 'latin1');
const slot = (number: number, field: number): number => 8 + 32 * number + field;

test.each<[string, RegExp, Damage]>([
  ['the file is missing', /names\.dets$/, rmSync],
  ['the file is empty', /names\.dets$/, empty],
  ['the header is corrupt', /names\.dets$/, flipAt(9)],
  ['the header is corrupt', /names\.dets$/, (path) => writeFileSync(path, Buffer.alloc(6064))],
  ['the table is corrupt', /names\.dets$/, flipAt(314)],
  ['the table is corrupt', /names\.dets$/, replace('LogRing', 'LogRinh')],
  ['the table is corrupt', /meta\.dets$/, replace(/nonode@/g, 'nonod\xff@')],
  ['the file lists no member of', /names\.dets$/, (path) => truncateSync(path, 1400)],
  ['the file is empty', /meta\.dets$/, empty],
  ['a row is corrupt', /meta\.dets$/, (path) => writeFileSync(path, detsFile(tuple('UID', 1)))],
  ['the file is empty', /\.wal$/, empty],
  ['expected a RAWA header', /\.wal$/, flipAt(0)],
  ['the file is empty', RING_CONFIG, empty],
  ['has a syntax error', RING_CONFIG, replace(/\.\s*$/, '')],
  ['uid is missing or invalid', RING_CONFIG, replace('<<"E', '<<"F')],
  ['tick_timeout is missing or invalid', RING_CONFIG, replace('=> 1000', '=> q000')],
  ['machine is missing or invalid', RING_CONFIG, replace('RingMachine', 'RingMachind')],
  ['machine is missing or invalid', RING_CONFIG, replace('RingMachine', 'Ring####ine')],
  ['has a wrong checksum', RING_SEGMENT, flipAt(-5)],
  ['the slot at byte 40 is corrupt', RING_SEGMENT, flipAt(slot(1, 23))],
  ['the file is empty', RING_SEGMENT, empty],
])('a node must not start if "%s" (%s)', (reason, file, damage) => {
  const { find, shown, diagnose } = realVolumes('boot/single-restarted');
  const path = find(file);
  damage(path);
  const { errors, steps } = diagnose();
  expect(errors.find((error) => error.path === shown(path))?.message).toContain(reason);
  expect(steps.map((step) => step.raft_action ?? step.kind)).toEqual([
    'backup',
    'keep_stopped',
    'diagnose',
  ]);
});

test.each<[string, RegExp, Damage]>([
  ['the .wal file is missing', /n2.*\.wal$/, rmSync],
  ['was applied', /n2.*\.wal$/, (path) => truncateSync(path, 2000)],
  ['the uid of member', /n2.*\.wal$/, replace(/(ELIXIR)\w/, '$1_')],
  ['but it is missing', /n2.*ELIXIR\w+$/, (path) => rmSync(path, { recursive: true })],
  ['machine differs', /n2.*ELIXIR\w+\/config$/, replace('Machine', 'Automat')],
  ['initial_members differs', /n2.*ELIXIR\w+\/config$/, replace('@n1', '@n9')],
  ['the first entry of the log is missing', /n2.*MALACH\w+\/\d+\.segment$/, flipAt(slot(0, 15))],
  ['the log has a gap at entry 9', /n2.*MALACH\w+\/\d+\.segment$/, flipAt(slot(9, 15))],
])('only the damaged node starts last if "%s"', (reason, file, damage) => {
  const { find, diagnose } = realVolumes('short');
  damage(find(file));
  const { errors, raft_nodes: nodes, start_order: order } = diagnose();
  expect(errors.map(({ message }) => message).join()).toContain(reason);
  expect([order, ...nodes.map(({ state }) => state)]).toEqual([
    'staged',
    'intact',
    'damaged',
    'intact',
  ]);
});

function tornSegment(bytes: number): Damage {
  return (member) => {
    const flushed = realVolumes('boot/single-restarted').find(/MALACH\w+\/\d+\.segment$/);
    const path = join(member, '0000000000000001.segment');
    writeFileSync(path, readFileSync(flushed).subarray(0, bytes));
  };
}

test.each<[string, string, Damage]>([
  ['an empty segment', 'single', tornSegment(0)],
  ['a segment with only a header', 'single', tornSegment(8)],
  ['a segment whose last entries are missing', 'single', tornSegment(-100)],
  ['a torn segment that was flushed again', 'reflushed', () => undefined],
  ['a missing meta.dets', 'single', (member) => rmSync(join(member, '../meta.dets'))],
  [
    'a meta.dets without rows',
    'single',
    (member) => truncateSync(join(member, '../meta.dets'), 1400),
  ],
  [
    'a torn write in the WAL',
    'single',
    (member) => appendFileSync(join(member, '../0000000000000001.wal'), Buffer.of(0x40, 0, 1, 7)),
  ],
])('ra recovers from %s, so the node is healthy', (_, name, damage) => {
  const { find, page } = realVolumes(`boot/${name}`);
  damage(find(/MALACH\w+$/));
  expect(page()).toMatch(/^Healthy: 5 segments/);
});

test('an empty segment before an intact one is a fault', () => {
  const { find, diagnose } = realVolumes('boot/single-restarted');
  empty(join(find(/MALACH\w+$/), '0000000000000000.segment'));
  expect(diagnose().errors).toMatchObject([
    { message: expect.stringContaining('is empty') as string },
  ]);
});

test('a torn snapshot is no fault if the log has its entries', () => {
  const { at, run } = cluster('snapshot');
  for (const path of pathsBelow(at('.'), /snapshot\.dat$/)) {
    const newer = join(dirname(path), '../0000000000000001_0000000000001072');
    mkdirSync(newer);
    empty(join(newer, 'snapshot.dat'));
  }
  expect(run('diagnose .').status).toBe(0);
});

test('an unused directory of the same history is not a replaced member', () => {
  const { find, page } = realVolumes('boot/single-restarted');
  const member = find(/MALACH\w+$/);
  const old = join(member, '../MALACHOLD');
  cpSync(member, old, { recursive: true });
  replace(/MALACH\w+/g, 'MALACHOLD')(join(old, 'config'));
  expect(page()).toMatch(/^Healthy/);
});

test('a table with huge compressed rows is read without decompressing them', () => {
  const { root, find } = realVolumes('boot/single');
  const list = Buffer.concat([Buffer.of(108), uint(9e6, 4), Buffer.alloc(18e6, Buffer.of(104, 0))]);
  const row = compressed(tuple(atom('a'), Buffer.concat([list, Buffer.of(106)])));
  appendFileSync(find(/names\.dets$/), detsFile(...Array<Buffer>(8).fill(row)).subarray(1336));
  const before = process.memoryUsage().heapUsed;
  expect(readRaftMetadata(root)).toMatchObject({ topics: [{ name: 'orders' }], uncertainties: [] });
  expect(process.memoryUsage().heapUsed - before).toBeLessThan(100e6);
});
