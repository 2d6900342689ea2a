import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import { WORK_NOTES } from '../../format/layout/names.js';
import type { CopyPlace } from '../copies/copy-targets.js';
import { listWithNotes } from '../copies/copy-directory.js';
import { LEFT_OVER, orProblem, type Problem } from '../runtime/problem.js';
import { requireUntouched, type WriteOptions } from './change-copy.js';
import { isLeftOver, removeLeftOvers } from './take-steps.js';

/**
 * Removes what a run that was killed had made ready beside a copy's files and never put in place, or tells of it. Where a
 * note says that work on the copy is to be finished, it stays: it is what finishes it. The log root is locked.
 *
 * @param problems take what was found, and why it could not be removed.
 */
export function clearLeftOvers(
  disk: Disk,
  place: CopyPlace,
  options: WriteOptions,
  problems: Problem[],
): void {
  const { directory, logRoot } = place;
  orProblem(directory, problems, () => {
    const entries = unlessMissing(() => disk.readDirectory(directory));
    if (!entries) return;
    const [first, ...others] = entries.filter(isLeftOver).map(({ name }) => name);
    if (first === undefined) return;
    const { presentFiles, notes } = listWithNotes(disk, logRoot, directory);
    if (notes.length > 0) return;
    if (options.apply) {
      requireUntouched(disk, { ...place, presentFiles }, options);
      removeLeftOvers(disk, directory);
      return;
    }
    const files = others.length === 0 ? `${first} was` : `${first} and ${others.length} more were`;
    const message = `${directory}: ${files} left by a run that was killed: --apply removes what it left`;
    problems.push({ path: directory, code: LEFT_OVER, message, exitCode: 1 });
  });
}

/** Whether an entry of a copy's directory tells of a run that was cut short. */
export function isTraceOfWork(entry: DirectoryEntry): boolean {
  return WORK_NOTES.has(entry.name) || isLeftOver(entry);
}
