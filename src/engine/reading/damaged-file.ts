import type { Interruptible } from '../../basics/interruptible.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import {
  readLogFile,
  scanChecks,
  summarizeAfterCorruption,
  type LogFileReading,
} from '../../format/scan/read-log-file.js';
import { sumFrames, type Beyond, type FoundFrame } from '../../format/scan/find-frames.js';
import { judgeTail, type TailContext } from '../../format/scan/judge-tail.js';
import { integrityVerdict, isDamage, type TailVerdict } from '../../format/scan/tail.js';
import { mapPositions } from '../../format/scan/walk.js';
import type { FileFacts } from '../../policy/segment/findings/file-facts.js';
import type { ScannedRuns } from '../../policy/segment/frame-runs/scan-runs.js';
import {
  corruptRangesIn,
  endOfView,
  readDamageView,
  type ByteRange,
  type DamageView,
} from './damage-view.js';
import { FileMapBuilder, type FileMap } from './file-map.js';

/** The details of a corrupt file that a report shows. They agree with the result of `inspect`. */
export interface DamagedFile extends Pick<
  FileFacts,
  'path' | 'baseOffset' | 'classification' | 'records' | 'integrity' | 'beyond'
> {
  readonly map: FileMap;
  readonly hex: DamageView & { readonly corruptRanges: readonly ByteRange[] };
}

/**
 * Builds a corrupt file's map and hex dump. Yields the position while searching for frames.
 *
 * @returns `null` if the file's node accepts it.
 */
export function* drawDamage(
  source: ByteSource,
  kernel: FrameKernel,
  path: string,
  scan: ScannedRuns,
  context: TailContext,
): Interruptible<DamagedFile | null> {
  const { stored, view, runs, unreadablePosition } = scan;

  // The scan of a copy accepts every frame that any release accepts, so such a file needs its node's own scan.
  const hasDoubtfulRecord = unreadablePosition !== null || stored.state.outOfSequence > 0;
  if (stored.format.name === 'record' && hasDoubtfulRecord) {
    const steps = drawAsNode(source, kernel, path, stored, context);
    return yield* mapPositions(steps, () => source.size);
  }

  if (!stored.isDamaged) return null;
  const verdict = judgeTail(source, stored, context);
  if (!isDamage(verdict.classification)) return null;

  const finds = runs.flatMap((run) =>
    run.position > stored.validBytes ? { ...run, offset: run.firstOffset } : [],
  );
  // In a batch file, run positions refer to the decoded view, so the file must be searched again.
  return yield* draw(source, path, stored, verdict, function* (onFrame) {
    if (view !== source) return yield* summarizeAfterCorruption(source, kernel, stored, onFrame);
    const beyond = yield* sumFrames(finds, stored.state.nextOffset, onFrame);
    return { ...beyond, frames: beyond.records };
  });
}

function* drawAsNode(
  source: ByteSource,
  kernel: FrameKernel,
  path: string,
  { format, holes, state: { baseOffset } }: LogFileReading,
  context: TailContext,
): Interruptible<DamagedFile | null> {
  const options = { format, baseOffset, holes, ...scanChecks(context.rules()) };
  const reading = yield* readLogFile(source, kernel, options);
  const verdict = judgeTail(source, reading, context);
  if (!isDamage(verdict.classification)) return null;
  return yield* draw(source, path, reading, verdict, (onFrame) =>
    summarizeAfterCorruption(source, kernel, reading, onFrame),
  );
}

/** @param search finds the intact frames after the corruption. */
function* draw(
  source: ByteSource,
  path: string,
  { validBytes, state, holes }: LogFileReading,
  verdict: TailVerdict,
  search: (onFrame: (frame: FoundFrame) => void) => Interruptible<Beyond>,
): Interruptible<DamagedFile> {
  const { classification } = verdict;
  const builder = new FileMapBuilder(source.size, validBytes, holes);
  const hex = readDamageView(source, validBytes);
  const framesInView: FoundFrame[] = [];
  const beyond = yield* search((frame) => {
    builder.recoverable(frame);
    if (frame.position < endOfView(hex)) framesInView.push(frame);
  });
  const map = builder.finish(classification, source);
  return {
    path,
    baseOffset: state.baseOffset,
    classification,
    records: state.records,
    integrity: integrityVerdict(verdict, false, false),
    beyond,
    map,
    hex: {
      ...hex,
      corruptRanges: corruptRangesIn(hex, framesInView, source.size - map.blankBytes),
    },
  };
}
