import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { formatOf, hasMagic } from '../../format/frame-format.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { manifestPath, sidecarPath } from '../../format/layout/names.js';
import { prefixSource, type ByteSource } from '../../format/scan/byte-source.js';
import { judgeTail, mayBeComplete } from '../../format/scan/judge-tail.js';
import { readLogFile, scanChecks, type LogFileReading } from '../../format/scan/read-log-file.js';
import { sumFrames, type Beyond } from '../../format/scan/find-frames.js';
import { actionFor, integrityVerdict, isDamage } from '../../format/scan/tail.js';
import { mapPositions, type UnreadableFrame, type WalkOptions } from '../../format/scan/walk.js';
import type { RulesChoice } from '../../format/server-rules.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import type { SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { FileFacts, FileHole, IndexReport } from '../../policy/segment/findings/file-facts.js';
import type { FileTarget } from '../copies/file-targets.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import {
  builderLike,
  endInIndex,
  findIndex,
  validateIndex,
  type FoundIndex,
} from './check-index.js';
import { endInManifest, findManifest, manifestStatus, summaryOfScan } from './check-manifest.js';
import type { ScanState } from '../../format/kernel/scan-state.js';
import type { DeclaredHole } from '../../format/sidecar/holes.js';
import { declaredHolesOf } from '../copies/declared-holes.js';
import { locateHoles } from './locate-holes.js';
import { newerManifestOf, requireKnownBatches } from './newer-files.js';

export interface Examination {
  /** The rules that classify the tail. */
  readonly rules: RulesChoice;
  /** Scan as a release with this property does. Otherwise a record with an unexpected offset is only counted. */
  readonly checksOffsets: boolean;
  /** The node preallocates its log files. */
  readonly preallocates: boolean;
  /** Called for valid frames during the scan. */
  readonly listeners: Pick<WalkOptions, 'filled' | 'onValidBytes'>;
  /** The maximum number of unreadable frames to report (default: no limit). */
  readonly maxUnreadable?: number;
  /** Searches for intact frames after the corruption. */
  searchAfterCorruption(reading: LogFileReading): Interruptible<Beyond>;
}

export interface ExaminedFile {
  readonly facts: FileFacts;
  /** A problem for each sidecar that could not be read, or is newer. */
  readonly problems: readonly Problem[];
  /** The scan, for judging its tail by other rules. */
  readonly reading: LogFileReading;
}

/**
 * Scans a log file as a node's recovery would and validates its sidecars. All findings about a file
 * derive from this result. The caller must check for concurrent writes. Periodically yields the
 * position reached.
 *
 * @throws StorageError if the log file cannot be read; RefusedError `ENEWER` for a newer batch.
 */
export function* examineFile(
  disk: Disk,
  source: ByteSource,
  kernel: FrameKernel,
  target: FileTarget,
  options: Examination,
): Interruptible<ExaminedFile> {
  const { baseOffset, sealed, loss } = target;
  const problems: Problem[] = [];

  const found = findSidecars(disk, target, source.size, problems);
  const { builder, manifest, content, declared } = found;
  const holes =
    declared.length === 0 && loss ? yield* locateHoles(source, kernel, baseOffset, loss) : declared;

  const format = formatOf(source);
  const { maxUnreadable = Infinity } = options;
  const unreadable: UnreadableFrame[] = [];
  const reading = yield* readLogFile(source, kernel, {
    format,
    onUnreadable: (frame) => {
      if (unreadable.length < maxUnreadable) unreadable.push(frame);
    },
    baseOffset,
    holes,
    ...scanChecks(options),
    content,
    ...options.listeners,
    ...(builder && { sidecar: builder }),
  });
  yield* requireKnownBatches(target.path, source, reading);
  const { validBytes, state } = reading;
  const verdict = judgeTail(source, reading, { rules: options.rules, sealed });
  const { halt, tail, classification } = verdict;

  // The sidecars of a damaged file describe records that the scan did not reach, so they cannot be checked.
  const isDamaged = isDamage(classification);
  const beyond = isDamaged ? yield* options.searchAfterCorruption(reading) : null;
  const sidecars = isDamaged
    ? uncheckedSidecars(target, manifest)
    : checkSidecars(target, source, reading, found, problems);

  // A file without any sign of a frame has no format.
  const hasFrames = validBytes > 0 || (beyond !== null && (beyond.frames > 0 || hasMagic(source)));

  const facts: FileFacts = {
    path: target.path,
    segment: target.segment,
    baseOffset,
    sealed,
    fenced: target.fenced,
    settled: isSettled(target, state.nextOffset, reading.logicalBytes),
    format: hasFrames ? format.name : null,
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
    mayBeRecord: classification === 'torn' && mayBeComplete(source, reading),
    integrity: integrityVerdict(verdict, sealed, options.preallocates),
    beyond,
    offsets: offsetFacts(state),
    index: sidecars.index,
    manifest: sidecars.manifest,
    unreadableBatches: unreadable,
    ...(sidecars.lostEnd && { lostEnd: sidecars.lostEnd }),
    ...(reading.holes.length > 0 && { holes: yield* searchHoles(source, kernel, reading) }),
  };
  return { facts, problems, reading };
}

