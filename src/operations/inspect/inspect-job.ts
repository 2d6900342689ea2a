import type { FileTarget } from '../../engine/copies/file-targets.js';
import type { InspectedFile, InspectFileOptions } from '../../engine/reading/inspect-file.js';
import type { JobKind } from '../../engine/runtime/jobs.js';

/** Inspects one log file. */
export const inspectJob: JobKind<
  { readonly target: FileTarget; readonly options: InspectFileOptions },
  InspectedFile
> = {
  name: 'inspect',
  isCheapIfCached: true,
  load: async () => {
    const { inspectFileSteps } = await import('../../engine/reading/inspect-file.js');
    return (disk, { target, options }) => inspectFileSteps(disk, target, options);
  },
};
