/*
 * The shared read path of comparison, inventory, diagnosis and repair. Corresponding files of a
 * segment's copies are read in lockstep, so identical files are parsed and hashed once. Each file
 * yields its runs of intact records, including those after a corruption.
 */
import { basename } from 'node:path';
import { larger } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { FORMATS } from '../../format/frame-format.js';
import { parseCopyFileName } from '../../format/layout/names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { isDamage } from '../../format/scan/tail.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { mapPositions } from '../../format/scan/walk.js';
import { indexedEndOffset } from '../../format/sidecar/indexed-end.js';
import { runsToList } from '../../policy/advice/steps/backup-runs.js';
import { subtractRanges, mergeRanges } from '../../basics/offset-ranges.js';
import type { Digests } from '../../policy/segment/digests/digests.js';
import { disprovenRuns } from '../../policy/segment/proof/placement.js';
import { isEmptyAndSealed, rangeOfRun, startsFile } from '../../policy/segment/model/outline.js';
import { bytesWrittenAfter, type Run } from '../../policy/segment/frame-runs/catalogue.js';
import { measureTail } from '../../policy/segment/frame-runs/corrupt-regions.js';
import { firstTimestampOf } from '../../policy/segment/frame-runs/run-cursor.js';
import { requireChangeable } from '../copies/copy-directory.js';
import {
  listCopyFiles,
  isMissingLog,
  type CopyFiles,
  type CachedListing,
} from '../copies/copy-files.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { LOWEST_OFFSET } from '../../format/frame/frame.js';
import { readLogEnd } from './log-end.js';
import { endInManifest } from './check-manifest.js';
import { WITH_MD5, type Hashing } from './digester.js';
import type { OpenFiles } from './open-files.js';
import type { FrameListener } from './read-copy-file.js';
import {
  readInLockstep,
  type FileReadRequest,
  type LockstepOptions,
  type ReadFile,
} from './read-in-lockstep.js';
import { isSealedAroundRot, type Seal } from '../../control-plane/seal.js';
import { nextOffsetOf, hasInvalidFrames } from '../../policy/common/file-offsets.js';
import { newerManifestAt } from './newer-files.js';
import { isNewerData } from '../../format/newer-data.js';

export interface CopiesToRead extends LockstepOptions {
  /** The segment directories. */
  readonly paths: readonly string[];
  /** Locates the holes of a file whose manifest does not declare them yet. */
  readonly seal?: Seal | null;
  /** Any listings that were cached when the job was queued. */
  readonly cachedListings?: readonly (CachedListing | null)[] | undefined;
  /** The digests to compute (default: MD5). `null` skips them, but `sumUpCopy` requires them. */
  readonly hashing?: Hashing | null;
  /** Receives the first copy's valid frames. `begin` is called again if a file is reread. */
  readonly onFrames?: FrameListener;
}

/** The scan results for one copy. */
export interface ReadCopy {
  readonly path: string;
  /** `null` if it cannot be listed. */
  readonly listing: CopyFiles | null;
  readonly files: ReadFile[];
  /** Errors reading the directory or its files. */
  readonly failures: Problem[];
}

/** The copies of one segment that were read together. */
export interface CopiesRead {
  readonly copies: readonly ReadCopy[];
  /** Keyed by `Run.file`. */
  readonly files: ReadonlyMap<number, ReadFile['file']>;
}

/**
 * Reads the copies of a segment. A read error is recorded and does not affect other files.
 * Periodically yields the total bytes read.
 */
