import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { parseLogName } from '../../format/layout/names.js';
import {
  NOTHING_BESIDE,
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
 * The files of one log: of a segment directory, or a single file, whatever its name is.
 *
 * @throws InvalidInputError if the path is neither, or is not there; RefusedError for an unknown format.
 */
export function resolveCopy(disk: Disk, path: string, options: TargetOptions): CopyTargets {
  if (parseLogName(basename(path)) === null && unlessMissing(() => disk.stat(path).kind) === 'file')
    return freeFile(path);
  const targets = resolveTargets(disk, [path], options);
  const files = [...targets.files];
  const absolute = resolve(path);
  const isRoot = files.some((file) => {
    const filePath = resolve(file.path);
    return filePath !== absolute && dirname(filePath) !== absolute;
  });
  if (isRoot) {
    throw new InvalidInputError(
      `${path}: expected a .log file or a segment directory, found a log root: name one of its copies`,
    );
  }
  return { files, problems: targets.problems };
}

/** A file that no log would name so, such as a copy or a salvage: nothing beside it belongs to it. */
function freeFile(path: string): CopyTargets {
  const segment = basename(dirname(resolve(path)));
  const file = { path, segment, baseOffset: 0n, ...NOTHING_BESIDE, fenced: false };
  return { files: [file], problems: [] };
}
