import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { requireMountedHere } from '../../disk/mounts.js';
import { InvalidInputError, RefusedError, StorageError, hasCode, orNull } from '../../errors.js';
import { enclosingLogRoot } from '../copies/log-root.js';
import { RAFT_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';
import { existingAncestor } from './quarantine-durability.js';

/** What to do about a quarantine that cannot be used. */
const QUARANTINE_ADVICE = 'choose another location with --quarantine DIR';

/**
 * Validates the quarantine path and resolves its symlinks. Creates nothing.
 *
 * @param path neither the path nor its parents need to exist.
 * @param logRoots the log directories of this run.
 * @throws RefusedError `EINSIDE` if the path is in any log directory.
 * @throws InvalidInputError if the path exists and is not a directory.
 */
export function resolveQuarantine(disk: Disk, path: string, logRoots: readonly string[]): string {
  const missingPaths: string[] = [];
  let ancestor = resolve(path);
  while (!accessQuarantine(path, () => pathExists(disk, ancestor))) {
    missingPaths.unshift(ancestor);
    ancestor = dirname(ancestor);
  }
  const [realPath, root] = resolveAncestor(disk, path, ancestor, logRoots);
  if (root !== null) {
    throw new RefusedError(
      'EINSIDE',
      `${path}: refused as a quarantine, it is inside the log directory ${root}, which is reserved ` +
        `for the node's files: ${QUARANTINE_ADVICE}`,
    );
  }
  const names = missingPaths.map((parent) => parent.slice(dirname(parent).length));
  return join(realPath, ...names);
}

/**
 * Like `resolveQuarantine`, for a command that makes backups. They must be outside a Raft
 * directory, because a rebuild replaces that directory.
 *
 * @throws RefusedError `EINSIDE` also if the path is in a node's Raft directory, `ELINK` if it is in
 *   another container.
 */
export function resolveNewQuarantine(
  disk: Disk,
  path: string,
  logRoots: readonly string[],
): string {
  const quarantine = resolveQuarantine(disk, path, logRoots);
  requireMountedHere(disk, existingAncestor(disk, quarantine));
  for (let at = quarantine; dirname(at) !== at; at = dirname(at))
    if (isRaftNodeDirectory(disk, at))
      throw new RefusedError(
        'EINSIDE',
        `${path}: refused as a quarantine, it is inside the Raft directory ${at}, which a rebuild replaces: ${QUARANTINE_ADVICE}`,
      );
  return quarantine;
}

function isRaftNodeDirectory(disk: Disk, path: string): boolean {
  if (!basename(path).includes('@')) return false;
  return (
    RAFT_DIRECTORY_NAMES.includes(basename(dirname(path))) ||
    pathExists(disk, join(path, 'names.dets'))
  );
}

/** Returns the resolved path of `ancestor` and its enclosing log directory, if any. */
function resolveAncestor(
  disk: Disk,
  path: string,
  ancestor: string,
  logRoots: readonly string[],
): [string, string | null] {
  try {
    const realPath = realDirectory(disk, ancestor);
    if (realPath !== null) return [realPath, enclosingLogRoot(disk, realPath, logRoots)];
    throw new InvalidInputError(`${ancestor}: expected a directory for the quarantine`, 'ENOTDIR');
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    throw unusableQuarantine(path, error);
  }
}

/** By errno name, the failures that only another location or another user avoids. */
const DENIALS: Readonly<Record<string, string>> = {
  EACCES: 'this user lacks permission',
  EPERM: 'this user lacks permission',
  EROFS: 'the file system is read-only',
};

/**
 * Runs `access`, and says what to do if it is denied. The default quarantine is in the working
 * directory, which belongs to another user after `sudo -u`.
 */
export function accessQuarantine<T>(path: string, access: () => T): T {
  try {
    return access();
  } catch (error) {
    throw error instanceof StorageError && error.code in DENIALS
      ? unusableQuarantine(path, error)
      : error;
  }
}

function unusableQuarantine(path: string, cause: StorageError): StorageError {
  const { code } = cause;
  const reason = code in DENIALS ? `, because ${DENIALS[code]}` : '';
  const message = `${path}: cannot be used as the quarantine (${code})${reason}: ${QUARANTINE_ADVICE}`;
  return new StorageError(code, path, message, { cause });
}

/** Durably creates the quarantine directory and any missing parents, with owner-only access. */
export function makeQuarantine(disk: Disk, path: string): void {
  if (pathExists(disk, path)) return;
  const parent = dirname(path);
  makeQuarantine(disk, parent);
  // A concurrent run on another log directory may have just created it.
  orNull(() => disk.makeDirectory(path), hasCode('EEXIST'));
  disk.syncDirectory(parent);
}
