import { fstatSync, statSync, type Stats } from 'node:fs';
import type { Disk } from '../../../src/disk/disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';

const identityOf = ({ ino, birthtimeMs }: Stats): string => `${ino} ${birthtimeMs}`;

/** Fails every read of a byte range. The failure follows the file through renames. */
export function withBadRange(disk: Disk, path: string, from: number, to: number): Disk {
  const damaged = identityOf(statSync(path));
  return overlay(disk, {
    read: (fd, target, position) => {
      const overlaps = position < to && position + target.length > from;
      if (overlaps && identityOf(fstatSync(fd)) === damaged)
        throw new StorageError('EIO', path, `${path}: i/o error (EIO)`);
      return disk.read(fd, target, position);
    },
  });
}