export function* readCopiesSteps(
  disk: Disk,
  { paths, cachedListings = [], hashing = WITH_MD5, onFrames, seal, ...options }: CopiesToRead,
): Interruptible<CopiesRead> {
  const copies = listCopies(disk, paths, cachedListings);
  const files = new Map<number, ReadFile['file']>();
  let doneBytes = 0;
  for (let at = 0; ; at++) {
    const requests = copies.flatMap((copy, place): FileReadRequest[] => {
      const file = copy.listing?.logFiles[at];
      if (!copy.listing || !file) return [];
      const number = at * copies.length + place;
      const onRead = (reading: ReadFile): void => {
        const { listing } = copy;
        copy.files.push(
          listing?.logFiles.at(-1) === file ? withLostFiles(disk, listing, reading) : reading,
        );
        files.set(number, reading.file);
      };
      const nextBaseOffset = copy.listing.logFiles[at + 1]?.baseOffset ?? null;
      return [
        {
          ...file,
          ...(seal && isSealedAroundRot(seal) && { loss: { seal, nextBaseOffset } }),
          number,
          hashing,
          before: copy.files.at(-1)?.digests?.records ?? null,
          onFrames: (place === 0 && onFrames) || null,
          onRead,
          onFailed: (problem) => copy.failures.push(problem),
        },
      ];
    });
    if (requests.length === 0) return { copies, files };
    const bytesBefore = doneBytes;
    doneBytes += yield* mapPositions(
      readInLockstep(disk, requests, options),
      (bytes) => bytesBefore + bytes,
    );
  }
}

function listCopies(
  disk: Disk,
  paths: readonly string[],
  cachedListings: readonly (CachedListing | null)[],
): ReadCopy[] {
  const byIdentity = new Map<string, string>();
  return paths.map((path) => {
    const failures: Problem[] = [];
    const listing = orProblem(path, failures, () => {
      const { identity, mtimeNs } = disk.stat(path);
      const cachedListing = cachedListings.find(
        (then) => then?.identity === identity && then.mtimeNs === mtimeNs,
      );
      const files = listCopyFiles(disk, path, cachedListing?.entries);
      const other = byIdentity.get(identity) ?? path;
      byIdentity.set(identity, other);
      if (other === path) return files;
      // A symlink to another node's copy provides no redundancy.
      throw new StorageError(
        'EDUPLICATE',
        path,
        `${path}: expected an independent copy, found a link to the same directory as ${other}`,
      );
    });
    return { path, listing, files: [], failures };
  });
}

/** The findings about the newer batches and manifests of a copy, including a manifest whose log file is missing. */
export function newerDataIn(disk: Disk, { listing, files, failures }: ReadCopy): Problem[] {
  const orphans = listing?.problems.filter(isMissingLog) ?? [];
  return [
    // The other files are still read, so the refusal of one is only a finding.
    ...failures.filter(isNewerData).map((failure) => ({ ...failure, exitCode: 1 as const })),
    ...files.flatMap(({ newerManifest }) => newerManifest ?? []),
    ...orphans.flatMap(({ path }) => newerManifestAt(disk, path) ?? []),
  ];
}

/** Returns the copy's runs of intact records. */
export function runsOf({ files }: Pick<ReadCopy, 'files'>): Run[] {
  return files.flatMap(({ runs }) => runs);
}

/**
 * Collects the facts that range digests omit: misplaced and unverified records, the first
 * timestamp, and the state of the tail.
 */
export function flawsOf(
  copy: ReadCopy,
  openFiles: OpenFiles,
): Omit<Digests, 'ranges' | 'doubtful'> {
  const { files, allRuns, disproven, bytesOf } = placeRuns(copy, openFiles);
  const runs = allRuns.filter((run) => !disproven.has(run));
  const firstTimestamp = firstTimestampOf(runs[0], files, bytesOf);
  const hasMisplaced = copy.files.some(({ scanned }) => hasInvalidFrames(scanned));
  return {
    ...(hasMisplaced && {
      inPlace: mergeRanges(
        runsOf(copy)
          .filter(({ chain }) => chain)
          .map(rangeOfRun),
      ),
    }),
    ...(allRuns.some(({ chain }) => !chain) && {
      unverified: subtractRanges(
        mergeRanges(allRuns.map(rangeOfRun)),
        mergeRanges(runs.map(rangeOfRun)),
      ),
    }),
    ...(firstTimestamp !== null && { firstTimestamp }),
    ...tailOf(
      copy,
      runs.filter(({ file }) => file === files.length - 1),
      openFiles,
    ),
  };
}

/** Returns the runs that count as the records of a backup. See `runsToList`. */
export function backupRunsOf(copy: Pick<ReadCopy, 'files'>, openFiles: OpenFiles): Run[] {
  const { files, allRuns, disproven } = placeRuns(copy, openFiles);
  const listed = new Set(runsToList(files, allRuns, disproven));
  return runsOf(copy).filter((_, at) => listed.has(itemAt(allRuns, at)));
}

