import type { FileTarget } from '../../engine/copies/file-targets.js';
import type { InspectedFile, InspectFileOptions } from '../../engine/reading/inspect-file.js';
import type { JobKind } from '../../engine/runtime/jobs.js';
import { isDamage } from '../../format/scan/tail.js';

/** Decompressing this much costs about as much as a message. A small file can expand to a megabyte. */
const CHEAP_EXPANSION_BYTES = 4096;

/** Inspects one log file. */
export const inspectJob: JobKind<
  { readonly target: FileTarget; readonly options: InspectFileOptions },
  InspectedFile
> = {
  name: 'inspect',
  // A damaged file is searched for intact frames, and its verdict can require listing the copies beside it.
  wasCheap: ({ report: { classification, logicalBytes, fileBytes } }) =>
    !isDamage(classification) && logicalBytes - fileBytes <= CHEAP_EXPANSION_BYTES,
  load: async () => {
    const { inspectFileSteps } = await import('../../engine/reading/inspect-file.js');
    return (disk, { target, options }) => inspectFileSteps(disk, target, options);
  },
};
