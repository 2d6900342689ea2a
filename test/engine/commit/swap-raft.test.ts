import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Disk } from '../../../src/disk/disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { copyTreeExactly } from '../../../src/disk/tree.js';
import { RaftSwap } from '../../../src/engine/commit/swap-raft.js';
import { digestAt } from '../../../src/engine/raft/raft-tree.js';
import { StorageError } from '../../../src/errors.js';
import { forEachCrashState } from '../../helpers/disk/crash-states.js';
import { LOSSES } from '../../helpers/disk/crashes.js';
import { CrashError, type FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../../helpers/disk/quiet-disk.js';
import { MANY_SEEDS } from '../../helpers/disk/reorderings.js';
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
  expect(swap().spaceToUndo({ path: backup, mayMove: true })).toEqual([]);
  await install('new');
  expect(readFileSync(join(directory, WAL), 'utf8')).toBe('new');
  expect(swap().spaceToInstall([0, 4097])).toEqual([]);
  expect(total(swap().spaceToUndo({ path: backup, mayMove: true }))).toBe(copied);
  expect(total(swap().spaceToUndo({ path: backup, mayMove: false }))).toBeGreaterThan(0);
});

test('counts the staged directory of an interrupted run as free space', () => {
  const { change, staged } = plannedSwap();
  raftDirectory(staged, 'n');
  expect(new RaftSwap(quietDisk, change).spaceToInstall([0, 4097])[0]?.bytes).toBe(4096);
});

test.each([
  ['install', 'install', false],
  ['install', 'undo', false],
  ['undo', 'undo', false],
  ['install', 'install', true],
  ['install', 'undo', true],
  ['undo', 'undo', true],
] as const)(
  'after a power loss during %s, %s completes (other file system: %s)',
  async (first, second, isCrossDevice) => {
    const { change, volume, directory, backup } = plannedSwap();
    const rebuilt = raftDirectory(tempDirectory(), 'new');
    const run = async (goal: 'install' | 'undo', base: Disk): Promise<void> => {
      const rename = (from: string, to: string): void => {
        if (isCrossDevice && from.startsWith(backup) !== to.startsWith(backup))
          throw new StorageError('EXDEV', from, 'another file system');
        base.rename(from, to);
      };
      const disk = overlay(base, { rename, copyAccessList: () => undefined });
      const [swap, locked] = [
        new RaftSwap(disk, change),
        lockedVolume({ logRoot: join(volume, 'log') }),
      ];
      if (goal === 'undo') return swap.undo(locked, { path: change.backup, mayMove: true });
      await swap.install(locked, (staged) => {
        if (staged !== null) copyTreeExactly(disk, rebuilt, staged);
        return Promise.resolve();
      });
    };
    const work = (disk: FaultyDisk) =>
      run(first, withoutProcesses(disk)).catch((error: unknown) => {
        if (!(error instanceof CrashError)) throw error;
      });
    if (first === 'undo') await run('install', quietDisk);
    const crashes = { volume, work, loss: LOSSES['unsynced bytes lost'], seeds: MANY_SEEDS };
    const changes = await forEachCrashState(crashes, async (nth) => {
      await run(second, quietDisk);
      const walOf = (path: string) => readFileSync(join(path, WAL), 'utf8');
      expect(walOf(directory), `change ${nth}`).toBe(second === 'install' ? 'new' : 'old');
      if (second === 'install') expect(walOf(backup), `change ${nth}`).toBe('old');
      expect(readdirSync(join(volume, 'ra')), `change ${nth}`).toEqual(['malachi@n1']);
    });
    expect(changes).toBeGreaterThan(8);
  },
);
