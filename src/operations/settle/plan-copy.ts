/* Reads one copy in full, and plans the file changes that settle it. Writes nothing. */
import { join, basename } from 'node:path';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import { sumOf, itemAt } from '../../basics/lists.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile, requireUnchanged, type FileSource } from '../../disk/file-source.js';
import { RefusedError, isExpected, orNull, unlessMissing } from '../../errors.js';
import { FORMATS } from '../../format/frame-format.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { SettlingMarker } from '../../format/layout/markers.js';
import {
  RESTORING_MARKER,
  SETTLING_MARKER,
  REPAIRING_MARKER,
  manifestPath,
} from '../../format/layout/names.js';
import { classOfTail, mayBeComplete, type TailContext } from '../../format/scan/judge-tail.js';
import { isDamage } from '../../format/scan/tail.js';
import {
  readLogFile,
  summarizeAfterCorruption,
  type ReadLogFileOptions,
} from '../../format/scan/read-log-file.js';
import { FileContent } from '../../format/sidecar/file-content.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import {
  listFileChanges,
  type ExpectedSidecars,
  type PresentName,
  type PresentNames,
} from '../../policy/overruns/file-changes.js';
import type { Seal } from '../../control-plane/seal.js';
import {
  decideSeal,
  truncatesAtSeal,
  type SealDecision,
  type ScannedLogFile,
} from '../../policy/overruns/seal-decision.js';
import {
  isSameListing,
  listForChange,
  listWithIntentMarkers,
  type PresentFile,
} from '../../engine/copies/copy-directory.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { requireNotInterrupted } from '../../engine/copies/copy-targets.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { probeFile } from '../../engine/reading/probe.js';
import { readSettlingMarker, entryInMarker } from '../../engine/commit/intent-markers.js';
import { scannedOf, withLogFile } from '../../engine/reading/scan-log-file.js';
import type { Rewrite } from './rewrite.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { requireNoDeclaredHoles } from '../../engine/copies/declared-holes.js';
import { rulesOfCopy } from '../../store/node-release.js';
import { requireKnownBatches, requireKnownManifests } from '../../engine/reading/newer-files.js';

/** A copy to compare with the seal recorded by the control plane. */
export interface CopyToSettle {
  readonly replica: string;
  readonly segment: string;
  /** The log directory, with symbolic links resolved. `directory` is inside it. */
  readonly logRoot: string;
  readonly directory: string;
  readonly seal: Seal;
  /** Size of the log files at planning time; `null` if the copy was not selected by size. */
  readonly plannedBytes: bigint | null;
}

/** Upper bound on the size of a marker file. */
const SMALL_FILE_BYTES = 65536;

/** The state of a copy and the changes needed to settle it. */
export interface PendingSettle {
  readonly presentFiles: readonly PresentFile[];
  readonly storedBytes: number;
  readonly decision: SealDecision;
  /** The intact records after corruption that the changes remove. The decision does not count them. */
  readonly unreachableRecords: number;
  readonly changes: readonly FileChange[];
  /** Replaces a truncation in `changes` if the sealed end is inside a batch. */
  readonly rewrite: Rewrite | null;
  /** Whether an earlier run left an intent marker, valid or not. */
  readonly hasIntentMarker: boolean;
}

/**
 * Reads a copy and plans how to settle it. Read-only. Periodically yields the file position.
 *
 * @throws RefusedError `EOUTDATED` if the copy is missing, changed during the read, or no longer
 *   matches the plan.
 */
