import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { formatOf, hasMagic, type Rules } from '../../format/frame-format.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { manifestPath, sidecarPath } from '../../format/layout/names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { readLogFile, type LogFileReading } from '../../format/scan/read-log-file.js';
import type { Beyond } from '../../format/scan/resync.js';
import { actionFor, integrityVerdict, isDamage } from '../../format/scan/tail.js';
import type { UnreadableFrame, WalkOptions } from '../../format/scan/walk.js';
import { FileContent } from '../../format/sidecar/file-manifest.js';
import type { SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { FileFacts, IndexReport } from '../../policy/findings/file-facts.js';
import type { FileTarget } from '../copies/file-targets.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { builderLike, endInIndex, findIndex, judgeIndex, type FoundIndex } from './check-index.js';
import { endInManifest, findManifest, isBadManifest, manifestStatus } from './check-manifest.js';

export interface Examination {
  /** Default: those of older nodes. */
  readonly rules?: Rules | undefined;
  /** The node makes its files in full size. */
  readonly preallocates: boolean;
  /** See the good frames on the way. */
  readonly listeners: Pick<WalkOptions, 'filled' | 'onValidBytes'>;
  /** More unreadable frames are not told; default: all are. */
  readonly mostUnreadable?: number;
  /** Searches a damaged file for what is whole behind its good frames. */
  lookBehind(reading: LogFileReading): Steps<Beyond>;
}

/**
 * Reads a file as a node's recovery does, and holds its sidecars against it: the facts on which all findings in a file rest. Whoever brings the source
 * sees to whether it changed meanwhile. Yields the position reached, now and then.
 *
 * @returns as problems the sidecars that could not be checked.
 * @throws StorageError if the file cannot be read.
 */
export function* examineFile(
  disk: Disk,
  source: ByteSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: Examination,
): Steps<{ readonly facts: FileFacts; readonly problems: readonly Problem[] }> {
  const { baseOffset, sealed } = target;
  const problems: Problem[] = [];
  const sidecar = target.indexed ? findIndex(disk, target.path, source.size) : null;
  const builder = sidecar && builderLike(sidecar);
  const manifest = orProblem(manifestPath(target.path), problems, () => findManifest(disk, target));
  const content = manifest ? new FileContent() : undefined;
  const format = formatOf(source, options.rules);
  const unreadable: UnreadableFrame[] = [];
  const { mostUnreadable = Infinity } = options;
  const reading = yield* readLogFile(source, kernel, {
    format,
    onUnreadable: (frame) => void (unreadable.length < mostUnreadable && unreadable.push(frame)),
    baseOffset,
    parse: true,
    content,
    ...options.listeners,
    ...(builder && { sidecar: builder }),
  });
  const { halt, validBytes, state, tail, classification } = reading;
  const isDamaged = isDamage(classification);
  const beyond = isDamaged ? yield* options.lookBehind(reading) : null;
  const namedEnd =
    sealed && !isDamaged
      ? (endInManifest(manifest, state, validBytes) ?? endInIndex(sidecar, reading))
      : null;
  const index =
    builder && !isDamaged
      ? indexOf(target.path, sidecar, builder, source, validBytes, problems)
      : null;
  const isManifestBad =
    !isDamaged && content !== undefined && isBadManifest(manifest, content.manifest(source.size));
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
    offsets: {
      first: state.firstOffset,
      last: state.lastOffset,
      outOfSequence: state.outOfSequence,
      firstOutOfSequencePosition: state.firstOutOfSequencePosition,
    },
    index: index ?? indexReport(target.indexed ? 'unchecked' : 'absent', null),
    manifest: { status: manifestStatus(target, manifest !== null && !isDamaged, isManifestBad) },
    unreadableBatches: unreadable,
    ...(namedEnd !== null && { lostEnd: { first: state.nextOffset, last: namedEnd - 1n } }),
  };
  return { facts, problems };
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
    judgeIndex(sidecar, builder, source, validBytes),
  );
  // It leads no read astray, as one that is absent does not: verification passes it.
  if (verdict?.status === 'stale' && verdict.entries === 0) return indexReport('ok', 0);
  return verdict && { detail: null, position: null, ...verdict };
}

function indexReport(status: IndexReport['status'], entries: number | null): IndexReport {
  return { status, entries, detail: null, position: null };
}

/** Whether the copy's `SETTLED` marker still vouches for the file: it ends where the marker says. */
function isSettled(
  { settled = null, baseOffset }: FileTarget,
  nextOffset: bigint,
  validBytes: number,
): boolean {
  if (settled?.endOffset !== nextOffset) return false;
  const isWholeLog = baseOffset === settled.endOffset - settled.records;
  const bytes = BigInt(validBytes);
  return isWholeLog ? bytes === settled.byteSize : bytes < settled.byteSize;
}
