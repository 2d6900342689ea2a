import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { formatOf, hasMagic, type Rules } from '../../format/frame-format.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { manifestPath, sidecarPath } from '../../format/layout/names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { readLogFile, type LogFileReading } from '../../format/scan/read-log-file.js';
import type { Beyond } from '../../format/scan/find-frames.js';
import { actionFor, integrityVerdict, isDamage } from '../../format/scan/tail.js';
import type { UnreadableFrame, WalkOptions } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import type { SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { FileFacts, IndexReport } from '../../policy/findings/file-facts.js';
import type { FileTarget } from '../copies/file-targets.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import {
  builderLike,
  endInIndex,
  findIndex,
  validateIndex,
  type FoundIndex,
} from './check-index.js';
import { endInManifest, findManifest, isBadManifest, manifestStatus } from './check-manifest.js';
import type { ScanState } from '../../format/kernel/scan-state.js';

export interface Examination {
  /** The recovery rules to apply (default: those of older Malachi versions). */
  readonly rules?: Rules | undefined;
  /** The node preallocates its log files. */
  readonly preallocates: boolean;
  /** Called for valid frames during the scan. */
  readonly listeners: Pick<WalkOptions, 'filled' | 'onValidBytes'>;
  /** The maximum number of unreadable frames to report (default: no limit). */
  readonly maxUnreadable?: number;
  /** Searches for intact frames after the corruption. */
  searchAfterCorruption(reading: LogFileReading): Interruptible<Beyond>;
}

/**
 * Scans a log file as a node's recovery would and validates its sidecars. All findings about a file
 * derive from this result. The caller must check for concurrent writes. Periodically yields the
 * position reached.
 *
 * @returns the facts, and a problem for each sidecar that could not be checked.
 * @throws StorageError if the log file cannot be read.
 */
export function* examineFile(
  disk: Disk,
  source: ByteSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: Examination,
): Interruptible<{ readonly facts: FileFacts; readonly problems: readonly Problem[] }> {
  const { baseOffset, sealed } = target;
  const problems: Problem[] = [];
  const sidecar = target.indexed ? findIndex(disk, target.path, source.size) : null;
  const builder = sidecar && builderLike(sidecar);
  const manifest = orProblem(manifestPath(target.path), problems, () => findManifest(disk, target));
  const content = manifest ? new FileContent() : undefined;
  const format = formatOf(source, options.rules);
  const unreadable: UnreadableFrame[] = [];
  const { maxUnreadable = Infinity } = options;
  const reading = yield* readLogFile(source, kernel, {
    format,
    onUnreadable: (frame) => void (unreadable.length < maxUnreadable && unreadable.push(frame)),
    baseOffset,
    parse: true,
    content,
    ...options.listeners,
    ...(builder && { sidecar: builder }),
  });
  const { halt, validBytes, state, tail, classification } = reading;
  const isDamaged = isDamage(classification);
  const beyond = isDamaged ? yield* options.searchAfterCorruption(reading) : null;
  const namedEnd =
    sealed && !isDamaged
      ? (endInManifest(manifest, state, validBytes) ?? endInIndex(sidecar, reading))
      : null;
  const index =
    builder && !isDamaged
      ? indexOf(target.path, sidecar, builder, source, validBytes, problems)
      : null;
  const isManifestBad =
    !isDamaged && content !== undefined && isBadManifest(manifest, content.manifest(validBytes));
  const facts: FileFacts = {
    path: target.path,
    segment: target.segment,
    baseOffset,
    sealed,
    fenced: target.fenced,
    settled: isSettled(target, state.nextOffset, reading.logicalBytes),
    format:
      validBytes > 0 || (beyond !== null && (beyond.frames > 0 || hasMagic(source)))
        ? format.name
        : null,
    batches: state.batches,
    logicalBytes: reading.logicalBytes,
    fileBytes: source.size,
    validBytes,
    records: state.records,
    nextOffset: state.nextOffset,
    halt,
    classification,
    action: actionFor(classification, sealed),
    tail,
    mayBeRecord: classification === 'torn' && format.mayBeRecord(source, validBytes),
    integrity: integrityVerdict(halt, tail, sealed, options.preallocates),
    beyond,
    offsets: offsetFacts(state),
    index: index ?? indexReport(target.indexed ? 'unchecked' : 'absent', null),
    manifest: { status: manifestStatus(target, manifest !== null && !isDamaged, isManifestBad) },
    unreadableBatches: unreadable,
    ...(namedEnd !== null && { lostEnd: { first: state.nextOffset, last: namedEnd - 1n } }),
  };
  return { facts, problems };
}

function offsetFacts(state: ScanState): FileFacts['offsets'] {
  return {
    first: state.firstOffset,
    last: state.lastOffset,
    outOfSequence: state.outOfSequence,
    firstOutOfSequencePosition: state.firstOutOfSequencePosition,
  };
}

function indexOf(
  path: string,
  sidecar: FoundIndex,
  builder: SidecarBuilder,
  source: ByteSource,
  validBytes: number,
  problems: Problem[],
): IndexReport | null {
  const verdict = orProblem(sidecarPath(path), problems, () =>
    validateIndex(sidecar, builder, source, validBytes),
  );
  // An empty index cannot misdirect a read, and the server's verification accepts it.
  if (verdict?.status === 'stale' && verdict.entries === 0) return indexReport('ok', 0);
  return verdict && { detail: null, position: null, ...verdict };
}

function indexReport(status: IndexReport['status'], entries: number | null): IndexReport {
  return { status, entries, detail: null, position: null };
}

/** Whether the file still ends where the copy's `SETTLED` marker says. */
function isSettled(
  { settled = null, baseOffset }: FileTarget,
  nextOffset: bigint,
  validBytes: number,
): boolean {
  if (settled?.endOffset !== nextOffset) return false;
  const isOnlyFile = baseOffset === settled.endOffset - settled.records;
  const bytes = BigInt(validBytes);
  return isOnlyFile ? bytes === settled.byteSize : bytes < settled.byteSize;
}
