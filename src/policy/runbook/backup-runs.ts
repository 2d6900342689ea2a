/* Decides which of the intact frames in a corrupt backup count as its records. */
import { itemAt } from '../../basics/lists.js';
import { isPossiblyEmbedded } from '../digests/possibly-embedded.js';
import { endOf, rangeOfRun } from '../model/outline.js';
import type { CatalogueFile, Run } from '../runs/catalogue.js';

type BackupFile = Pick<CatalogueFile, 'baseOffset' | 'sizeBytes'>;

/**
 * Omits a run only if it is doubtful, and its offsets cannot lie between the corrupt record before it and the next
 * well-placed run. That is typical of a misdirected write, and of frames inside a value.
 *
 * A repair demands more of a run, because it copies it. This result is only listed, so a false run costs less than
 * an omitted one.
 *
 * @param runs all runs of the backup, in file order.
 * @param disproven the runs that do not fit their position. See `disprovenRuns`.
 */
export function runsToList(
  files: readonly BackupFile[],
  runs: readonly Run[],
  disproven: ReadonlySet<Run>,
): Run[] {
  const placed = runs.filter((run) => !disproven.has(run));
  let placedBefore = 0;
  return runs.filter((run) => {
    if (!disproven.has(run)) {
      placedBefore++;
      return true;
    }

    // A run that ends its file, or is longer than any value, is not doubtful.
    const { baseOffset, sizeBytes } = itemAt(files, run.file);
    if (!isPossiblyEmbedded(run, sizeBytes)) return true;

    // A real run can fail to fit its position. Example: a compressed batch of 1,000 records has lost its header, and
    // the next batch follows only 2 KB later.
    const [before, after] = [placed[placedBefore - 1], placed[placedBefore]];
    if (after && run.firstOffset >= after.firstOffset) return false;

    // The first offset of the gap belongs to the corrupt record. A frame with that offset may be part of its value.
    const corruptOffset = before ? endOf(before) : baseOffset;
    return corruptOffset === null || rangeOfRun(run).last > corruptOffset;
  });
}
