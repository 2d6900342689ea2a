import { closeSync, constants, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findFileHolders } from '../../src/disk/file-holders.js';
import { observeNode, requireUnused } from '../../src/disk/in-use.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { overlay } from '../../src/disk/overlay.js';
import { StorageError } from '../../src/errors.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { OPEN_FILES, requireLinux } from '../helpers/machine/linux.js';

const LOG = 'log/t-r0-s0/00000000000000000000.log';
const WAL = 'ra/malachi@n1/0000000000000001.wal';

/**
 * Opens a file as `malachi` does, and returns a disk on which this process appears to be another.
 *
 * @param race runs once, just before the scan reads the descriptor's flags.
 */
function scanWith(name: string, race: (reopen: (path: string | null) => void) => void) {
  requireLinux(OPEN_FILES);
  const volume = nodeDisk.realPath(tempDirectory());
  for (const file of [LOG, WAL]) {
    mkdirSync(join(volume, file, '..'), { recursive: true });
    writeFileSync(join(volume, file), 'x');
  }
  const fd = openSync(join(volume, name), constants.O_RDONLY | constants.O_NONBLOCK);
  let current: number | null = fd;
  const reopen = (path: string | null): void => {
    if (current !== null) closeSync(current);
    current = path === null ? null : openSync(join(volume, path), 'a');
  };
  onTestFinished(() => reopen(null));
  let hasRaced = false;
  const disk = overlay(nodeDisk, {
    readLink: (path) => (path === '/proc/self' ? '0' : nodeDisk.readLink(path)),
    open: (path, ...rest) => {
      if (path === `/proc/${process.pid}/fdinfo/${fd}` && !hasRaced) {
        hasRaced = true;
        race(reopen);
      }
      return nodeDisk.open(path, ...rest);
    },
  });
  return { disk, root: join(volume, 'log') };
}

test.each([
  [LOG, null],
  [WAL, null],
  [LOG, 'output'],
  [WAL, 'output'],
])('a reader of %s that closes it during the scan is no node (reused for %s)', (name, next) => {
  const scan = () => scanWith(name, (reopen) => reopen(next));
  const first = scan();
  expect(findFileHolders(first.disk, first).holders).toMatchObject([{ role: 'closed' }]);
  const second = scan();
  expect(observeNode(second.disk, second)).toBe('stopped');
  const third = scan();
  expect(requireUnused(third.disk, third, true).reading).toEqual([]);
});

test('a writing command refuses if the process has reopened a file for writing', () => {
  const { disk, root } = scanWith(LOG, (reopen) => reopen('log/t-r0-s0/SEALED'));
  expect(() => requireUnused(disk, { root }, true)).toThrow('that process can write to the file');
});

test('an open descriptor whose flags cannot be read counts as a writer', () => {
  const { disk, root } = scanWith(LOG, () => undefined);
  const denying = overlay(disk, {
    open: (path, ...rest) => {
      if (path.includes('/fdinfo/')) throw new StorageError('EACCES', path, 'permission denied');
      return disk.open(path, ...rest);
    },
  });
  expect(() => requireUnused(denying, { root }, true)).toThrow(
    'that process can write to the file',
  );
});
