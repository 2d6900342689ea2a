import * as fs from 'node:fs';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { StorageError } from '../../src/errors.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { requireLinux } from '../helpers/machine/linux.js';

vi.mock('node:fs', async (load) => {
  const real = await load<typeof fs>();
  return { ...real, readdirSync: vi.fn(real.readdirSync), statfsSync: vi.fn(real.statfsSync) };
});

/** The error that Node throws if an entry disappears between readdir and lstat. */
const GONE = Object.assign(new Error('ENOENT: no such file or directory'), {
  code: 'ENOENT',
  errno: -2,
  syscall: 'lstat',
});

test('lists the remaining entries if one disappears during the listing', () => {
  const directory = tempDirectory();
  writeFileSync(join(directory, 'file'), '');
  mkdirSync(join(directory, 'directory'));
  symlinkSync('/nowhere', join(directory, 'link'));
  const listed = nodeDisk.readDirectory(directory);
  expect(listed.map(({ name, kind }) => [name, kind])).toEqual([
    ['directory', 'directory'],
    ['file', 'file'],
    ['link', 'link'],
  ]);
  vi.mocked(fs.readdirSync).mockImplementationOnce(() => {
    throw GONE;
  });
  expect(nodeDisk.readDirectory(directory)).toEqual(listed);
});

test('throws when listing a missing directory', () => {
  expect(() => nodeDisk.readDirectory(join(tempDirectory(), 'none'))).toThrow(StorageError);
});

test.each([
  [-74, 'EBADMSG', '(EBADMSG)'],
  [-117, 'EUCLEAN', '(EUCLEAN)'],
  [-122, 'EDQUOT', 'disk quota exceeded (EDQUOT): raise the disk quota'],
])('reports error %i as %s, although Node.js has no name for it', (errno, code, text) => {
  requireLinux('these error numbers');
  vi.mocked(fs.readdirSync).mockImplementationOnce(() => {
    throw Object.assign(new Error('unknown'), { errno, code: `Unknown system error ${errno}` });
  });
  expect(() => nodeDisk.readDirectory(tempDirectory())).toThrow(
    expect.objectContaining({ code, message: expect.stringContaining(text) as string }),
  );
});

test.each([
  [0, Number.MAX_SAFE_INTEGER],
  [1000, 0],
])('a file system of %i blocks, none of them free, has %i free bytes', (blocks, free) => {
  const directory = tempDirectory();
  const stats = Object.assign(fs.statfsSync(directory), { blocks, bfree: 0, bavail: 0 });
  vi.mocked(fs.statfsSync).mockReturnValueOnce(stats);
  expect(nodeDisk.freeBytes(directory)).toBe(free);
});
