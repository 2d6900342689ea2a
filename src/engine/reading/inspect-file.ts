import { dirname } from 'node:path';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { concurrentWriteError, withFileSteps, type FileSource } from '../../disk/file-source.js';
import { PlaceholderCollector } from '../../format/healing/placeholder-collector.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import { judgeTailBy } from '../../format/scan/judge-tail.js';
import { mapPositions } from '../../format/scan/walk.js';
import {
  dependsOnChecks,
  summarizeAfterCorruption,
  type LogFileReading,
} from '../../format/scan/read-log-file.js';
import { COMPARED_RULES, type ServerRules } from '../../format/server-rules.js';
import type { FileFacts } from '../../policy/segment/findings/file-facts.js';
import { readDamageView, type DamageView } from './damage-view.js';
import { examineFile, type Examination } from './examine-file.js';
import { FileMapBuilder, type FileMap } from './file-map.js';
import { rulesOfCopy } from '../../store/node-release.js';
import type { FileTarget } from '../copies/file-targets.js';
import type { Problem } from '../runtime/problem.js';
import { actionFor, isDamage } from '../../format/scan/tail.js';

/** How a node would classify a file, which records are recoverable, and optional diagrams. */
export interface FileReport extends FileFacts {
  readonly map?: FileMap;
  readonly hex?: DamageView;
}

export interface InspectFileOptions {
  /** The server's release, such as `'0.30'`, or a name from `otherRules`. Default: the release that the log directory proves. */
  readonly rules?: string | undefined;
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
    withKernel((kernel) => inspectByAllRules(disk, source, kernel, target, options)),
  );
}

/** Not inline: V8 gives each generator closure its own prototype, which is costly once per file. */
function* inspectByAllRules(
  disk: Disk,
  source: FileSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: InspectFileOptions,
): Interruptible<InspectedFile> {
  const rules = rulesOfCopy(disk, dirname(target.path), options.rules);
  const scan = (checksOffsets: boolean) =>
    inspectSource(disk, source, kernel, target, options, { rules, checksOffsets });

  const lenient = yield* scan(false);
  const needsBothScans = dependsOnChecks(lenient.reading);
  if (!needsBothScans && !lenient.reading.isDamaged) return lenient.file;

  // No earlier release can run on a volume with declared holes.
  if (lenient.file.report.holes) return lenient.file;

  const strict = needsBothScans ? yield* mapPositions(scan(true), () => source.size) : lenient;
  const scanBy = ({ checksOffsets }: ServerRules) => (checksOffsets ? strict : lenient);
  const { file } = needsBothScans ? scanBy(rules()) : lenient;

  const otherRules = COMPARED_RULES.map((row) =>
    verdictBy(row, source, scanBy(row).reading, target.sealed),
  ).find(
    ({ classification, validBytes }) =>
      classification !== file.report.classification || validBytes !== file.report.validBytes,
  );
  return otherRules ? { ...file, report: { ...file.report, otherRules } } : file;
}

function verdictBy(
  rules: ServerRules,
  source: FileSource,
  reading: LogFileReading,
  sealed: boolean,
): NonNullable<FileReport['otherRules']> {
  const { halt, classification } = judgeTailBy(source, reading, rules, sealed);
  return {
    rules: rules.name,
    halt,
    classification,
    action: actionFor(classification, sealed),
    records: reading.state.records,
    validBytes: reading.validBytes,
  };
}

function* inspectSource(
  disk: Disk,
  source: FileSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: InspectFileOptions,
  checks: Pick<Examination, 'rules' | 'checksOffsets'>,
): Interruptible<{ readonly file: InspectedFile; readonly reading: LogFileReading }> {
  const filled = new PlaceholderCollector();
  const newMap = ({ validBytes, holes }: LogFileReading) =>
    options.map === true ? new FileMapBuilder(source.size, validBytes, holes) : null;
  let map: FileMapBuilder | null | undefined;
  const { facts, problems, reading } = yield* examineFile(disk, source, kernel, target, {
    ...checks,
    preallocates: options.preallocBytes > 0,
    listeners: { filled },
    searchAfterCorruption: (damaged) => {
      map = newMap(damaged);
      return summarizeAfterCorruption(source, kernel, damaged, (frame) => map?.recoverable(frame));
    },
  });
  const { classification, validBytes, index, manifest } = facts;
  const isDamaged = isDamage(classification);
  const hasBadSidecar =
    index.status === 'bad' || index.status === 'stale' || manifest.status === 'bad';
  if ((isDamaged || hasBadSidecar) && source.changed())
    throw concurrentWriteError(target.path, `inspect a copy of the file. ${BEFORE_A_STOP}`);
  map ??= newMap(reading);
  const report: FileReport = Object.assign(facts, {
    ...(filled.ranges.length > 0 && { filled: filled.ranges }),
    ...(map && { map: map.finish(classification, source) }),
    ...(options.hex === true && isDamaged && { hex: readDamageView(source, validBytes) }),
  });
  return { file: { report, problems }, reading };
}
