import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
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
  return { ...change, volume, install };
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
