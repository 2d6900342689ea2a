/* Tells a replaced disk from a mistyped path, because a plan would fill either with a node's data. */
import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RAFT_DIRECTORY_NAMES } from '../../disk/raft-wal.js';
import { InvalidInputError, isStorageError, orNull } from '../../errors.js';
import { looksLikeLogRoot } from '../copies/roots-below.js';
import { LOG_DIRECTORY, nodeOfVolume } from './volumes.js';

/** What a new file system, this program or the runbook leaves in an otherwise empty directory. */
const HARMLESS = /^(\..*|lost\+found|malachi[-.].*|before-restore)$/s;

function isVolume(disk: Disk, path: string): boolean {
  return nodeOfVolume(disk, path) !== null || looksLikeLogRoot(disk, join(path, LOG_DIRECTORY));
}

/**
 * Accepts a log directory without copies or markers only if it could be that of a replaced disk.
 *
 * @throws InvalidInputError if it lies inside another volume, or beside or above other data.
 */
export function requireBlankVolume(disk: Disk, root: string): void {
  const volume = basename(root) === LOG_DIRECTORY ? dirname(root) : root;
  if (looksLikeLogRoot(disk, root) || nodeOfVolume(disk, volume) !== null) return;
  const real = orNull(() => disk.realPath(volume), isStorageError) ?? resolve(volume);
  for (let path = real; path !== dirname(path); path = dirname(path))
    if (isVolume(disk, dirname(path)))
      throw new InvalidInputError(
        `${volume}: expected a volume, found a directory inside the volume ${dirname(path)}. Name that volume instead`,
      );
  const own = [LOG_DIRECTORY, ...RAFT_DIRECTORY_NAMES];
  const [foreign] = [...new Set([volume, root])].flatMap((directory) =>
    (orNull(() => disk.readDirectory(directory), isStorageError) ?? [])
      .filter(({ name }) => !HARMLESS.test(name) && (directory === root || !own.includes(name)))
      .map(({ name }) => join(directory, name)),
  );
  if (foreign !== undefined)
    throw new InvalidInputError(
      `${volume}: expected a Malachi volume or an empty disk, found other data, such as ${foreign}. Check the path. To use this directory anyway, name it with --node or in a cluster file`,
    );
}
