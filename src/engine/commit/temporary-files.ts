import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import { heldLock } from '../../disk/lock.js';
import { unlessMissing } from '../../errors.js';
import { INTENT_MARKERS } from '../../format/layout/names.js';
import { listWithIntentMarkers } from '../copies/copy-directory.js';
import type { CopyPlace } from '../copies/copy-targets.js';
import { LEFT_OVER, orProblem, type Problem } from '../runtime/problem.js';
import { isLeftoverFile, removeTemporaryFiles } from './apply-file-changes.js';
import { requireUntouched } from './change-copy.js';
import type { LockedVolume } from './write-session.js';

/**
 * Removes the temporary files of an interrupted run, or reports them in a dry run. If the copy has
 * an intent marker, the files stay because resuming needs them.
 *
 * @param volume `null` for a dry run.
 * @param problems receives the dry-run finding and any removal error.
 */
export function clearTemporaryFiles(
  disk: Disk,
  volume: LockedVolume | null,
  place: CopyPlace,
  problems: Problem[],
): void {
  const { directory, logRoot } = place;
  orProblem(directory, problems, () => {
    const entries = unlessMissing(() => disk.readDirectory(directory));
    if (!entries) return;
    const [first, ...others] = entries.filter(isLeftoverFile).map(({ name }) => name);
    if (first === undefined) return;
    const { presentFiles, intentMarkers } = listWithIntentMarkers(disk, logRoot, directory);
    if (intentMarkers.length > 0) return;
    if (volume) {
      requireUntouched(disk, volume, { ...place, presentFiles });
      removeTemporaryFiles(disk, directory);
      return;
    }
    if (heldLock(disk, logRoot) !== null) return;
    const files = others.length === 0 ? `${first} was` : `${first} and ${others.length} more were`;
    const message = `${directory}: ${files} left by an interrupted run: add --apply to clean up`;
    problems.push({ path: directory, code: LEFT_OVER, message, exitCode: 1 });
  });
}

/** Whether a directory entry is an intent marker or a temporary file of an interrupted run. */
export function isFromInterruptedRun(entry: DirectoryEntry): boolean {
  return INTENT_MARKERS.has(entry.name) || isLeftoverFile(entry);
}
