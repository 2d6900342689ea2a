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

/**
 * Resolves a segment directory, or a single file with any name, to its log files.
 *
 * @throws InvalidInputError if the path covers several copies.
 */
export function resolveCopy(disk: Disk, path: string, options: TargetOptions): CopyTargets {
  if (parseLogName(basename(path)) === null && unlessMissing(() => disk.stat(path).kind) === 'file')
    return standaloneFile(path);
  const targets = resolveTargets(disk, [path], options);
  const files = [...targets.files];
  const absolute = resolve(path);
  const isRoot = files.some((file) => {
    const filePath = resolve(file.path);
    return filePath !== absolute && dirname(filePath) !== absolute;
  });
  if (isRoot) {
    throw new InvalidInputError(
      `${path}: expected a .log file or a segment directory, found a log directory: specify one of its segment directories`,
    );
  }
  return { files, problems: targets.problems };
}

/** Describes a file with a non-standard name, such as a backup. Nearby sidecars are ignored. */
function standaloneFile(path: string): CopyTargets {
  const segment = basename(dirname(resolve(path)));
  const file = { path, segment, baseOffset: 0n, ...NO_SIDECARS, fenced: false };
  return { files: [file], problems: [] };
}
