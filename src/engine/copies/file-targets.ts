/* Finds the log files below the paths of `inspect` and of the other commands that work on files instead of nodes. */
import { basename, dirname, join, resolve } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { classifyFrameStart } from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { SettledMarker } from '../../format/layout/markers.js';
import {
  FENCE_MARKER,
  isCopyName,
  isShardName,
  LOG_SUFFIX,
  logNameIn,
  MANIFEST_SUFFIX,
  parseLogName,
  SEALED_SUFFIX,
  SIDECAR_SUFFIX,
} from '../../format/layout/names.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { ignoredPaths } from '../../policy/segment/model/stray-file.js';
import type { Job } from '../runtime/job-queue.js';
import { orProblem, toProblem, type Problem } from '../runtime/problem.js';
import { listCopyFiles, type CopyFiles, type LogFile } from './copy-files.js';
import { interruptedCopyProblem } from './interrupted-copy.js';
import { checkFormat, logRootOfCopy } from './log-root.js';
import { inPathOrder, overlap, uniqueByPath, type OrderedSource } from './path-order.js';
import { interruptedPlanOn } from './plan-traces.js';
import { copyFilesBelow } from './root-listing.js';
import { readSettled } from './settled-marker.js';
import { checkStrayFiles, strayFileProblems } from './stray-files.js';
import { listingOf } from './find-volumes.js';
import { findLogRoots, skippedVolume } from './find-log-roots.js';
import { findLogFiles } from '../../policy/volumes/other-data.js';
import { ScanCoverage, type SkippedFolder } from './scan-coverage.js';
import { isSavedCopy } from './saved-copies.js';
import type { LossInFile } from '../reading/locate-holes.js';

/** A log file without sidecars and markers. */
export const NO_SIDECARS = { sealed: false, indexed: false, manifested: false };

/** A log file selected by a command's arguments. */
export interface FileTarget extends LogFile {
  /** The name of the file's directory. */
  readonly segment: string;
  readonly fenced: boolean;
  /** The contents of the copy's `SETTLED` marker; absent if the marker was not checked. */
  readonly settled?: SettledMarker | null;
  /** The file was given individually, without the rest of its directory. */
  readonly alone?: true;
  /** The segment's seal, if it has lost offsets that may explain corruption in this file. */
  readonly loss?: LossInFile;
  /** The stray files in the directory that cannot contain additional records. */
  readonly ignoredFiles?: readonly string[];
}

export interface Targets {
  /** Sorted bytewise by path, without duplicates. Listed lazily, and iterable only once. */
  readonly files: Iterable<FileTarget>;
  /** Includes the folders that were not read or searched. This and the other lists are complete only after `files` has been consumed. */
  readonly problems: readonly Problem[];
  /** Saved files, copies and backups that are in no live copy. */
  readonly ignored: ReadonlySet<string>;
  /** The folders with log files that are not among `files`. Each is at or below a path in `problems`. */
  readonly unreadFolders: readonly SkippedFolder[];
  /** The folders that are too large to search for log files completely. Each is in `problems` too. */
  readonly unsearched: readonly string[];
}

export interface TargetOptions {
  /** Accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
}

interface ScanOptions extends TargetOptions {
  /** For a command that writes. A saved copy is then included only if it is one of the paths. */
  readonly skipsSavedCopies?: true;
}

/**
 * Expands paths to log files. A path can be a `.log` file, a segment directory, a log directory or
 * a parent of log directories. An invalid path is recorded as a problem and does not stop the rest.
 * Directories are not read recursively, so each folder with deeper log files is a problem too.
 */
export function resolveTargets(
  disk: Disk,
  paths: readonly string[],
  options: ScanOptions,
): Targets {
  const search = new TargetSearch(disk, options);
  const places = new Set(paths.map((path) => resolve(path)));

  const sources: OrderedSource<FileTarget>[] = [];
  for (const path of paths) {
    const kind = orProblem(path, search.problems, () => kindOf(disk, path));
    if (kind === null) continue;

    // Skip a file if its directory was also given, so that it is checked with its siblings.
    const isDirectory = kind === 'directory';
    if (!isDirectory && isBelow(path, places)) continue;

    sources.push(isDirectory ? search.directory(path) : search.file(path));
  }

  const files = inPathOrder(sources);
  const { problems, ignored, unreadFolders, unsearched } = search;
  return {
    files: search.thenFindUnread(overlap(paths) ? uniqueByPath(files) : files),
    problems,
    ignored,
    unreadFolders,
    unsearched,
  };
}

