import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { RaftSwap } from '../../../src/engine/commit/swap-raft.js';
import { digestAt } from '../../../src/engine/raft/raft-tree.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { lockedVolume } from '../../helpers/operations/locking.js';
import { quietDisk } from '../../helpers/remote/memory-hosts.js';

const WAL = '0000000000000001.wal';

function raftDirectory(path: string, wal: string): string {
  mkdirSync(path, { recursive: true });
  writeFileSync(join(path, WAL), wal);
  return path;
}

/** A swap whose plan replaces the WAL `old` with the WAL `new`. */
function plannedSwap() {
  const volume = tempDirectory();
  const logRoot = join(volume, 'log');
  mkdirSync(logRoot);
  const directory = raftDirectory(join(volume, 'ra/malachi@n1'), 'old');
  const change = {
    directory,
    staged: join(volume, 'ra/staged'),
    superseded: join(volume, 'ra/superseded'),
    backup: join(volume, 'backup'),
    before: digestAt(quietDisk, directory),
    after: digestAt(quietDisk, raftDirectory(tempDirectory(), 'new')),
  };
  const install = (stored: string) =>
    new RaftSwap(quietDisk, change).install(lockedVolume({ logRoot }), (staged) => {
      if (staged !== null) raftDirectory(staged, stored);
      return Promise.resolve();
    });
  return { ...change, change, volume, install };
}

test('installs a staged directory that matches the plan, and backs up the old directory', async () => {
  const { directory, backup, install } = plannedSwap();
  await install('new');
  expect(readFileSync(join(directory, WAL), 'utf8')).toBe('new');
  expect(readFileSync(join(backup, WAL), 'utf8')).toBe('old');
});

test('changes nothing if the disk has altered the staged directory', async () => {
  const { volume, staged, install } = plannedSwap();
  const before = readTree(volume);
  await expect(install('nex')).rejects.toMatchObject({ code: 'ECHANGED', path: staged });
  expect(readTree(volume)).toEqual(before);
});

test.each([
  ['the same', 0],
  ['another', 8192],
])('with the backup on %s file system, copying it takes %i bytes', async (_name, copied) => {
  const { change, volume, directory, backup, install } = plannedSwap();
  const ra = join(volume, 'ra');
  const stat: Disk['stat'] = (path) => ({
    ...quietDisk.stat(path),
    identity: copied > 0 && path.startsWith(ra) ? '2:1' : '1:1',
  });
  const swap = () =>
    new RaftSwap(Object.assign(Object.create(quietDisk) as Disk, { stat }), change);
  const total = (needs: { bytes: number }[]) => needs.reduce((sum, { bytes }) => sum + bytes, 0);
  expect(swap().spaceToInstall([0, 4097])).toEqual([
    { path: ra, bytes: 12288 },
    { path: volume, bytes: copied },
  ]);
  expect(swap().spaceToUndo(backup)).toEqual([]);
  await install('new');
  expect(readFileSync(join(directory, WAL), 'utf8')).toBe('new');
  expect(swap().spaceToInstall([0, 4097])).toEqual([]);
  expect(total(swap().spaceToUndo(backup))).toBe(copied);
});

test('counts the staged directory of an interrupted run as free space', () => {
  const { change, staged } = plannedSwap();
  raftDirectory(staged, 'n');
  expect(new RaftSwap(quietDisk, change).spaceToInstall([0, 4097])[0]?.bytes).toBe(4096);
});
