import { basename, join } from 'node:path';
import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import {
  INTENT_MARKERS,
  matchesLogGlob,
  parseCopyFileName,
  type CopyFileName,
} from '../../format/layout/names.js';
import { LOG_NAME_ADVICE } from '../runtime/problem.js';
import type { CopyFiles } from './copy-files.js';

/** A log file, sidecar or marker in a copy's directory. */
export type PresentFile = CopyFileName & {
  readonly name: string;
  readonly sizeBytes: number;
  readonly mtimeNs: bigint;
  /** Device and inode, to detect that the file was replaced. */
  readonly identity: string;
  /** The number of hard links. */
  readonly linkCount: number;
};

/** The contents of a copy that is about to be changed. */
export interface CopyListing {
  readonly presentFiles: readonly PresentFile[];
  /** File names of the intent markers left by interrupted commands. */
  readonly intentMarkers: readonly string[];
}

/**
 * Refuses a copy whose files cannot be changed safely. Unrelated files are ignored.
 *
 * @returns the names of the copy's intent markers.
 * @throws RefusedError `ELINK` if a segment file or marker is not a regular file, `EBADNAME` if a
 *   `.log` file is not named after its base offset.
 */
function requireOwnFiles(directory: string, entries: readonly DirectoryEntry[]): string[] {
  for (const { name, kind } of entries) {
    const isOwn = parseCopyFileName(name) !== null || INTENT_MARKERS.has(name);
    if (isOwn ? kind === 'file' : !matchesLogGlob(name)) continue;
    const refusal = `${join(directory, name)}: refused, expected`;
    if (!isOwn) throw new RefusedError('EBADNAME', `${refusal} a name like ${LOG_NAME_ADVICE}`);
    const what = kind === 'other' ? 'special file' : kind;
    throw new RefusedError('ELINK', `${refusal} a regular file, found a ${what}`);
  }
  return entries.map(({ name }) => name).filter((name) => INTENT_MARKERS.has(name));
}

/**
 * Refuses a copy whose directory or files cannot be changed safely.
 *
 * @param listing `null` if the directory could not be listed.
 * @returns the names of the copy's intent markers.
 * @throws RefusedError `ELINK`, `EBADNAME`
 */
export function requireChangeable(
  disk: Disk,
  root: string,
  directory: string,
  listing: Pick<CopyFiles, 'entries'> | null,
): string[] {
  requireRealDirectory(disk, root, directory);
  return listing ? requireOwnFiles(directory, listing.entries) : [];
}

/** Lists a copy with enough detail to detect later changes. @throws RefusedError */
export function listWithIntentMarkers(disk: Disk, root: string, directory: string): CopyListing {
  requireRealDirectory(disk, root, directory);
  const entries = disk.readDirectory(directory);
  const intentMarkers = requireOwnFiles(directory, entries);
  const presentFiles = entries.flatMap(({ name }) => presentFile(disk, directory, name) ?? []);
  return { presentFiles, intentMarkers };
}

/** Returns `null` if the name is not that of a copy's file. @throws StorageError if the file does not exist. */
export function presentFile(disk: Disk, directory: string, name: string): PresentFile | null {
  const fileName = parseCopyFileName(name);
  if (!fileName) return null;
  const { size, mtimeNs, identity, linkCount } = disk.lstat(join(directory, name));
  return { name, sizeBytes: size, mtimeNs, identity, linkCount, ...fileName };
}

/** Lists a copy for a change, without its intent markers. */
export function listForChange(disk: Disk, root: string, directory: string): readonly PresentFile[] {
  return listWithIntentMarkers(disk, root, directory).presentFiles;
}

/**
 * @param root the log directory, with symlinks resolved.
 * @throws RefusedError `ELINK` if the copy is a symlink or resolves to a path outside `root`.
 */
function requireRealDirectory(disk: Disk, root: string, directory: string): void {
  const realPath = disk.realPath(directory);
  const isBelow = realPath.startsWith(root.endsWith('/') ? root : `${root}/`);
  if (disk.lstat(directory).kind !== 'directory' || !isBelow) {
    throw new RefusedError(
      'ELINK',
      `${directory}: refused, the copy ${basename(directory)} is reached through a symbolic link and is stored at ${realPath}`,
    );
  }
}

/** Compares two listings by name, inode, size and modification time. */
export function isSameListing(then: readonly ListedFile[], now: readonly ListedFile[]): boolean {
  const render = (files: readonly ListedFile[]): string =>
    files
      .map(({ name, identity, sizeBytes, mtimeNs }) =>
        [name, identity, sizeBytes, mtimeNs].join(' '),
      )
      .join('\n');
  return render(then) === render(now);
}

/** The facts that show whether a file was replaced or written to. */
export type ListedFile = Pick<PresentFile, 'name' | 'identity' | 'sizeBytes' | 'mtimeNs'>;
