import type { Disk } from '../../../src/disk/disk.js';
import { clearTemporaryFiles } from '../../../src/engine/commit/temporary-files.js';
import { placeOf } from '../../../src/engine/copies/copy-targets.js';
import { resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import {
  reindexFilesSteps,
  type ReindexedFile,
} from '../../../src/operations/reindex/reindex-file.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { lockedVolume } from './locking.js';
import type { CopyInRoot } from './recovering.js';

/** Rebuilds the index of the copy's last file. */
export function reindexCopy(
  disk: Disk,
  { directory, logRoot }: CopyInRoot,
  indexInterval: number | null,
  apply = true,
): ReindexedFile {
  const quiet = withoutProcesses(disk);
  const target = [...resolveTargets(quiet, [directory], {}).files].at(-1);
  if (!target) throw new Error(`${directory} has no file`);
  const options = { apply, indexInterval, assumeStopped: false };
  const volume = lockedVolume({ logRoot });
  const errors: unknown[] = [];
  const [report] = runToEnd(
    reindexFilesSteps(quiet, [target], { open: () => volume }, options, (_, error) =>
      errors.push(error),
    ),
  );
  if (!report) throw errors[0];
  if (apply) clearTemporaryFiles(quiet, volume, placeOf(quiet, target), []);
  return report;
}
