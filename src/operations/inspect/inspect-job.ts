import type { FileTarget } from '../../engine/copies/file-targets.js';
import type { InspectedFile, InspectFileOptions } from '../../engine/reading/inspect-file.js';
import type { JobKind } from '../../engine/runtime/jobs.js';

/** Decompressing this much costs about as much as a message. A small file can expand to a megabyte. */
const CHEAP_EXPANSION_BYTES = 4096;

/** Inspects one log file. */
export const inspectJob: JobKind<
  { readonly target: FileTarget; readonly options: InspectFileOptions },
  InspectedFile
> = {
  name: 'inspect',
  wasCheap: ({ report }) => report.logicalBytes - report.fileBytes <= CHEAP_EXPANSION_BYTES,
  load: async () => {
    const { inspectFileSteps } = await import('../../engine/reading/inspect-file.js');
    return (disk, { target, options }) => inspectFileSteps(disk, target, options);
  },
};
