import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { parseLogName } from '../../format/layout/names.js';
import {
  NO_SIDECARS,
  resolveTargets,
  type FileTarget,
  type TargetOptions,
} from './file-targets.js';
import type { Problem } from '../runtime/problem.js';

export interface CopyTargets {
  readonly files: readonly FileTarget[];
  readonly problems: readonly Problem[];
}

export interface PathTargets extends CopyTargets {
  /** The files are in subdirectories of the path. */
  readonly isLogDirectory: boolean;
}

/** Resolves a directory, or a single file with any name, to its log files in path order. */
export function resolvePath(disk: Disk, path: string, options: TargetOptions): PathTargets {
  if (parseLogName(basename(path)) === null && unlessMissing(() => disk.stat(path).kind) === 'file')
    return { ...standaloneFile(path), isLogDirectory: false };
  const targets = resolveTargets(disk, [path], options);
  const files = [...targets.files];
  const absolute = resolve(path);
  const isLogDirectory = files.some((file) => {
    const filePath = resolve(file.path);
    return filePath !== absolute && dirname(filePath) !== absolute;
  });
  return { files, problems: targets.problems, isLogDirectory };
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
      `${path}: expected a .log file or a segment directory, found a log directory: specify one of its segment directories`,
    );
  }
  return { files, problems };
}

/** Describes a file with a non-standard name, such as a backup. Nearby sidecars are ignored. */
function standaloneFile(path: string): CopyTargets {
  const segment = basename(dirname(resolve(path)));
  const file = { path, segment, baseOffset: 0n, ...NO_SIDECARS, fenced: false };
  return { files: [file], problems: [] };
}
