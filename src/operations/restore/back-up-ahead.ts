/* The first pass of a `restore` that removes records. It simulates the undo, and makes only the backups. */
import type { Disk } from '../../disk/disk.js';
import type { FoundEntry } from '../../engine/quarantine/quarantine-manifest.js';
import type { KeepRecords } from '../../engine/quarantine/restore-entry.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import { mayRemoveRecords, type RecordKeeper } from './record-keeper.js';
import { lockVolumeOf, restoreCopy, type Undo } from './restore-copy.js';

/**
 * Returns the refusal of the undo if a backup has failed. The second pass reports every other error.
 *
 * @param copies the entries of each copy.
 */
export async function backUpAhead(
  disk: Disk,
  copies: readonly (readonly FoundEntry[])[],
  keeper: RecordKeeper,
  undo: Undo,
  progress: Progress | undefined,
): Promise<Problem[]> {
  const options = { ...undo.options, apply: false };
  const repaired = copies.filter((entries) => entries.some(mayRemoveRecords));

  await withProgress(progress, repaired.length, 'copies', async () => {
    for (const entries of repaired) {
      const manifests = new Map(entries.map(({ entry, manifest }) => [entry, manifest]));
      const keep: KeepRecords = (view, removal) => {
        // An undo that is refused for a running node must leave the entry as it is.
        const manifest = manifests.get(removal.entry);
        if (manifest) lockVolumeOf(disk, manifest, undo).requireUnused(disk, removal.directory);

        keeper.keepAhead(view, removal);
        return true;
      };
      await restoreCopy(disk, entries, { ...undo, options, hooks: { keep }, errors: [] });
      progress?.advance(1);
    }
  });
  return keeper.finish();
}
