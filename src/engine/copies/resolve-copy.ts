import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { InvalidInputError, unlessMissing, isInvalidInput, orNull } from '../../errors.js';
import { parseLogName, mayHoldCopies } from '../../format/layout/names.js';
import { requireNoArchive } from '../archive/archive-kind.js';
import { isLogBackupName } from '../quarantine/padded-backups.js';
import { entriesIn, readManifest } from '../quarantine/quarantine-manifest.js';
import { isEntryName, isPlanDirectory } from '../quarantine/quarantine-name.js';
import type { Problem } from '../runtime/problem.js';
import {
  NO_SIDECARS,
  resolveTargets,
  type FileTarget,
  type TargetOptions,
} from './file-targets.js';
import { isAboveLogRoot } from './find-volumes.js';
import type { SkippedFolder } from './scan-coverage.js';

export interface CopyTargets {
  readonly files: readonly FileTarget[];
  readonly problems: readonly Problem[];
}

export interface PathTargets extends CopyTargets {
  /** The files are in subdirectories of the path. */
  readonly isLogDirectory: boolean;
  /** Saved files, copies and backups that are in no live copy. */
  readonly ignored?: readonly string[];
  readonly unreadFolders?: readonly SkippedFolder[];
}

/** Resolves a directory, a quarantine, or a single file with any name, to its log files in path order. */
export function resolvePath(disk: Disk, path: string, options: TargetOptions): PathTargets {
  requireNoArchive(disk, path);
  if (parseLogName(basename(path)) === null && unlessMissing(() => disk.stat(path).kind) === 'file')
    return { ...standaloneFile(path), isLogDirectory: false };
  const backups = backupsAt(disk, path);
  if (backups) return backups;
  const targets = resolveTargets(disk, [path], options);
  const files = [...targets.files];
  const absolute = resolve(path);
  const isLogDirectory = files.some((file) => {
    const filePath = resolve(file.path);
    return filePath !== absolute && dirname(filePath) !== absolute;
  });
  const { problems, ignored, unreadFolders } = targets;
  return { files, problems, isLogDirectory, ignored: [...ignored], unreadFolders };
}

/**
 * Resolves a segment directory, or a single file with any name, to its log files.
 *
 * @throws InvalidInputError if the path covers several copies.
 */
export function resolveCopy(disk: Disk, path: string, options: TargetOptions): CopyTargets {
  const { files, problems, isLogDirectory } = resolvePath(disk, path, options);
  if (isLogDirectory) {
    throw new InvalidInputError(
      files[0]?.alone
        ? `${path}: expected one quarantine entry, found several: specify one, such as ${dirname(files[0].path)}`
        : `${path}: expected a .log file or a segment directory, found a log directory: specify one of its segment directories`,
    );
  }
  return { files, problems };
}

/** The backups of log files in a quarantine or one of its entries; `null` for any other path. */
function backupsAt(disk: Disk, path: string): PathTargets | null {
  const entries = realDirectory(disk, path) === null ? [] : disk.readDirectory(path);
  const names = entries.map(({ name }) => name);
  if (names.some((name) => parseLogName(name) !== null || mayHoldCopies(name))) return null;
  const isOneEntry =
    names.length > 0 && (isEntryName(basename(resolve(path))) || names.some(isLogBackupName));
  const isQuarantine = names.some((name) => isEntryName(name) || isPlanDirectory(name));
  if (!isQuarantine && (!isOneEntry || isAboveLogRoot(disk, path))) return null;
  const files = (isOneEntry ? [path] : entriesIn(disk, path)).flatMap((entry) => {
    const segment =
      orNull(() => readManifest(disk, entry), isInvalidInput)?.segment ?? basename(resolve(entry));
    const pieces = disk
      .readDirectory(entry)
      .flatMap(({ name }) => (isLogBackupName(name) ? name : []));
    return pieces.sort().map((name): FileTarget => {
      const baseOffset = BigInt(name.slice(0, name.indexOf('.')));
      return {
        path: join(entry, name),
        segment,
        baseOffset,
        ...NO_SIDECARS,
        fenced: false,
        alone: true,
      };
    });
  });
  if (files.length === 0)
    throw new InvalidInputError(`${path}: expected backups of log files, found none`);
  return {
    files,
    problems: [],
    isLogDirectory: new Set(files.map((file) => dirname(file.path))).size > 1,
  };
}

/** Describes a file with a non-standard name, such as a backup. Nearby sidecars are ignored. */
function standaloneFile(path: string): CopyTargets {
  const segment = basename(dirname(resolve(path)));
  const file = { path, segment, baseOffset: 0n, ...NO_SIDECARS, fenced: false };
  return { files: [file], problems: [] };
}
