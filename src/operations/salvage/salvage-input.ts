import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, RefusedError, StorageError, type MalachiError } from '../../errors.js';
import { parseLogName } from '../../format/layout/names.js';
import type { TargetOptions } from '../../engine/copies/file-targets.js';
import { resolveCopy } from '../../engine/copies/resolve-copy.js';
import type { Problem } from '../../engine/runtime/problem.js';

/** The files of one log, in order, or a single file of any name. */
export interface SalvageInput {
  readonly path: string;
  readonly files: readonly InputFile[];
  /** What stands among them and is no file of the log. */
  readonly problems: readonly Problem[];
}

export interface InputFile {
  readonly path: string;
  /** Offset of its first record, if its name tells. */
  readonly baseOffset: bigint | null;
}

/**
 * @throws InvalidInputError if the path is no segment file and no directory with one; RefusedError for a log
 *   root of an unknown format.
 */
export function resolveSalvageInput(
  disk: Disk,
  path: string,
  options: TargetOptions,
): SalvageInput {
  const { files, problems } = resolveCopy(disk, path, options);
  if (files.length === 0) throw noFile(path, problems[0]);
  return {
    path,
    files: files.map((file) => ({
      path: file.path,
      baseOffset: parseLogName(basename(file.path)),
    })),
    problems,
  };
}

function noFile(path: string, problem: Problem | undefined): MalachiError {
  if (problem?.exitCode === 3) return new StorageError(problem.code, problem.path, problem.message);
  if (problem?.exitCode === 4) return new RefusedError(problem.code, problem.message);
  const message = problem?.message ?? `${path}: expected a .log file in it, found none`;
  return new InvalidInputError(message, problem?.code);
}
