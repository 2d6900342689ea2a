import {
  appendFileSync,
  cpSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { readMetadata } from '../../../src/engine/cluster/metadata.js';
import { RaftReplays } from '../../../src/engine/raft/raft-replays.js';
import { readRaft } from '../../../src/engine/raft/read-raft.js';
import { StorageError } from '../../../src/errors.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { framesOf } from '../../helpers/clusters/log-files.js';
import { FaultyDisk, type DiskCall } from '../../helpers/disk/faulty-disk.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { noop, numbered } from '../../helpers/raft/encoder.js';
import {
  CREATE,
  findFile,
  flip,
  goldenCase,
  memberWal,
  raDirs,
  register,
  seal,
  segmentsOf,
  writeMember,
} from '../../helpers/raft/volumes.js';

const COMMANDS = [noop(12), CREATE, register(0, 0)];
/** In whole seconds, so that a test can restore it exactly. */
const MODIFIED_AT = 1e9;

function member() {
  const directory = writeMember('n1', numbered(COMMANDS));
  const wal = findFile(directory, '.wal');
  utimesSync(wal, MODIFIED_AT, MODIFIED_AT);
  return { directory, wal };
}

test('opens no file while the files are unchanged, under any of their paths', () => {
  const { directory } = member();
  const link = join(tempDirectory(), 'ra');
  symlinkSync(dirname(directory), link);
  const replays = new RaftReplays();
  const first = replays.read(nodeDisk, [directory]);
  const disk = new FaultyDisk();
  for (const path of [directory, dirname(directory), link])
    expect(replays.read(disk, [path])).toBe(first);
  expect(disk.calls.filter(({ name }) => name === 'open')).toEqual([]);
});

test('the metadata is derived again only from a new replay', () => {
  const { directory, wal } = member();
  const replays = new RaftReplays();
  const read = () => readMetadata(nodeDisk, [directory], replays);
  expect(read()).toBe(read());
  expect(read().segments).toMatchObject([{ state: 'active' }]);
  cpSync(findFile(writeMember('n1', numbered([...COMMANDS, seal(0, 5)])), '.wal'), wal);
  expect(read().segments).toMatchObject([{ state: 'sealed' }]);
});

test('keeps the replays of different directories apart', () => {
  const paths = [member().directory, member().directory];
  const replays = new RaftReplays();
  const states = paths.map((path) => replays.read(nodeDisk, [path]));
  expect(states[0]).not.toBe(states[1]);
  for (const [at, path] of paths.entries()) expect(replays.read(nodeDisk, [path])).toBe(states[at]);
});

test('returns the entries that a node has appended since the last replay', () => {
  const { directory, wal } = member();
  const replays = new RaftReplays();
  expect(segmentsOf(replays.read(nodeDisk, [directory]))).toHaveLength(1);
  writeFileSync(wal, memberWal(numbered([...COMMANDS, seal(0, 5), register(1, 5)])));
  expect(segmentsOf(replays.read(nodeDisk, [directory]))).toHaveLength(2);
});

test.each<[string, (wal: string) => void]>([
  ['only the time of a file', (wal) => utimesSync(wal, 1, 1)],
  [
    'only the size of a file',
    (wal) => {
      appendFileSync(wal, Buffer.alloc(1));
      utimesSync(wal, MODIFIED_AT, MODIFIED_AT);
    },
  ],
  [
    'only the inode of a file',
    (wal) => {
      cpSync(wal, `${wal}.new`, { preserveTimestamps: true });
      renameSync(`${wal}.new`, wal);
    },
  ],
  ['a file in a subdirectory', (wal) => appendFileSync(join(dirname(wal), 'UID/config'), '\n')],
  ['the list of files', (wal) => rmSync(wal)],
])('replays once more after %s has changed', (_, change) => {
  const { directory, wal } = member();
  const replays = new RaftReplays();
  const first = replays.read(nodeDisk, [directory]);
  change(wal);
  const second = replays.read(nodeDisk, [directory]);
  expect(second).not.toBe(first);
  expect(replays.read(nodeDisk, [directory])).toBe(second);
});

describe('the report of one node', () => {
  test('lists a copy that has appeared beside the unchanged directory', () => {
    const { directory } = member();
    const replays = new RaftReplays();
    const first = replays.report(nodeDisk, directory);
    cpSync(directory, `${directory}.bak`, { recursive: true });
    const second = replays.report(nodeDisk, directory);
    expect(second.members).toBe(first.members);
    expect([first.state.copies, second.state.copies]).toEqual([[], [`${directory}.bak`]]);
  });

  test('does not read a corrupt log again', () => {
    const { directory, wal } = member();
    flip(wal, 0);
    const replays = new RaftReplays();
    const first = replays.report(nodeDisk, directory);
    expect(first.state.faults).not.toEqual([]);
    expect(replays.report(nodeDisk, directory).members).toBe(first.members);
  });

  test('does not repeat a read error that has ended', () => {
    const { directory, wal } = member();
    const failing = overlay(nodeDisk, {
      open: (path, ...rest) => {
        if (path === wal) throw new StorageError('EACCES', path, 'permission denied');
        return nodeDisk.open(path, ...rest);
      },
    });
    const replays = new RaftReplays();
    expect(replays.report(failing, directory).state.isReadable).toBe(false);
    expect(replays.report(nodeDisk, directory).state.isReadable).toBe(true);
  });
});

describe('a writing command', () => {
  const walOpens = (calls: readonly DiskCall[]): number =>
    calls.filter(({ name, path }) => name === 'open' && path.endsWith('.wal')).length;

  test.each(['settle', 'repair', 'apply'])('%s replays once before it writes', async (command) => {
    const cluster = tempCopy(goldenCase('clean'));
    const log = findFile(join(cluster, 'n1/log/orders-r0-s0'), '.log');
    const intact = readFileSync(log);
    if (command === 'settle') appendFileSync(log, framesOf(15, 16));
    else flip(log, 25);
    const plan = join(tempDirectory(), 'plan.json');
    if (command === 'apply') await runInProcess(['diagnose', cluster, '--plan-out', plan]);
    const oneReplay = new FaultyDisk();
    readRaft(oneReplay, raDirs(cluster));

    const disk = new FaultyDisk();
    const operand = command === 'apply' ? plan : cluster;
    const options = ['--apply', '--yes', '--quarantine', tempDirectory()];
    const { stderr } = await runInProcess([command, operand, ...options], disk);
    expect(readFileSync(log), stderr).toEqual(intact);
    const written = disk.calls.findIndex(({ changes, path }) => changes && path.startsWith(log));
    expect(written).toBeGreaterThan(0);
    expect(walOpens(disk.calls.slice(0, written))).toBe(walOpens(oneReplay.calls));
    if (command === 'apply') expect(walOpens(disk.calls)).toBe(walOpens(oneReplay.calls));
  });
});
