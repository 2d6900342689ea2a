/* Decides which of the intact frames in a corrupt backup count as its records. */
import { itemAt } from '../../basics/lists.js';
import { isPossiblyEmbedded } from '../digests/possibly-embedded.js';
import { endOf } from '../model/outline.js';
import type { CatalogueFile, Run } from '../runs/catalogue.js';

type BackupFile = Pick<CatalogueFile, 'baseOffset' | 'sizeBytes'>;

/**
 * Omits only the runs that are both doubtful and out of order, such as the frames of a misdirected write.
 *
 * A repair demands more of a run, because it copies it. This result is only listed, and a run that it omits is never
 * mentioned to the operator.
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

    // The corrupt bytes can seem too few for the offsets that a real run skips. Example: a compressed batch of 1,000
    // records has lost its header, and the next batch follows 2 KB later.
    const [before, after] = [placed[placedBefore - 1], placed[placedBefore]];
    return isInOrder(run, before ? endOf(before) : baseOffset, after);
  });
}

/** @param corruptOffset the offset of the first corrupt record before the run; `null` if unknown. */
function isInOrder(run: Run, corruptOffset: bigint | null, after: Run | undefined): boolean {
  // A frame with the offset of the corrupt record is part of its value.
  if (corruptOffset !== null && run.firstOffset <= corruptOffset) return false;
  return after === undefined || endOf(run) <= after.firstOffset;
}
