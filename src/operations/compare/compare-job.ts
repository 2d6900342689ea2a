/*
 * The read path of `compare`, `diagnose` and `repair`. Each copy is read once into a model that the commands share.
 *
 * 1. The log directories are listed, and each segment becomes a job.
 * 2. The segment's copies are read in lockstep (`engine/reading/read-in-lockstep.ts`). Identical files are verified
 *    once. For other files, only the differing regions are compared again. Unless the output contains MD5 digests,
 *    labels replace them (`operations/compare/compare-copies.ts`), or a keyed hash (`format/digest/keyed-hash.ts`) if
 *    labels cannot decide.
 * 3. Batches are presented as record frames (`format/batch/record-view.ts`), so later stages handle one format.
 *    Intact records are tracked as runs.
 * 4. Unless the copies are clearly healthy, the same job calls `assess`. It asks an `Evidence` which copies have the
 *    same records. The evidence is either file contents (`policy/segment/repair/byte-evidence.ts`) or inventory digests
 *    (`policy/segment/digests/digest-evidence.ts`), which can be inconclusive.
 * 5. From the `Assessment`, `repair` plans new files (`policy/segment/repair/plan-repair.ts`), `compare` plans exports and
 *    `diagnose` derives recovery steps.
 *
 * `settle`, `plan-overrun` and `scrub` skip the assessment. Like a node, they check each copy against its seal alone.
 */
import type { JobKind } from '../../engine/runtime/jobs.js';
import type { CopiesCompared, CopiesToCompare } from './compare-copies.js';

/** Reads and compares the copies of one segment. */
export const compareJob: JobKind<CopiesToCompare, CopiesCompared> = {
  name: 'compare',
  load: async () => {
    const { compareCopiesSteps } = await import('./compare-copies.js');
    const { EntryTexts } = await import('../../engine/inventory/entry-texts.js');
    const texts = new EntryTexts();
    return (disk, copies) => compareCopiesSteps(disk, copies, texts);
  },
};
