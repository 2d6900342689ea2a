/* Decides which of the intact frames in a corrupt backup count as its records. */
import { itemAt } from '../../basics/lists.js';
import { isPossiblyEmbedded } from '../digests/possibly-embedded.js';
import { endOf } from '../model/outline.js';
import type { CatalogueFile, Run } from '../runs/catalogue.js';

type BackupFile = Pick<CatalogueFile, 'baseOffset' | 'sizeBytes'>;

/**
 * Omits a run only if it is doubtful, and has no offset between those of the well-placed runs around it. That is
 * typical of a misdirected write.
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
    const gapStartOffset = before ? endOf(before) : baseOffset;
    if (gapStartOffset !== null && endOf(run) <= gapStartOffset) return false;
    return after === undefined || run.firstOffset < after.firstOffset;
  });
}
