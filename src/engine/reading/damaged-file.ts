import type { Interruptible } from '../../basics/interruptible.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { summarizeAfterCorruption } from '../../format/scan/read-log-file.js';
import { sumFrames, type FoundFrame } from '../../format/scan/find-frames.js';
import { integrityVerdict } from '../../format/scan/tail.js';
import type { FileFacts } from '../../policy/findings/file-facts.js';
import type { ScannedRuns } from '../../policy/runs/scan-runs.js';
import { readDamageView, type DamageView } from './damage-view.js';
import { FileMapBuilder, type FileMap } from './file-map.js';

/** The details of a corrupt file that a report shows. */
export interface DamagedFile extends Pick<
  FileFacts,
  'path' | 'baseOffset' | 'classification' | 'integrity' | 'beyond'
> {
  readonly map?: FileMap;
  readonly hex?: DamageView;
}

/** Builds a corrupt file's map and hex dump. Yields the position while searching for frames. */
export function* drawDamage(
  source: ByteSource,
  kernel: FrameKernel,
  path: string,
  { stored, view, runs }: ScannedRuns,
): Interruptible<DamagedFile> {
  const { validBytes, halt, tail, classification, state } = stored;
  const map = new FileMapBuilder(source.size, validBytes);
  const onFrame = (frame: FoundFrame): void => map.recoverable(frame);
  const finds = runs.flatMap((run) =>
    run.position > validBytes ? { ...run, offset: run.firstOffset } : [],
  );
  // In a batch file, run positions refer to the decoded view, so the file must be searched again.
  const beyond = yield* view === source
    ? sumFrames(finds, state.nextOffset, onFrame)
    : summarizeAfterCorruption(source, kernel, stored, onFrame);
  return {
    path,
    baseOffset: state.baseOffset,
    classification,
    integrity: integrityVerdict(halt, tail, false, false),
    beyond: view === source ? { ...beyond, frames: beyond.records } : beyond,
    map: map.finish(classification, source),
    hex: readDamageView(source, validBytes),
  };
}