/** Whether one of the directories already covers this log file. */
function isBelow(path: string, places: ReadonlySet<string>): boolean {
  if (parseLogName(basename(path)) === null) return false;

  const copy = dirname(resolve(path));
  const root = logRootOfCopy(copy);
  return [copy, dirname(copy), root, dirname(root)].some((place) => places.has(place));
}

/** A directory that is not a copy, and what `findLogRoots` has found in it. */
interface Container extends ReturnType<typeof findLogRoots> {
  readonly path: string;
  readonly entries: readonly DirectoryEntry[];
}

/** What a directory has besides log directories. A copy counts even if it cannot be listed. */
type OwnContents = 'copies' | 'unreadable entries' | 'nothing';

/** Lists log files lazily. The public lists grow while those files are consumed. */
class TargetSearch {
  readonly problems: Problem[] = [];
  readonly ignored = new Set<string>();
  readonly unreadFolders: SkippedFolder[] = [];
  readonly unsearched: string[] = [];
  readonly #disk: Disk;
  readonly #options: ScanOptions;
  readonly #coverage: ScanCoverage;

  constructor(disk: Disk, options: ScanOptions) {
    this.#disk = disk;
    this.#options = options;
    this.#coverage = new ScanCoverage(disk);
  }

  file(path: string): OrderedSource<FileTarget> {
    this.#coverage.addTarget(path, false);
    return { lowerBound: path, files: this.#untilProblem(path, this.#givenFile(path)) };
  }

  directory(path: string): OrderedSource<FileTarget> {
    this.#coverage.addTarget(path, true);

    // Normalise the prefix the same way that join() normalises the paths under it.
    const lowerBound = join(path, '_').slice(0, -1);
    return { lowerBound, files: this.#untilProblem(path, this.#givenDirectory(path)) };
  }

  /** Yields the files of all paths, and then searches those paths for the log files that were passed over. */
  *thenFindUnread(files: Iterable<FileTarget>): Generator<FileTarget> {
    yield* files;

    const found = this.#coverage.findUnread(this.problems, this.ignored);
    this.#report(found.problems);
    for (const folder of found.unread) this.unreadFolders.push(folder);
    for (const path of found.unsearched) this.unsearched.push(path);

    // A folder that the layout took for a backup can turn out to be unread instead.
    this.ignored.clear();
    for (const path of found.saved) this.ignored.add(path);
  }

  /** An error ends the files of one path only. */
  *#untilProblem(path: string, files: Iterable<FileTarget>): Generator<FileTarget> {
    try {
      yield* files;
    } catch (error) {
      this.problems.push(toProblem(path, error));
    }
  }

  *#givenFile(path: string): Generator<FileTarget> {
    const target = loneFile(this.#disk, path);
    this.#checkFormat(logRootOfCopy(dirname(resolve(path))));
    yield { ...target, alone: true };
  }

  *#givenDirectory(path: string): Generator<FileTarget> {
    let hasFiles = false;
    for (const target of this.#filesBelow(path)) {
      hasFiles = true;
      yield target;
    }
    if (hasFiles) return;

    const hasReportedProblem = this.problems.some((problem) => isInside(problem.path, path));
    if (hasReportedProblem) return;

    // Nothing was read and nothing was reported. That must not pass for clean if log files are somewhere below.
    const unread = findLogFiles(listingOf(this.#disk, path));
    if (unread) this.problems.push(skippedVolume(path, path, [unread.path]));
  }

  *#filesBelow(path: string): Generator<FileTarget> {
    const entries = this.#disk.readDirectory(path);
    const layout = findLogRoots(listingOf(this.#disk, path, entries));
    const absolute = resolve(path);
    const name = basename(absolute);

    if (layout.kind === 'copy') {
      this.#checkFormat(logRootOfCopy(absolute));
      const copy = listCopyFiles(this.#disk, path, entries);
      this.#coverage.addCopy(copy, false);
      yield* this.#filesOfCopy(copy, name);
      return;
    }

    this.#checkFormat(isShardName(name) ? dirname(absolute) : path);
    this.#coverage.addListing(path, entries);
    for (const ignoredPath of layout.ignored) this.ignored.add(ignoredPath);
    this.#coverage.addOtherData(layout.ignored);

    const container = { ...layout, path, entries };
    if (layout.roots.length > 0) yield* this.#filesOfParent(container);
    else yield* this.#filesOfLogDirectory(container);
  }

  /** For a volume, or a directory of volumes. A folder of log files can be beside them, so both are read. */
  *#filesOfParent(parent: Container): Generator<FileTarget> {
    const logDirectories = parent.roots.map((root) => ({
      lowerBound: `${root}/`,
      files: this.#untilProblem(root, this.#filesBelow(root)),
    }));
    yield* inPathOrder([{ lowerBound: '', files: this.#filesOfCopies(parent) }, ...logDirectories]);

    this.problems.push(...parent.skipped);
    this.#ignoreLooseFiles(parent);
  }

  *#filesOfLogDirectory(directory: Container): Generator<FileTarget> {
    const contents = yield* this.#filesOfCopies(directory);

    const isLogDirectory = directory.kind === 'log' || contents === 'copies';
    if (!isLogDirectory) {
      yield* this.#filesOfUnknownDirectory(directory, contents);
      return;
    }

    this.#coverage.addLogDirectory(directory.path);

    const interruptedPlan = interruptedPlanOn(this.#disk, { root: directory.path });
    if (interruptedPlan) this.problems.push(interruptedPlan);
    this.problems.push(...directory.skipped);
    this.#ignoreLooseFiles(directory);
  }

  /** @throws InvalidInputError if the directory has no misnamed log file either, and no error explains that. */
  *#filesOfUnknownDirectory(directory: Container, contents: OwnContents): Generator<FileTarget> {
    const { path, entries, kind, skipped } = directory;
    const strays = listCopyFiles(this.#disk, path, entries);

    const hasStrays = strays.strayPaths.length > 0 || strays.problems.length > 0;
    if (!hasStrays && contents === 'nothing') {
      throw new InvalidInputError(
        skipped[0]?.message ??
          `${path}: expected a segment directory, a log directory or a parent of log directories, found none`,
      );
    }

    this.problems.push(...skipped);
    if (kind === 'other') yield* this.#filesOfCopy(strays, basename(resolve(path)));
  }

  /** The files of the copies in the directory itself and in its shards. */
  *#filesOfCopies(container: Container): Generator<FileTarget, OwnContents> {
    const { skipsSavedCopies } = this.#options;
    const unlisted: Problem[] = [];
    const copies = copyFilesBelow(this.#disk, container.path, unlisted, ownEntries(container));

    let hasCopies = false;
    try {
      for (const copy of copies) {
        hasCopies = true;
        this.#coverage.addCopy(copy, true);
        // Report the earlier entries first, so that the problems are in path order too.
        this.#report(unlisted.splice(0));

        if (skipsSavedCopies && isSavedCopy(this.#disk, copy.path)) this.ignored.add(copy.path);
        else yield* this.#filesOfCopy(copy, basename(copy.path));
      }
    } finally {
      this.#report(unlisted);
    }

    const hasUnlistedCopy = unlisted.some(({ path }) => isCopyName(basename(path)));
    if (hasCopies || hasUnlistedCopy) return 'copies';
    return unlisted.length > 0 ? 'unreadable entries' : 'nothing';
  }

  *#filesOfCopy(copy: CopyFiles, segment: string): Generator<FileTarget> {
    const strayFiles = checkStrayFiles(this.#disk, copy.strayPaths, copy.fenced);
    this.problems.push(...copy.problems, ...strayFileProblems(strayFiles));
    // No command finishes a change in a saved copy, so its marker is only a part of the backup.
    if (copy.unfinished !== null && !isSavedCopy(this.#disk, copy.path))
      this.problems.push(interruptedCopyProblem(copy.path, copy.unfinished));

    const ignoredFiles = ignoredPaths(strayFiles);
    const others = ignoredFiles.length > 0 && { ignoredFiles };

    const readMarker = () => readSettled(this.#disk, copy).settled;
    const settled = orProblem(copy.path, this.problems, readMarker);

    for (const file of copy.logFiles) {
      yield { segment, fenced: copy.fenced, settled, ...file, ...others };
    }
  }

  /** A log file directly in a volume or a log directory belongs to no copy, so it is listed but not read. */
  #ignoreLooseFiles({ path, entries, kind, roots }: Container): void {
    const volumes = roots.map((root) => dirname(root));
    for (const directory of new Set([path, ...volumes])) {
      if (kind !== 'other') this.#coverage.addLayout(directory);

      const listed = directory === path ? entries : this.#disk.readDirectory(directory);
      for (const file of looseLogFiles(directory, listed)) this.ignored.add(file);
    }
  }

  /** Every copy of a node can be unreadable, and that many problems are too many arguments for one `push`. */
  #report(problems: readonly Problem[]): void {
    for (const problem of problems) this.problems.push(problem);
  }

  #checkFormat(logRoot: string): void {
    if (!this.#options.ignoreFormat) checkFormat(this.#disk, logRoot);
  }
}

/** The entries that may be copies: not the log directories, the backups or the directories that a volume links to. */
function ownEntries(container: Container): readonly DirectoryEntry[] {
  const { path, entries, roots, ignored, linked } = container;
  const elsewhere = new Set([...roots, ...ignored, ...linked]);
  if (elsewhere.size === 0) return entries;

  return entries.filter(({ name }) => !elsewhere.has(join(path, name)));
}

function isInside(path: string, directory: string): boolean {
  return `${resolve(path)}/`.startsWith(join(resolve(directory), '/'));
}

/** The files that are named after a log file, in a directory that is no copy. */
function looseLogFiles(directory: string, entries: readonly DirectoryEntry[]): string[] {
  return entries
    .filter(({ kind, name }) => kind === 'file' && logNameIn(name) !== null)
    .map(({ name }) => join(directory, name));
}

export function fileJob<O>(
  disk: Disk,
  target: FileTarget,
  options: O,
): Job<{ readonly target: FileTarget; readonly options: O }> {
  return { path: target.path, bytes: sizeOf(disk, target), input: { target, options } };
}

function kindOf(disk: Disk, path: string): string {
  const stat = unlessMissing(() => disk.stat(path));
  if (!stat) throw new InvalidInputError(`${path}: no such file or directory`, 'ENOENT');
  return stat.kind;
}

function loneFile(disk: Disk, path: string): FileTarget {
  const baseOffset = parseLogName(basename(path));
  if (baseOffset === null) return standaloneFile(disk, path);

  const directory = dirname(path);
  const stem = path.slice(0, -LOG_SUFFIX.length);
  return {
    path,
    baseOffset,
    segment: segmentOf(path),
    sealed: pathExists(disk, stem + SEALED_SUFFIX),
    indexed: pathExists(disk, stem + SIDECAR_SUFFIX),
    manifested: pathExists(disk, stem + MANIFEST_SUFFIX),
    fenced: pathExists(disk, join(directory, FENCE_MARKER)),
  };
}

/**
 * Labels a file with its directory's name. Uses the file's own name if the directory is merely the
 * working directory and is not named like a segment.
 */
function segmentOf(path: string): string {
  const name = basename(dirname(resolve(path)));
  const usesDirectoryName = dirname(path) !== '.' || isCopyName(name);
  return usesDirectoryName ? name : basename(path, LOG_SUFFIX);
}

/** Returns the size for progress, or 0 on error. The error is reported when the file is opened. */
export function sizeOf(disk: Disk, target: { readonly path: string }): number {
  try {
    return disk.stat(target.path).size;
  } catch {
    return 0;
  }
}

/** Any printable name ending in `.log`, such as that of a backup or a salvaged file. */
const STANDALONE_NAME = /^[^\p{Cc}]+\.log$/u;

/**
 * Describes a file with a non-standard name. Its base offset comes from its first record, and
 * nearby sidecars and markers are ignored.
 */
function standaloneFile(disk: Disk, path: string): FileTarget {
  if (!STANDALONE_NAME.test(basename(path))) {
    throw new InvalidInputError(
      `${path}: expected a name that ends in ${LOG_SUFFIX}, preferably <20 digits>${LOG_SUFFIX}, where the digits are the first offset`,
      'EBADNAME',
    );
  }

  const baseOffset = withFile(disk, path, (source) => firstOffset(new TolerantSource(source)));
  const segment = segmentOf(path);
  return { path, baseOffset, segment, ...NO_SIDECARS, fenced: false };
}

function firstOffset(source: ByteSource): bigint {
  const head = readBytes(source, 0, Math.min(source.size, MIN_FRAME_BYTES));
  if (classifyFrameStart(head, source.size) !== 'frame') return 0n;
  return Buffer.from(head.buffer, head.byteOffset, head.length).readBigUInt64BE(FRAME_HEADER_BYTES);
}
