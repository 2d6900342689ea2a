/* Decides which of the intact frames in a corrupt backup count as its records. */
import { itemAt } from '../../../basics/lists.js';
import { isPossiblyEmbedded } from '../../segment/digests/possibly-embedded.js';
import { endOf, rangeOfRun } from '../../segment/model/outline.js';
import type { CatalogueFile, Run } from '../../segment/frame-runs/catalogue.js';

type BackupFile = Pick<CatalogueFile, 'baseOffset' | 'sizeBytes'>;

/** The nearest runs on either side that fit their position. */
interface Neighbours {
  readonly before: Run | undefined;
  readonly after: Run | undefined;
}

/**
 * Returns the runs that count as the records of a backup. A run is omitted only if all of these apply, as is typical
 * of a misdirected write and of frames inside a value:
 *
 * - The run does not fit its position.
 * - The run may be part of a value: it is short, and more bytes follow it.
 * - Its offsets cannot fill the gap between its neighbours.
 *
 * A repair is stricter, because it copies the runs. These runs are only listed, and omitting a real record is worse
 * than listing a false one.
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
  const listed: Run[] = [];
  let placedBefore = 0;
  for (const run of runs) {
    if (!disproven.has(run)) {
      listed.push(run);
      placedBefore++;
      continue;
    }

    const { baseOffset, sizeBytes } = itemAt(files, run.file);
    const neighbours = { before: placed[placedBefore - 1], after: placed[placedBefore] };
    if (!isPossiblyEmbedded(run, sizeBytes) || mayFillGap(run, neighbours, baseOffset))
      listed.push(run);
  }
  return listed;
}

/**
 * Whether the run has an offset after the corrupt record and begins before the next well-placed run.
 * Such a run can be real although it does not fit its position. Example: a compressed batch of 1,000 records has lost
 * its header, and the next batch follows only 2 KB later.
 */
function mayFillGap(run: Run, { before, after }: Neighbours, baseOffset: bigint | null): boolean {
  if (after && run.firstOffset >= after.firstOffset) return false;

  // The gap begins with the corrupt record. A frame with that record's offset may be embedded in its value.
  const corruptOffset = before ? endOf(before) : baseOffset;
  return corruptOffset === null || rangeOfRun(run).last > corruptOffset;
}
