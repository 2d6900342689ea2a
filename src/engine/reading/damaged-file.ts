import type { Interruptible } from '../../basics/interruptible.js';
import { formatOf, type Rules } from '../../format/frame-format.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import {
  readLogFile,
  summarizeAfterCorruption,
  type LogFileReading,
} from '../../format/scan/read-log-file.js';
import { sumFrames, type Beyond, type FoundFrame } from '../../format/scan/find-frames.js';
import { integrityVerdict, isDamage } from '../../format/scan/tail.js';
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

/** A file's damage under the rules of each server version; `null` where the rules accept the file. */
export type DamageByRules = Readonly<Record<Rules, DamagedFile | null>>;

/**
 * Builds a corrupt file's map and hex dump. Yields the position while searching for frames.
 *
 * @returns `null` if every server version accepts the file.
 */
export function* drawDamage(
  source: ByteSource,
  kernel: FrameKernel,
  path: string,
  scan: ScannedRuns,
): Interruptible<DamageByRules | null> {
  if (dependsOnRules(scan)) {
    const { baseOffset } = scan.stored.state;
    const byRules = (rules: Rules) =>
      mapPositions(drawByRules(source, kernel, path, baseOffset, rules), () => source.size);
    return { older: yield* byRules('older'), newer: yield* byRules('newer') };
  }
  const { stored, view, runs } = scan;
  if (!isDamage(stored.classification)) return null;

  const finds = runs.flatMap((run) =>
    run.position > stored.validBytes ? { ...run, offset: run.firstOffset } : [],
  );
  // In a batch file, run positions refer to the decoded view, so the file must be searched again.
  const file = yield* draw(source, path, stored, function* (onFrame) {
    if (view !== source) return yield* summarizeAfterCorruption(source, kernel, stored, onFrame);
    const beyond = yield* sumFrames(finds, stored.state.nextOffset, onFrame);
    return { ...beyond, frames: beyond.records };
  });
  return { older: file, newer: file };
}

/**
 * The scan of a copy accepts every frame that any server version accepts. The versions differ on
 * unparsable or out-of-sequence records, and on partial headers.
 */
function dependsOnRules({ stored, unreadablePosition }: ScannedRuns): boolean {
  const { format, state, classification, tail } = stored;
  const isShortTail = isDamage(classification) && tail.writtenBytes < FRAME_HEADER_BYTES;
  return (
    format.name === 'record' &&
    (unreadablePosition !== null || state.outOfSequence > 0 || isShortTail)
  );
}

function* drawByRules(
  source: ByteSource,
  kernel: FrameKernel,
  path: string,
  baseOffset: bigint,
  rules: Rules,
): Interruptible<DamagedFile | null> {
  const format = formatOf(source, rules);
  const reading = yield* readLogFile(source, kernel, { format, baseOffset, parse: true });
  if (!isDamage(reading.classification)) return null;
  return yield* draw(source, path, reading, (onFrame) =>
    summarizeAfterCorruption(source, kernel, reading, onFrame),
  );
}

/** @param search finds the intact frames after the corruption. */
function* draw(
  source: ByteSource,
  path: string,
  { validBytes, halt, tail, classification, state }: LogFileReading,
  search: (onFrame: (frame: FoundFrame) => void) => Interruptible<Beyond>,
): Interruptible<DamagedFile> {
  const builder = new FileMapBuilder(source.size, validBytes);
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
    integrity: integrityVerdict(halt, tail, false, false),
    beyond,
    map,
    hex: {
      ...hex,
      corruptRanges: corruptRangesIn(hex, framesInView, source.size - map.blankBytes),
    },
  };
}
