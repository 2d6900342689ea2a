/* Segment directories that an operator has copied or renamed inside a log directory. No node reads or deletes them. */
import { basename, dirname, join, resolve } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import { BATCH_FRONT_BYTES } from '../../format/batch/batch-head.js';
import { formatOf } from '../../format/frame-format.js';
import { FORMAT_MARKER, isMisnamed, originalSegmentOf } from '../../format/layout/names.js';
import { isLogDirectoryName } from '../../format/layout/volume-names.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { OffsetRange } from '../../policy/common/offset-ranges.js';
import type { StrayFile } from '../../policy/model/stray-file.js';
import { backupMark } from '../../policy/naming/directory-names.js';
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
 * `differs` concerns its own log files, whose offsets are later compared with those of every replica.
 */
export function compareWithLiveCopy(
  disk: Disk,
  copy: CopyFiles,
): { readonly differs: boolean; readonly otherFiles: StrayFile[] } | null {
  const segment = originalSegmentOf(basename(copy.path));
  if (segment === null) return null;
  const check = (paths: readonly string[]) =>
    checkStrayFiles(disk, paths, false, join(dirname(copy.path), segment));
  const others = withInnerCopy(disk, copy, segment).flatMap((one) => [
    ...(one === copy ? [] : logPaths(one)),
    ...one.strayPaths,
  ]);
  return {
    differs: check(logPaths(copy)).some(({ mayHaveRecords }) => mayHaveRecords),
    otherFiles: check(others),
  };
}

/**
 * Whether the live copy beside a corrupt saved copy is a prefix of it, and lacks records.
 *
 * @param differs whether the live copy lacks any intact frame of the saved copy.
 * @param validBytes the length of the valid prefix of the last saved file.
 */
export function extendsLiveCopy(
  disk: Disk,
  copy: CopyFiles,
  differs: boolean,
  validBytes: number,
): boolean {
  const segment = originalSegmentOf(basename(copy.path));
  if (segment === null) return false;
  const directory = join(dirname(copy.path), segment);
  const inBoth = (check: (live: ByteSource, saved: ByteSource) => boolean) => (log: string) =>
    withFile(disk, join(directory, basename(log)), (live) =>
      withFile(disk, join(copy.path, basename(log)), (saved) => check(live, saved)),
    );
  const lacksTail = inBoth((live, saved) => lacksCorruptRecords(live, saved, validBytes));
  const isShorterPrefix = (): boolean =>
    (differs || logPaths(copy).slice(-1).some(lacksTail)) &&
    logPaths(listCopyFiles(disk, directory)).every(inBoth(isPrefixOf));
  return orProblem(copy.path, [], isShorterPrefix) === true;
}

/**
 * Whether the live file was truncated inside the corrupt frame at `position`, or lacks more than that frame. Example: a bad
 * sector hit the last ten records. Garbage or a single frame does not count, so a repair that removes it raises no new alarm.
 */
function lacksCorruptRecords(live: ByteSource, saved: ByteSource, position: number): boolean {
  const [kept, end] = [writtenEnd(live, 0), writtenEnd(saved, position)];
  const front = readBytes(saved, position, Math.min(end - position, BATCH_FRONT_BYTES));
  const frameBytes = formatOf(saved, 'newer').claim(front, front.length);
  return kept < end && frameBytes > 0 && (kept > position || position + frameBytes < end);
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
