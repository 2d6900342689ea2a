import { join, basename } from 'node:path';
import { addTo } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { BACKUP_DIRECTORY } from '../../policy/runbook/backups.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';

/**
 * Finds the backups that earlier recovery steps made before a node start could discard records.
 *
 * @param places directories that may contain backups.
 * @returns backup directories by segment.
 */
export function findBackups(
  disk: Disk,
  places: readonly string[],
  problems: Problem[],
): Map<string, string[]> {
  const bySegment = new Map<string, string[]>();
  const subdirectories = (directory: string): string[] =>
    orProblem(directory, problems, () =>
      disk.readDirectory(directory).flatMap(({ name, kind }) => {
        return kind === 'directory' ? join(directory, name) : [];
      }),
    ) ?? [];
  const backupRoots = places
    .map((place) => join(place, BACKUP_DIRECTORY))
    .filter((path) => orProblem(path, [], () => pathExists(disk, path)) === true);
  for (const directory of backupRoots
    .flatMap(subdirectories)
    .flatMap(subdirectories)
    .flatMap(subdirectories)) {
    const segment = basename(directory);
    const hasLog = orProblem(
      directory,
      problems,
      () => listCopyFiles(disk, directory).logFiles.length > 0,
    );
    if (hasLog === true) addTo(bySegment, segment, directory);
  }
  return bySegment;
}
