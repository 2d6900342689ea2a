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