export function* planCopy(
  disk: Disk,
  copy: CopyToSettle,
  dropRot: boolean,
): Interruptible<PendingSettle> {
  const { logRoot, directory, segment, seal } = copy;
  const listing = unlessMissing(() => listWithIntentMarkers(disk, logRoot, directory));
  if (!listing) throw new RefusedError('EOUTDATED', `${segment}: the copy no longer exists`);
  const { presentFiles, intentMarkers } = listing;

  requireKnownManifests(disk, directory, presentFiles);
  requireNoDeclaredHoles(disk, directory, presentFiles);

  // An interrupted settle is resumed, but any other interrupted change must be finished first.
  requireNoInterruptedRepair(directory, intentMarkers);
  const marker = readSettlingMarker(disk, directory);
  requireNoInterruptedRestore(disk, directory);

  const files = yield* readLogFiles(disk, copy, presentFiles, marker);
  requireSameFiles(disk, copy, presentFiles);

  // `decideSeal` chooses the records to keep, and `listFileChanges` lists the writes that this takes.
  const decision = decideSeal(files, seal, dropRot);
  const changes = listFileChanges(
    decision,
    seal,
    withBytes(disk, directory, presentFiles),
    (at, sizeBytes) => expectedSidecars(itemAt(files, at), sizeBytes),
    filesPlannedIn(disk, marker?.quarantine),
  );

  // The copy must have the size by which it was selected, unless an interrupted settle has already truncated it.
  const isResuming =
    marker?.endOffset === seal.endOffset && marker.startOffset === seal.startOffset;
  if (changes.length > 0 && !isResuming) requirePlannedSize(disk, copy, files);

  const removesRecords = decision.outcome === 'trimmed';
  return {
    presentFiles,
    storedBytes: storedBytesOf(presentFiles),
    decision,
    unreachableRecords: truncatesAtSeal(decision)
      ? sumOf(files, (file) => file.unreachableRecords)
      : 0,
    changes,
    rewrite: removesRecords ? itemAt(files, decision.keep.length - 1).rewrite : null,
    hasIntentMarker: intentMarkers.includes(SETTLING_MARKER),
  };
}

/** Settling would delete the prepared files that an interrupted repair needs to complete. */
function requireNoInterruptedRepair(directory: string, intentMarkers: readonly string[]): void {
  const repairMarkers = intentMarkers.filter((name) => name === REPAIRING_MARKER);
  requireNotInterrupted(directory, repairMarkers);
}

function requireNoInterruptedRestore(disk: Disk, directory: string): void {
  const entry = entryInMarker(disk, directory, 'restore');
  if (entry === null) return;

  throw new RefusedError(
    'EUNFINISHED',
    `${directory}: refused, a restore from ${entry} was interrupted: rerun the restore first, or remove ` +
      `${RESTORING_MARKER} if the quarantine entry no longer exists`,
  );
}

function requireSameFiles(
  disk: Disk,
  { logRoot, directory, segment }: CopyToSettle,
  before: readonly PresentFile[],
): void {
  if (isSameListing(before, listForChange(disk, logRoot, directory))) return;

  throw new RefusedError(
    'EOUTDATED',
    `${segment}: the copy changed while it was being read: ${RETRY_IF_CHANGED}`,
  );
}

function* readLogFiles(
  disk: Disk,
  { directory, seal }: CopyToSettle,
  presentFiles: readonly PresentFile[],
  marker: SettlingMarker | null,
): Interruptible<FileToSettle[]> {
  // `decideSeal` refuses such a seal, whatever the files contain.
  if (seal.endOffset < seal.startOffset) return [];

  // A log file gets a manifest only if it had one. An interrupted settle lists those that it has deleted.
  const names = new Set([...(marker?.manifests ?? []), ...presentFiles.map(({ name }) => name)]);

  const rules = rulesOfCopy(disk, directory);
  const files: FileToSettle[] = [];
  for (const { kind, name, baseOffset } of presentFiles) {
    if (kind !== 'log') continue;

    const content = names.has(manifestPath(name)) ? new FileContent() : undefined;
    const options = { baseOffset, endOffset: seal.endOffset, content };
    const sealed = presentFiles.some(
      (one) => one.kind === 'sealed' && one.baseOffset === baseOffset,
    );
    const file = yield* withLogFile(disk, join(directory, name), (source, kernel) =>
      readAgainstSeal(source, kernel, options, { rules, sealed }),
    );
    files.push(file);
  }
  return files;
}

/** The files that an interrupted settle was going to leave, according to its quarantine entry. */
function filesPlannedIn(disk: Disk, entry: string | null | undefined): string[] {
  const manifest = entry ? orNull(() => readManifest(disk, entry), isExpected) : null;
  if (!manifest) return [];

  return manifest.files.filter(({ after }) => after).map(({ name }) => name);
}

interface FileToSettle extends ScannedLogFile {
  /** The intact records after the first corrupt byte. */
  readonly unreachableRecords: number;
  /** Expected sidecars for all records. `sidecarsBelowEnd` stops at the sealed end. */
  readonly sidecars: ExpectedSidecars;
  readonly sidecarsBelowEnd: ExpectedSidecars;
  readonly rewrite: Rewrite | null;
}