/** Counts the intact records inside each hole. Periodically yields the end of the file. */
function* searchHoles(
  source: ByteSource,
  kernel: FrameKernel,
  { format, holes }: LogFileReading,
): Interruptible<FileHole[]> {
  const searched: FileHole[] = [];
  for (const hole of holes) {
    const upToResume = prefixSource(source, hole.resume);
    const frames = format.findAfterCorruption(upToResume, hole.position, hole.from, kernel);
    const { newFrames } = yield* mapPositions(sumFrames(frames, hole.from), () => source.size);
    searched.push({ ...hole, intactRecords: newFrames });
  }
  return searched;
}

/** The sidecars on disk, each with its counterpart from the scan. A sidecar that does not exist has no counterpart. */
interface Sidecars {
  readonly index: FoundIndex | null;
  readonly builder: SidecarBuilder | null;
  readonly manifest: ReturnType<typeof findManifest> | null;
  readonly content: FileContent | undefined;
  /** The holes that the manifest validly declares. */
  readonly declared: readonly DeclaredHole[];
}

/**
 * The scan rebuilds each sidecar that exists, so that one pass over the file checks them all.
 * @param problems receives the error if the manifest cannot be read, or is newer.
 */
function findSidecars(
  disk: Disk,
  target: FileTarget,
  fileBytes: number,
  problems: Problem[],
): Sidecars {
  const index = target.indexed ? findIndex(disk, target.path, fileBytes) : null;
  const onDisk = orProblem(manifestPath(target.path), problems, () => findManifest(disk, target));
  const newer = newerManifestOf(disk, target, onDisk);
  if (newer) problems.push(newer);
  const manifest = newer ? null : onDisk;
  return {
    index,
    builder: index && builderLike(index),
    manifest,
    content: manifest ? new FileContent() : undefined,
    declared: declaredHolesOf(disk, target, { manifest, fileBytes }),
  };
}

type SidecarFacts = Pick<FileFacts, 'index' | 'manifest' | 'lostEnd'>;

function uncheckedSidecars(target: FileTarget, manifest: Sidecars['manifest']): SidecarFacts {
  return {
    index: uncheckedIndex(target),
    manifest: { status: manifestStatus(target, manifest, 'damaged') },
  };
}

/** @param problems receives the error if the index cannot be read. */
function checkSidecars(
  target: FileTarget,
  source: ByteSource,
  reading: LogFileReading,
  { index, builder, manifest, content, declared }: Sidecars,
  problems: Problem[],
): SidecarFacts {
  const { validBytes, state } = reading;

  // A sealed file that ends before the records that its sidecars list has lost them, although it scans as clean.
  const listedEnd = target.sealed
    ? (endInManifest(manifest, state, validBytes) ?? endInIndex(index, reading))
    : null;

  const checkedIndex =
    index && builder && checkIndex(target.path, index, builder, source, validBytes, problems);
  const summary = summaryOfScan(content, reading, declared);

  return {
    index: checkedIndex ?? uncheckedIndex(target),
    manifest: { status: manifestStatus(target, manifest, summary, declared) },
    ...(listedEnd !== null && { lostEnd: { first: state.nextOffset, last: listedEnd - 1n } }),
  };
}

function uncheckedIndex({ indexed }: FileTarget): IndexReport {
  return indexReport(indexed ? 'unchecked' : 'absent', null);
}

function offsetFacts(state: ScanState): FileFacts['offsets'] {
  return {
    first: state.firstOffset,
    last: state.lastOffset,
    outOfSequence: state.outOfSequence,
    firstOutOfSequencePosition: state.firstOutOfSequencePosition,
  };
}

function checkIndex(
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
  logicalBytes: number,
): boolean {
  if (settled?.endOffset !== nextOffset) return false;

  const isOnlyFile = baseOffset === settled.endOffset - settled.records;
  const bytes = BigInt(logicalBytes);
  return isOnlyFile ? bytes === settled.byteSize : bytes < settled.byteSize;
}
