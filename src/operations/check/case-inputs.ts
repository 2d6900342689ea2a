/* Examines the files that a case reads. */
import { basename, dirname, isAbsolute, join, resolve, sep } from 'node:path';
import { parseJson } from '../../json/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { isLockName } from '../../disk/lock.js';
import { readText } from '../../engine/cluster/metadata.js';
import { isExpected, isStorageError, orNull } from '../../errors.js';
import {
  FORMAT_MARKER,
  isSegmentName,
  matchesLogGlob,
  parseCopyFileName,
} from '../../format/layout/names.js';
import type { CheckCase } from './case-file.js';

const COMMANDS_WITHOUT_LOGS = ['check', 'explain', 'fixture', 'metadata', 'quarantine'];
const ARCHIVE = /\.(tar(\.\w+)?|tgz|tzst)$/;

/** Whether a relative path leads to a file inside the case, even after links are resolved. */
export function isFileOfCase(disk: Disk, directory: string, path: string): boolean {
  if (isAbsolute(path) || path.split(sep).includes('..')) return false;
  const real = orNull(() => disk.realPath(join(directory, path)), isStorageError);
  if (real === null || !real.startsWith(join(disk.realPath(directory), sep))) return false;
  return disk.stat(real).kind === 'file';
}

/**
 * The paths that a case may read: its directory, the paths that it names, and those in its cluster file.
 *
 * @param clusterFile the caller's `MALACHI_CLUSTER`.
 */
export function inputPaths(
  disk: Disk,
  directory: string,
  { args, copy }: CheckCase,
  clusterFile = '',
): string[] {
  const words = args.flatMap((word) => word.split('='));
  const clusterFiles = [
    ...words.filter((_, index) => words[index - 1] === '--cluster'),
    ...(isFileOfCase(disk, directory, clusterFile) ? [clusterFile] : []),
  ].map((path) => resolve(directory, path));

  return [
    resolve(directory),
    ...pathsAmong([...args.slice(1), ...copy], directory),
    ...clusterFiles.flatMap((path) => pathsAmong(stringsOfFile(disk, path), dirname(path))),
  ];
}

/** Any word may be a path, and so may each part of `--node NAME=DIR`. */
function pathsAmong(words: readonly string[], directory: string): string[] {
  const parts = words.flatMap((word) => word.split('=')).filter((part) => part !== '');
  return parts.map((part) => resolve(directory, part));
}

/** The string values of a JSON file. The command of the case reports an invalid file. */
function stringsOfFile(disk: Disk, path: string): string[] {
  const stringsIn = (value: unknown): string[] => {
    if (typeof value === 'string') return [value];
    return typeof value === 'object' && value !== null
      ? Object.values(value).flatMap(stringsIn)
      : [];
  };
  const read = () => parseJson(path, readText(disk, path)).value;
  return stringsIn(orNull(read, isExpected));
}

/**
 * Whether a case has log directories, but no log file in its own directory or in any path that it
 * names. A case without log directories may read inventories or other hosts.
 */
export function lacksLogFiles(disk: Disk, directory: string, { args, copy }: CheckCase): boolean {
  if (COMMANDS_WITHOUT_LOGS.some((command) => command === args[0])) return false;
  const named = pathsAmong([...args.slice(1), ...copy], directory);
  const isDirectory = (path: string): boolean =>
    orNull(() => realDirectory(disk, path), isStorageError) !== null;
  const data = [
    ...named,
    ...disk.readDirectory(directory).map(({ name }) => join(directory, name)),
  ];
  const directories = data.filter(isDirectory);
  return (
    directories.some((path) => expectsLogs(disk, path)) &&
    !data.some((path) => isLogData(path) && pathExists(disk, path)) &&
    !directories.some((path) => mayContainLogs(disk, path))
  );
}

/** Whether a tree has what remains of a log directory once `.gitignore` has removed its log files. */
function expectsLogs(disk: Disk, directory: string): boolean {
  if (isSegmentName(basename(directory))) return true;
  const entries = orNull(() => disk.readDirectory(directory), isStorageError) ?? [];
  return entries.some(({ name, kind }) =>
    kind === 'directory'
      ? expectsLogs(disk, join(directory, name))
      : name === FORMAT_MARKER || parseCopyFileName(name) !== null,
  );
}

function isLogData(path: string): boolean {
  return matchesLogGlob(basename(path)) || ARCHIVE.test(path);
}

/** An unreadable directory or a link counts as a match, to avoid a false warning. */
function mayContainLogs(disk: Disk, directory: string): boolean {
  const entries = orNull(() => disk.readDirectory(directory), isStorageError);
  if (entries === null) return true;
  return entries.some(({ name, kind }) => {
    if (kind === 'directory') return mayContainLogs(disk, join(directory, name));
    return isLogData(name) || (kind === 'link' && !isLockName(name));
  });
}
