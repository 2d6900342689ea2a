import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, RefusedError, StorageError, type MalachiError } from '../../errors.js';
import { parseLogName } from '../../format/layout/names.js';
import type { FileTarget, TargetOptions } from '../../engine/copies/file-targets.js';
import { resolveCopy } from '../../engine/copies/resolve-copy.js';
import type { Problem } from '../../engine/runtime/problem.js';

/** The files of one log, in order, or a single file of any name. */
export interface SalvageInput {
  readonly path: string;
  readonly files: readonly (InputFile & { readonly target: FileTarget })[];
  /** Problems with directory entries that are not valid log files. */
  readonly problems: readonly Problem[];
}

export interface InputFile {
  readonly path: string;
  /** Offset of the first record, if known from the file name. */
  readonly baseOffset: bigint | null;
}

/**
 * @throws InvalidInputError if the path is neither a log file nor a directory that contains one.
 * @throws RefusedError if the log directory has an unsupported format.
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
      target: file,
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
