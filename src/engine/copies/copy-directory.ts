import { basename, join } from 'node:path';
import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import {
  LOG_SUFFIX,
  WORK_NOTES,
  isTakenForLog,
  parseCopyFileName,
  type CopyFileName,
} from '../../format/layout/names.js';

/** One file of a log, as it stands in a copy's directory. */
export type PresentFile = CopyFileName & {
  readonly name: string;
  readonly sizeBytes: number;
  readonly mtimeNs: bigint;
  /** Tells a file from another that took its place, as `FileStat` has it. */
  readonly identity: string;
  /** Names that the file has, this one included. */
  readonly linkCount: number;
};

/** What is in a copy that is to be changed. */
export interface CopyListing {
  /** The files of the log. */
  readonly presentFiles: readonly PresentFile[];
  /** Names of the notes of work that was not ended. */
  readonly notes: readonly string[];
}

/**
 * Refuses a copy that cannot be changed safely. Files that are neither the log's nor notes of the toolkit's do not count.
 *
 * @returns the names of the notes in it.
 * @throws RefusedError `ELINK` if a file of the log is a link, or no regular file,
 *   `EBADNAME` if a `.log` file is not named by its first offset.
 */
function requireOwnFiles(directory: string, entries: readonly DirectoryEntry[]): string[] {
  for (const { name, kind } of entries) {
    const isOwn = parseCopyFileName(name) !== null || WORK_NOTES.has(name);
    if (isOwn ? kind === 'file' : !isTakenForLog(name)) continue;
    const refusal = `${join(directory, name)}: refused, expected`;
    if (!isOwn)
      throw new RefusedError('EBADNAME', `${refusal} a name like <20 digits>${LOG_SUFFIX}`);
    const what = kind === 'other' ? 'special file' : kind;
    throw new RefusedError('ELINK', `${refusal} a regular file, found a ${what}`);
  }
  return entries.map(({ name }) => name).filter((name) => WORK_NOTES.has(name));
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
  listing: { readonly entries: readonly DirectoryEntry[] } | null,
): string[] {
  requireRealDirectory(disk, root, directory);
  return listing ? requireOwnFiles(directory, listing.entries) : [];
}

/** Lists a copy that is to be changed, with what tells later that its files are still the same. @throws RefusedError */
export function listWithNotes(disk: Disk, root: string, directory: string): CopyListing {
  requireRealDirectory(disk, root, directory);
  const entries = disk.readDirectory(directory);
  const notes = requireOwnFiles(directory, entries);
  const presentFiles = entries.flatMap(({ name }): PresentFile[] => {
    const fileName = parseCopyFileName(name);
    if (!fileName) return [];
    const { size, mtimeNs, identity, linkCount } = disk.lstat(join(directory, name));
    return [{ name, sizeBytes: size, mtimeNs, identity, linkCount, ...fileName }];
  });
  return { presentFiles, notes };
}

/** The same without the notes. */
export function listForChange(disk: Disk, root: string, directory: string): readonly PresentFile[] {
  return listWithNotes(disk, root, directory).presentFiles;
}

/** @param root links resolved. @throws RefusedError `ELINK` if the copy does not really lie in it. */
function requireRealDirectory(disk: Disk, root: string, directory: string): void {
  const realPath = disk.realPath(directory);
  const isBelow = realPath.startsWith(root.endsWith('/') ? root : `${root}/`);
  if (disk.lstat(directory).kind !== 'directory' || !isBelow) {
    throw new RefusedError(
      'ELINK',
      `${directory}: refused, the copy ${basename(directory)} lies elsewhere, at ${realPath}, behind a symbolic link`,
    );
  }
}

/** Whether two listings of a copy are of the same files, as far as their names, identities, sizes and times tell. */
export function isSameListing(then: readonly PresentFile[], now: readonly PresentFile[]): boolean {
  const render = (files: readonly PresentFile[]): string =>
    files
      .map(({ name, identity, sizeBytes, mtimeNs }) =>
        [name, identity, sizeBytes, mtimeNs].join(' '),
      )
      .join('\n');
  return render(then) === render(now);
}