/** Reads a log file as the server's recovery does, and finds the position of the sealed end. */
function* readAgainstSeal(
  source: FileSource,
  kernel: FrameKernel,
  options: Pick<ReadLogFileOptions, 'baseOffset' | 'content'> & Pick<Seal, 'endOffset'>,
  context: TailContext,
): Interruptible<FileToSettle> {
  const name = basename(source.path);
  const sidecar = new SidecarBuilder(DEFAULT_INDEX_INTERVAL);
  const unreadable: number[] = [];
  const tolerant = new TolerantSource(source);

  const reading = yield* readLogFile(tolerant, kernel, {
    ...options,
    parse: true,
    sidecar,
    onUnreadable: ({ position }) => void unreadable.push(position),
  });
  yield* requireKnownBatches(source.path, tolerant, reading);
  const classification = classOfTail(tolerant, reading, context);
  const file = yield* scannedOf(tolerant, kernel, name, reading, classification);
  const beyond = isDamage(file.classification)
    ? yield* summarizeAfterCorruption(tolerant, kernel, reading)
    : null;

  // A bad sector after the sealed end can be truncated. An earlier one needs a repair.
  const reachesEnd = reading.state.nextOffset >= options.endOffset;
  if (tolerant.firstError && !reachesEnd) throw tolerant.firstError;
  const isTornEarly = !reachesEnd && file.classification === 'torn';
  const mayBeRecord = isTornEarly && mayBeComplete(tolerant, reading);
  requireUnchanged(source);

  const { bytes, lastBatch, index, summary } = reading.belowEnd;
  if (!index) throw new RangeError('internal error: no index was built while reading a log file');
  return {
    ...file,
    mayBeRecord,
    unreachableRecords: beyond ? beyond.records : 0,
    ...(unreadable[0] !== undefined && { firstUnreadablePosition: unreadable[0] }),
    sidecars: {
      index: sidecar.bytes(),
      summary: options.content?.summary(file.validBytes) ?? null,
    },
    sidecarsBelowEnd: { index, summary },
    rewrite: lastBatch && { name, keepBytes: bytes, lastBatch },
  };
}

/** The sidecars that the file should have after truncation to `sizeBytes`. */
function expectedSidecars(file: FileToSettle, sizeBytes: number): ExpectedSidecars {
  if (sizeBytes === file.bytesBelowEnd) return file.sidecarsBelowEnd;
  if (sizeBytes === file.validBytes) return file.sidecars;

  // The file keeps bytes after its records, which a manifest cannot describe.
  return { ...file.sidecars, summary: null };
}

function storedBytesOf(presentFiles: readonly PresentFile[]): number {
  return sumOf(presentFiles, (file) => (file.kind === 'log' ? file.sizeBytes : 0));
}

/** Loads the sidecars and `SETTLED` for comparison. Other markers only need to exist. */
function withBytes(
  disk: Disk,
  directory: string,
  presentFiles: readonly PresentFile[],
): PresentNames {
  // An index entry is smaller than any frame, so a valid index is no larger than its log.
  const maxBytes = storedBytesOf(presentFiles) + SMALL_FILE_BYTES;

  const byName = new Map<string, PresentName>();
  for (const file of presentFiles) {
    const isCompared = ['sidecar', 'manifest', 'settled'].includes(file.kind);
    if (!isCompared) {
      byName.set(file.name, file);
      continue;
    }

    const path = join(directory, file.name);
    const bytes = file.sizeBytes > maxBytes ? null : readSmallFile(disk, path, maxBytes);
    byName.set(file.name, { ...file, bytes });
  }
  return byName;
}

function requirePlannedSize(
  disk: Disk,
  copy: CopyToSettle,
  files: readonly ScannedLogFile[],
): void {
  const { segment, directory, plannedBytes } = copy;
  if (plannedBytes === null) return;

  // A file of batches is measured by the size that its records would have as separate frames.
  const bytes = files.every(({ format }) => FORMATS[format].countsBySize)
    ? sumOf(files, ({ sizeBytes }) => sizeBytes)
    : sumOf(listCopyFiles(disk, directory).logFiles, (file) => probeFile(disk, file));
  if (BigInt(bytes) === plannedBytes) return;

  throw new RefusedError(
    'EOUTDATED',
    `${segment}: the copy has ${bytes} bytes but had ${plannedBytes} when the plan was made: plan again`,
  );
}
