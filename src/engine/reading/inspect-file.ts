import { dirname } from 'node:path';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { concurrentWriteError, withFileSteps, type FileSource } from '../../disk/file-source.js';
import type { Rules } from '../../format/frame-format.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { PlaceholderCollector } from '../../format/healing/placeholder-collector.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { mapPositions } from '../../format/scan/walk.js';
import { summarizeAfterCorruption } from '../../format/scan/read-log-file.js';
import type { FileFacts } from '../../policy/segment/findings/file-facts.js';
import { inferRecoveryRules } from '../copies/root-release.js';
import { readDamageView, type DamageView } from './damage-view.js';
import { examineFile } from './examine-file.js';
import { FileMapBuilder, type FileMap } from './file-map.js';
import type { FileTarget } from '../copies/file-targets.js';
import type { Problem } from '../runtime/problem.js';
import { isDamage } from '../../format/scan/tail.js';

/** How a node would classify a file, which records are recoverable, and optional diagrams. */
export interface FileReport extends FileFacts {
  readonly map?: FileMap;
  readonly hex?: DamageView;
}

export interface InspectFileOptions {
  /** The recovery rules to apply (default: inferred from the log directory). */
  readonly rules?: Rules | undefined;
  /** Preallocation size that the node runs with, in bytes; 0 for none. */
  readonly preallocBytes: number;
  /** Include a map of the file. */
  readonly map?: boolean;
  /** Include a hex dump around the corruption. */
  readonly hex?: boolean;
}

export interface InspectedFile {
  readonly report: FileReport;
  /** Errors reading the file's sidecars. */
  readonly problems: readonly Problem[];
}

/**
 * Scans a file as a node's recovery would, then searches for intact frames after any corruption.
 * Read-only. Periodically yields the position reached.
 *
 * @throws StorageError if the file cannot be read, or `ECHANGED` if a concurrent write could
 *   explain the apparent corruption.
 */
export function inspectFileSteps(
  disk: Disk,
  target: FileTarget,
  options: InspectFileOptions,
): Interruptible<InspectedFile> {
  return withFileSteps(disk, target.path, (source) =>
    withKernel((kernel) => inspectByBothRules(disk, source, kernel, target, options)),
  );
}

/** Not inline: V8 gives each generator closure its own prototype, which is costly once per file. */
function* inspectByBothRules(
  disk: Disk,
  source: FileSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: InspectFileOptions,
): Interruptible<InspectedFile> {
  const byRules = (rules: Rules) =>
    inspectSource(disk, source, kernel, target, { ...options, rules });
  const olderReading = yield* byRules('older');
  if (!rulesMayDiffer(olderReading.report)) return olderReading;
  const newerReading = yield* mapPositions(byRules('newer'), () => source.size);
  const isNewer = (options.rules ?? inferRecoveryRules(disk, dirname(target.path))) === 'newer';
  return isNewer
    ? withOther(newerReading, olderReading.report, 'older')
    : withOther(olderReading, newerReading.report, 'newer');
}

/** Server versions differ on unparsable or out-of-sequence records, and on partial headers. */
function rulesMayDiffer({ batches, halt, offsets, integrity, tail }: FileReport): boolean {
  const isShortTail = integrity !== null && tail.writtenBytes < FRAME_HEADER_BYTES;
  return batches === 0 && (halt === 'bad_payload' || offsets.outOfSequence > 0 || isShortTail);
}

function withOther(file: InspectedFile, other: FileReport, rules: Rules): InspectedFile {
  const { halt, classification, action, records, validBytes } = other;
  if (classification === file.report.classification && validBytes === file.report.validBytes)
    return file;
  return {
    ...file,
    report: {
      ...file.report,
      otherRules: { rules, halt, classification, action, records, validBytes },
    },
  };
}

function* inspectSource(
  disk: Disk,
  source: FileSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: InspectFileOptions,
): Interruptible<InspectedFile> {
  const filled = new PlaceholderCollector();
  const newMap = (validBytes: number) =>
    options.map === true ? new FileMapBuilder(source.size, validBytes) : null;
  let map: FileMapBuilder | null | undefined;
  const { facts, problems } = yield* examineFile(disk, source, kernel, target, {
    rules: options.rules,
    preallocates: options.preallocBytes > 0,
    listeners: { filled },
    searchAfterCorruption: (reading) => {
      map = newMap(reading.validBytes);
      return summarizeAfterCorruption(source, kernel, reading, (frame) => map?.recoverable(frame));
    },
  });
  const { classification, validBytes, index, manifest } = facts;
  const isDamaged = isDamage(classification);
  const hasBadSidecar =
    index.status === 'bad' || index.status === 'stale' || manifest.status === 'bad';
  if ((isDamaged || hasBadSidecar) && source.changed())
    throw concurrentWriteError(target.path, `inspect a copy of the file. ${BEFORE_A_STOP}`);
  map ??= newMap(validBytes);
  const report: FileReport = Object.assign(facts, {
    ...(filled.ranges.length > 0 && { filled: filled.ranges }),
    ...(map && { map: map.finish(classification, source) }),
    ...(options.hex === true && isDamaged && { hex: readDamageView(source, validBytes) }),
  });
  return { report, problems };
}
