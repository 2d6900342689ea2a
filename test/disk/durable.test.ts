import { chmodSync, chownSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createFile, makeDirectoryForOwner, replaceFile } from '../../src/disk/durable.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const isRoot = process.getuid?.() === 0;

test('assigns a new file to the owner of its directory', () => {
  const directory = join(tempDirectory(), 'copy');
  mkdirSync(directory);
  const owner = isRoot ? 4711 : statSync(directory).uid;
  if (isRoot) chownSync(directory, owner, 4712);
  replaceFile(nodeDisk, join(directory, 'SEALED'), Buffer.from('x'));
  expect(statSync(join(directory, 'SEALED')).uid).toBe(owner);
});

test('creates owner-only files unless an existing file provides the permissions', () => {
  const root = tempDirectory();
  chmodSync(root, 0o755);
  const copy = join(root, 'bills-r0-s0');
  const modes = (): string[] =>
    [copy, join(copy, 'SEALED')].map((path) => (statSync(path).mode & 0o777).toString(8));
  makeDirectoryForOwner(nodeDisk, copy);
  createFile(nodeDisk, join(copy, 'SEALED'), Buffer.from(''));
  expect(modes()).toEqual(['700', '600']);
  rmSync(copy, { recursive: true });
  writeFileSync(join(root, 'malachi.format'), '');
  chmodSync(join(root, 'malachi.format'), 0o640);
  makeDirectoryForOwner(nodeDisk, copy);
  createFile(nodeDisk, join(copy, 'SEALED'), Buffer.from(''));
  expect(modes()).toEqual(['755', '640']);
});

test('drops group access if the original owner cannot be restored', () => {
  const path = join(tempDirectory(), 'SEALED');
  writeFileSync(path, '');
  chmodSync(path, 0o640);
  if (isRoot) chownSync(path, 4711, 4712);
  const disk = new FaultyDisk().inject(
    { kind: 'fail', code: 'EPERM' },
    ({ name }) => name === 'changeOwner',
  );
  replaceFile(disk, path, Buffer.from('x'));
  const { size, mode } = statSync(path);
  expect([size, mode & 0o777]).toEqual([1, isRoot ? 0o600 : 0o640]);
});

test('includes the path in an error on a file descriptor', () => {
  const path = join(tempDirectory(), 'full');
  writeFileSync(path, '');
  const fd = nodeDisk.open(path, 'read');
  expect(() => nodeDisk.write(fd, Buffer.from('x'), 0)).toThrow(`${path}: bad file descriptor`);
  nodeDisk.close(fd);
});
