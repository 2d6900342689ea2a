/*
 * Segment directories that an operator has copied or renamed inside a log directory. No node reads or deletes them.
 *
 * Three rules recognize a saved copy. Keep them separate: writing commands must protect every possible backup, but
 * `diagnose` may dismiss only one that the metadata explains.
 *
 * - `isSavedCopy`, here: `recover`, `reindex` and `repair` skip any `SEG.bak`, and also a directory such as `broken`.
 * - `isSavedDirectory`, in `policy/overruns/skipped-copies.ts`: `plan-overrun` treats any `SEG.bak` as a backup, but not
 *   `broken`.
 * - `SavedCopies`, in `operations/compare/saved-copies.ts`: `diagnose` dismisses `SEG.bak` only if `SEG` is listed or
 *   has expired, and the saved copy adds no records.
 */
import { basename, dirname, join, resolve } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import { FORMAT_MARKER, isMisnamed, originalSegmentOf } from '../../format/layout/names.js';
import { isLogDirectoryName } from '../../format/layout/volume-names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { StrayFile } from '../../policy/segment/model/stray-file.js';
import { backupMark } from '../../policy/volumes/directory-names.js';
import { orProblem } from '../runtime/problem.js';
import { listCopyFiles, type CopyFiles } from './copy-files.js';
import { raftParentsOf } from './find-volumes.js';
import { logRootOfCopy } from './log-root.js';
import { checkStrayFiles, intactFramesIn, isPrefixOf, isStrayName } from './stray-files.js';

/**
 * Whether a directory of log files is a backup, which a command changes only if it is the target.
 * Outside a node's log directory, the suffix must say so: `samples/t-r0-s0-torn` is a fixture.
 */
export function isSavedCopy(disk: Disk, path: string): boolean {
  const name = basename(path);
  if (!isMisnamed(name)) return false;
  const segment = originalSegmentOf(name);
  if (segment !== null && backupMark(name, segment) !== null) return true;
  const root = logRootOfCopy(resolve(path));
  if (exists(disk, join(root, FORMAT_MARKER))) return true;
  // Malachi 0.7.8 writes no format marker.
  const hasRaftState = () => raftParentsOf(disk, root).some((one) => exists(disk, one));
  return isLogDirectoryName(basename(root)) && (segment !== null || hasRaftState());
}

/** Whether a directory such as `SEG.bak` contains compressed logs or a nested `SEG`. `classifyDirectory` recognizes neither as a copy. */
export function hasOtherSavedFiles(name: string, entries: readonly DirectoryEntry[]): boolean {
  const segment = originalSegmentOf(name);
  return segment !== null && entries.some((one) => one.name === segment || isStrayName(one.name));
}

/** A second `cp -a SEG SEG.bak` creates `SEG.bak/SEG`. Returns both directories. */
function withInnerCopy(disk: Disk, copy: CopyFiles, segment: string): CopyFiles[] {
  const inner = join(copy.path, segment);
  const isDirectory = copy.hasFolders && unlessMissing(() => disk.stat(inner).kind) === 'directory';
  return isDirectory ? [copy, listCopyFiles(disk, inner)] : [copy];
}

/**
 * Compares a saved copy with the live copy beside it. Returns `null` for any other directory.
 *
 * The offsets of its own log files are later compared with those of every replica.
 */
export function compareWithLiveCopy(
  disk: Disk,
  copy: CopyFiles,
): { readonly ownLogs: StrayFile[]; readonly otherFiles: StrayFile[] } | null {
  const segment = originalSegmentOf(basename(copy.path));
  if (segment === null) return null;
  const check = (paths: readonly string[]) =>
    checkStrayFiles(disk, paths, false, join(dirname(copy.path), segment));
  const others = withInnerCopy(disk, copy, segment).flatMap((one) => [
    ...(one === copy ? [] : logPaths(one)),
    ...one.strayPaths,
  ]);
  return {
    ownLogs: check(logPaths(copy)),
    otherFiles: check(others),
  };
}

/** Whether each log file of the live copy is a prefix of that in the saved copy beside it. */
export function startsWithLiveCopy(disk: Disk, copy: CopyFiles): boolean {
  const isPrefix = (): boolean =>
    logPaths(listCopyFiles(disk, liveDirectoryOf(copy))).every((log) =>
      inBoth(disk, copy, log, isPrefixOf),
    );
  return orProblem(copy.path, [], isPrefix) === true;
}

/** The position at which the live version of a saved copy's last file ends; `null` unless the saved file is longer. */
export function cutOfLiveCopy(disk: Disk, copy: CopyFiles): number | null {
  const log = copy.logFiles.at(-1);
  const cutOf = (live: ByteSource, saved: ByteSource): number | null => {
    const kept = writtenEnd(live, 0);
    return kept < writtenEnd(saved, 0) ? kept : null;
  };
  return log ? orProblem(copy.path, [], () => inBoth(disk, copy, log.path, cutOf)) : null;
}

/** The live copy beside a saved copy. Any other copy is its own. */
export function liveDirectoryOf({ path }: CopyFiles): string {
  return join(dirname(path), originalSegmentOf(basename(path)) ?? basename(path));
}

function inBoth<T>(
  disk: Disk,
  copy: CopyFiles,
  log: string,
  read: (live: ByteSource, saved: ByteSource) => T,
): T {
  return withFile(disk, join(liveDirectoryOf(copy), basename(log)), (live) =>
    withFile(disk, join(copy.path, basename(log)), (saved) => read(live, saved)),
  );
}

/** Lists the files of a saved copy that the live copy does not contain, and that may have a record which `isWanted` selects. */
export function searchSavedCopy(
  disk: Disk,
  directory: string,
  segment: string,
  isWanted: (offsets: OffsetRange) => boolean,
): StrayFile[] {
  const hasRecord = (path: string): boolean =>
    withFile(disk, path, (file) => {
      for (const { offset, records = 1 } of intactFramesIn(file))
        if (isWanted({ first: offset, last: offset + BigInt(records - 1) })) return true;
      return false;
    });
  // Any other file may be compressed, which hides its frames.
  const paths = withInnerCopy(disk, listCopyFiles(disk, directory), segment).flatMap((copy) => [
    ...logPaths(copy).filter((path) => orProblem(path, [], () => hasRecord(path)) !== false),
    ...copy.strayPaths,
  ]);
  return checkStrayFiles(disk, paths, false, join(dirname(directory), segment));
}

function logPaths({ logFiles }: CopyFiles): string[] {
  return logFiles.map(({ path }) => path);
}

function exists(disk: Disk, path: string): boolean {
  return orProblem(path, [], () => pathExists(disk, path)) === true;
}
