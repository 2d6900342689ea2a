import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { StorageError, hasCode, orNull } from '../errors.js';
import { readInChunks } from '../format/scan/byte-source.js';
import { DEFAULT_DIRECTORY_MODE, type Disk } from './disk.js';
import { applyAccess, type FileAccess } from './access.js';
import { TolerantSource } from '../format/scan/tolerant-source.js';
import { writeAndClose, writeChunks } from './durable.js';
import { withFile } from './file-source.js';
import { isLockName } from './lock.js';

/** Creates a private, uniquely named directory in the system's temporary directory, or `parent`. */
export function makeTemporaryDirectory(disk: Disk, parent = tmpdir()): string {
  for (;;) {
    const path = join(parent, `malachi-${randomBytes(6).toString('hex')}`);
    if (orNull(() => disk.makeDirectory(path), hasCode('EEXIST')) !== null) return path;
  }
}

/** Like `mkdir -p`. The umask determines the permissions. */
export function makeDirectories(disk: Disk, path: string): void {
  try {
    disk.makeDirectory(path, DEFAULT_DIRECTORY_MODE);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    if (error.code === 'ENOENT') {
      makeDirectories(disk, join(path, '..'));
      disk.makeDirectory(path, DEFAULT_DIRECTORY_MODE);
    } else if (error.code !== 'EEXIST' || disk.stat(path).kind !== 'directory') {
      throw error;
    }
  }
}

/**
 * Copies a file or directory tree to a new path, following symlinks to files. A lock stays a link,
 * because its target is not a path. Does not fsync.
 *
 * @throws StorageError for a device or a symlink to a directory.
 */
export function copyTree(disk: Disk, from: string, to: string): void {
  const { kind } = disk.lstat(from);
  if (kind === 'link' && isLockName(basename(from)))
    return disk.symbolicLink(disk.readLink(from), to);
  if (kind !== 'directory') return copyFile(disk, from, to);
  disk.makeDirectory(to);
  for (const { name, utf8 } of disk.readDirectory(from)) {
    const source = join(from, name);
    if (!utf8) throw new StorageError('EBADNAME', source, `${source}: expected a name in UTF-8`);
    copyTree(disk, source, join(to, name));
  }
}

function copyFile(disk: Disk, from: string, to: string): void {
  withFile(disk, from, (source) => {
    const fd = disk.open(to, 'create');
    try {
      writeChunks(disk, fd, readInChunks(source, 0, source.size));
    } finally {
      disk.close(fd);
    }
  });
}

/** Like `rm -r`. Does not follow symlinks. */
export function removeTree(disk: Disk, path: string): void {
  if (disk.lstat(path).kind !== 'directory') {
    disk.unlink(path);
    return;
  }
  for (const { name } of disk.readDirectory(path)) removeTree(disk, join(path, name));
  disk.removeDirectory(path);
}

/** Creates a directory with this owner and these permissions, as far as the current user is allowed. */
export function makeDirectoryWith(disk: Disk, path: string, access: FileAccess): void {
  disk.makeDirectory(path);
  const fd = disk.open(path, 'read');
  try {
    applyAccess(disk, fd, access);
  } finally {
    disk.close(fd);
  }
}

/** Like `cp -a` for files and directories, without their times, and durable. Bad sectors read as filler. */
export function copyTreeExactly(disk: Disk, from: string, to: string): void {
  const access = { ...disk.lstat(from), aclSource: from };
  if (access.kind !== 'directory')
    return withFile(disk, from, (source) =>
      writeAndClose(disk, disk.open(to, 'create'), (fd) => {
        applyAccess(disk, fd, access);
        writeChunks(disk, fd, readInChunks(new TolerantSource(source), 0, source.size));
      }),
    );
  makeDirectoryWith(disk, to, access);
  for (const { name } of disk.readDirectory(from))
    copyTreeExactly(disk, join(from, name), join(to, name));
  disk.syncDirectory(to);
}