/** Judges the runs of a copy on its own. `allRuns` is parallel to `runsOf(copy)`, but numbers the files from 0. */
function placeRuns(copy: Pick<ReadCopy, 'files'>, openFiles: OpenFiles) {
  const files = copy.files.map(({ file }) => ({ ...file, source: 0 }));
  const allRuns = copy.files.flatMap(({ runs }, file) => runs.map((run) => ({ ...run, file })));
  const bytesOf = (file: number) => sourceOf(itemAt(copy.files, file), openFiles);
  const proven = new Set(allRuns.filter((run) => startsFile(files, run)));
  const disproven = new Set(
    Object.values(disprovenRuns({ files, runs: allRuns }, proven, bytesOf, null)).flat(),
  );
  return { files, allRuns, disproven, bytesOf };
}

function sourceOf({ file, unread }: ReadFile, openFiles: OpenFiles): ByteSource {
  const source = openFiles.sourceOf(file);
  return unread ? new TolerantSource(source) : source;
}

function tailOf(
  { files }: ReadCopy,
  runs: readonly Run[],
  openFiles: OpenFiles,
): Pick<Digests, 'tail'> {
  const lastFile = files.at(-1);
  if (!lastFile) return {};
  const { file } = lastFile;
  if (file.verdict === 'clean' && !isEmptyAndSealed(file)) return {};
  const damagedBytes = isDamage(file.verdict)
    ? bytesWrittenAfter(runs, sourceOf(lastFile, openFiles))
    : 0;
  // The view of a batch file already tolerates read errors.
  const source = () =>
    file.format === 'batch' ? openFiles.sourceOf(file) : sourceOf(lastFile, openFiles);
  const { end, frames } = damagedBytes > 0 ? measureTail(runs, file, source()) : {};
  const start = { ...file, baseOffset: file.baseOffset ?? LOWEST_OFFSET };
  const logEnd =
    lastFile.unread && openFiles.withStored(file, (stored) => readLogEnd(stored, start));
  const tail = {
    sealed: file.sealed,
    damagedBytes,
    ...(logEnd && { framesEndOffset: logEnd.framesEndOffset }),
    unfinished: file.unfinished !== null,
  };
  return {
    tail: { ...tail, ...(end !== undefined && { declaredEnd: end }), ...(frames && { frames }) },
  };
}

/** Returns why commands would refuse to change the copy, or `null`. Recorded in inventories. */
export function whyUnchangeable(disk: Disk, { path, listing }: ReadCopy): string | null {
  const problems: Problem[] = [];
  orProblem(path, problems, () =>
    requireChangeable(disk, disk.realPath(logRootOfCopy(path)), path, listing),
  );
  return problems[0]?.message ?? null;
}

const MAX_SIDECAR_BYTES = 64 * 1024 * 1024;

/** Returns the offset after the last record that any orphaned sidecar refers to, or `null`. */
function endOfLostFiles(disk: Disk, { problems }: CopyFiles): bigint | null {
  const ends = problems.filter(isMissingLog).flatMap(({ path }) => {
    const { kind, baseOffset = null } = parseCopyFileName(basename(path)) ?? {};
    // The orphaned sidecar is already a finding. If it is unreadable, it only proves no end.
    const bytes = orProblem(path, [], () => readSmallFile(disk, path, MAX_SIDECAR_BYTES));
    if (!bytes || baseOffset === null) return [];
    const end =
      kind === 'manifest'
        ? endInManifest(bytes, { baseOffset, records: 0 }, 0)
        : indexedEndOffset(bytes, baseOffset, 0, FORMATS.batch.leastRecordBytes);
    return end ?? [];
  });
  return ends.length === 0 ? null : ends.reduce(larger);
}

/** Extends the last file's expected end if orphaned sidecars show that later files were lost. */
function withLostFiles(disk: Disk, listing: CopyFiles, last: ReadFile): ReadFile {
  const namedEnd = endOfLostFiles(disk, listing);
  const ownEnd = last.file.namedEnd ?? nextOffsetOf(last.scanned);
  return namedEnd !== null && namedEnd > ownEnd
    ? { ...last, file: { ...last.file, namedEnd } }
    : last;
}
