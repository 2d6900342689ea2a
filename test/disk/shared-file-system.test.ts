import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withDirectory } from '../../src/disk/empty-directories.js';
import { requireUnused } from '../../src/disk/in-use.js';
import { sharedFileSystemOf } from '../../src/disk/mounts.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { overlay } from '../../src/disk/overlay.js';
import { tempDirectory } from '../helpers/disk/temp.js';

test.each([
  [null, 'ext4', null],
  ['NFS', 'nfs4', 'NFS'],
  ['FUSE', 'fuse.sshfs', 'FUSE'],
  ['FUSE', 'fuse.glusterfs', 'FUSE'],
  ['FUSE', 'virtiofs', 'FUSE'],
  ['FUSE', 'fuse', 'FUSE'],
  ['FUSE', 'fuseblk', null],
  ['FUSE', 'fuse.fuse-overlayfs', null],
  ['FUSE', 'fuse.mergerfs', null],
])('takes %s, mounted as %s, for the shared file system %s', (name, type, expected) => {
  const root = tempDirectory();
  const table = join(root, 'mountinfo');
  writeFileSync(table, `1 0 8:1 / / rw - ext4 sda rw\n2 1 0:9 / ${root} rw - ${type} source rw\n`);
  const disk = overlay(nodeDisk, {
    sharedFileSystem: () => name,
    open: (_, mode) => nodeDisk.open(table, mode),
  });
  expect(sharedFileSystemOf(disk, root)).toBe(expected);
});

const nfsAt = (mount: string) =>
  overlay(nodeDisk, {
    sharedFileSystem: (path) => (nodeDisk.realPath(path).startsWith(mount) ? 'NFS' : null),
  });

test('refuses a copy whose shard is on NFS, and offers the override last', () => {
  const root = tempDirectory();
  const directory = join(root, 'shard_1/orders-r0-s0');
  mkdirSync(directory, { recursive: true });
  const check = (assumeStopped: boolean) =>
    requireUnused(nfsAt(join(root, 'shard_1')), { root, directory }, assumeStopped);
  expect(() => check(false)).toThrow(/\(NFS\).*: check that .* DATA LOSS: .* --assume-stopped$/);
  expect(check(true).reading).toEqual([]);
});

test('refuses a log directory that a plan would create on NFS', () => {
  const volume = tempDirectory();
  const root = join(volume, 'log');
  const disk = withDirectory(nfsAt(volume), root, nodeDisk.stat(volume));
  expect(() => requireUnused(disk, { root }, false)).toThrow('shared file system');
});
