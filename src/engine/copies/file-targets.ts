import { basename, dirname, join, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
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
import { ignoredPaths } from '../../policy/model/stray-file.js';
import type { Job } from '../runtime/job-queue.js';
import { orProblem, toProblem, type Problem } from '../runtime/problem.js';
import { listCopyFiles, type CopyFiles, type LogFile } from './copy-files.js';
import { checkFormat, logRootOfCopy } from './log-root.js';
import { interruptedPlanOn } from './plan-traces.js';
import { copyFilesBelow } from './root-listing.js';
import { readSettled } from './settled-marker.js';
import { checkStrayFiles, strayFileProblems } from './stray-files.js';
import { listingOf } from './find-volumes.js';
import { findLogRoots, skippedVolume } from './find-log-roots.js';
import { findLogFiles } from '../../policy/naming/other-data.js';
import type { ScanCoverage } from './scan-coverage.js';
import { isSavedCopy } from './saved-copies.js';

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
  /** The stray files in the directory that have no other records. */
  readonly ignoredFiles?: readonly string[];
}

export interface Targets {
  /** Sorted bytewise by path, without duplicates. Listed lazily, and iterable only once. */
  readonly files: Iterable<FileTarget>;
  /** Complete only after `files` has been consumed. */
  readonly problems: readonly Problem[];
  /** Saved files, copies and backups that are in no live copy. Complete together with `problems`. */
  readonly ignored: ReadonlySet<string>;
}

export interface TargetOptions {
  /** Accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
}

interface ScanOptions extends TargetOptions {
  readonly coverage?: ScanCoverage | undefined;
  /** For a command that writes. A saved copy is then included only if it is one of the paths. */
  readonly skipsSavedCopies?: true;
}

/**
 * Expands paths to log files. A path can be a `.log` file, a segment directory, a log directory or
 * a parent of log directories. An invalid path is recorded as a problem and does not stop the rest.
 */
export function resolveTargets(
  disk: Disk,
  paths: readonly string[],
  options: ScanOptions,
): Targets {
  const problems: Problem[] = [];
  const ignored = new Set<string>();
  const places = new Set(paths.map((path) => resolve(path)));
  const sources = paths.flatMap((path): OrderedSource<FileTarget>[] => {
    const kind = orProblem(path, problems, () => kindOf(disk, path));
    if (kind === null) return [];
    // Skip a file if its directory was also given, so that it is checked with its siblings.
    if (kind !== 'directory' && isBelow(path, places)) return [];
    const isDirectory = kind === 'directory';
    options.coverage?.addTarget(path, isDirectory);
    const list = isDirectory ? directoryTargets : loneTarget;
    // Normalise the prefix the same way that join() normalises the paths under it.
    const front = isDirectory ? join(path, '_').slice(0, -1) : path;
    return [
      {
        lowerBound: front,
        files: untilProblem(path, problems, list(disk, path, options, problems, ignored)),
      },
    ];
  });
  const targets = inPathOrder(sources);
  return { files: overlap(paths) ? uniqueByPath(targets) : targets, problems, ignored };
}

/** Whether one of the directories already covers this log file. */
function isBelow(path: string, places: ReadonlySet<string>): boolean {
  if (parseLogName(basename(path)) === null) return false;
  const copy = dirname(resolve(path));
  const root = logRootOfCopy(copy);
  return [copy, dirname(copy), root, dirname(root)].some((place) => places.has(place));
}

function* untilProblem(
  path: string,
  problems: Problem[],
  files: Iterable<FileTarget>,
): Generator<FileTarget> {
  try {
    yield* files;
  } catch (error) {
    problems.push(toProblem(path, error));
  }
}

function* loneTarget(
  disk: Disk,
  path: string,
  { ignoreFormat = false }: TargetOptions,
): Generator<FileTarget> {
  const target = loneFile(disk, path);
  if (!ignoreFormat) checkFormat(disk, logRootOfCopy(dirname(resolve(path))));
  yield { ...target, alone: true };
}

/** Reports a directory in which nothing was read, although it has log files. */
function* directoryTargets(
  disk: Disk,
  path: string,
  options: ScanOptions,
  problems: Problem[],
  ignored: Set<string>,
): Generator<FileTarget> {
  let isEmpty = true;
  for (const target of targetsBelow(disk, path, options, problems, ignored)) {
    isEmpty = false;
    yield target;
  }
  const isReported = () => problems.some((one) => isInside(one.path, path));
  const unread = isEmpty && !isReported() && findLogFiles(listingOf(disk, path));
  if (unread) problems.push(skippedVolume(path, path, [unread.path]));
}

function isInside(path: string, directory: string): boolean {
  return `${resolve(path)}/`.startsWith(join(resolve(directory), '/'));
}

function* targetsBelow(
  disk: Disk,
  path: string,
  options: ScanOptions,
  problems: Problem[],
  passedOver: Set<string>,
): Generator<FileTarget> {
  const { ignoreFormat = false, coverage, skipsSavedCopies } = options;
  const entries = disk.readDirectory(path);
  const absolute = resolve(path);
  const name = basename(absolute);
  const { kind, roots, skipped, ignored, linked } = findLogRoots(listingOf(disk, path, entries));
  if (kind === 'copy') {
    if (!ignoreFormat) checkFormat(disk, logRootOfCopy(absolute));
    const copy = listCopyFiles(disk, path, entries);
    coverage?.addCopy(copy, false);
    yield* targetsOf(disk, copy, name, problems);
    return;
  }
  if (!ignoreFormat) checkFormat(disk, isShardName(name) ? dirname(absolute) : path);
  coverage?.addListing(path, entries);
  const problemsBefore = problems.length;
  const elsewhere = new Set([...roots, ...ignored, ...linked]);
  const ownEntries =
    elsewhere.size > 0 ? entries.filter((one) => !elsewhere.has(join(path, one.name))) : entries;
  for (const one of ignored) passedOver.add(one);
  let hasCopies = false;
  const ownCopies = function* (): Generator<FileTarget> {
    for (const copy of copyFilesBelow(disk, path, problems, ownEntries)) {
      hasCopies = true;
      coverage?.addCopy(copy, true);
      if (skipsSavedCopies && isSavedCopy(disk, copy.path)) passedOver.add(copy.path);
      else yield* targetsOf(disk, copy, basename(copy.path), problems);
    }
  };
  // A folder of log files can be beside log directories, so both are read.
  yield* inPathOrder([
    { lowerBound: '', files: ownCopies() },
    ...roots.map((root) => {
      const files = targetsBelow(disk, root, options, problems, passedOver);
      return { lowerBound: `${root}/`, files: untilProblem(root, problems, files) };
    }),
  ]);
  const hasUnlistedCopy = problems
    .slice(problemsBefore)
    .some(({ path }) => isCopyName(basename(path)));
  if (roots.length > 0) problems.push(...skipped);
  else if (kind === 'log' || hasCopies || hasUnlistedCopy) {
    const interrupted = interruptedPlanOn(disk, { root: path });
    if (interrupted) problems.push(interrupted);
    problems.push(...skipped);
  } else {
    const strays = listCopyFiles(disk, path, entries);
    if (
      strays.strayPaths.length + strays.problems.length === 0 &&
      problems.length === problemsBefore
    )
      throw new InvalidInputError(
        skipped[0]?.message ??
          `${path}: expected a segment directory, a log directory or a parent of log directories, found none`,
      );
    problems.push(...skipped);
    if (kind === 'other') yield* targetsOf(disk, strays, name, problems);
    return;
  }
  for (const directory of new Set([path, ...roots.map((root) => dirname(root))])) {
    if (kind !== 'other') coverage?.addLayout(directory);
    const listed = directory === path ? entries : disk.readDirectory(directory);
    for (const file of looseLogFiles(directory, listed)) passedOver.add(file);
  }
}

/** The files that are named after a log file, in a directory that is no copy. */
function looseLogFiles(directory: string, entries: readonly DirectoryEntry[]): string[] {
  return entries
    .filter(({ kind, name }) => kind === 'file' && logNameIn(name) !== null)
    .map(({ name }) => join(directory, name));
}

function* targetsOf(
  disk: Disk,
  copy: CopyFiles,
  segment: string,
  problems: Problem[],
): Generator<FileTarget> {
  const strayFiles = checkStrayFiles(disk, copy.strayPaths, copy.fenced);
  problems.push(...copy.problems, ...strayFileProblems(strayFiles));
  const ignoredFiles = ignoredPaths(strayFiles);
  const others = ignoredFiles.length > 0 && { ignoredFiles };
  const marker = orProblem(copy.path, problems, () => readSettled(disk, copy).settled);
  for (const file of copy.logFiles)
    yield { segment, fenced: copy.fenced, settled: marker, ...file, ...others };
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

interface Located {
  readonly path: string;
}

/** A sequence of files sorted by path. */
interface OrderedSource<T extends Located> {
  /** A lower bound on the paths in `files`. */
  readonly lowerBound: string;
  readonly files: Iterator<T, unknown>;
}

/** Merges sorted sources lazily. A source is not started until its lower bound is reached. */
export function* inPathOrder<T extends Located>(
  sources: readonly OrderedSource<T>[],
): Generator<T> {
  const queue = sources.toSorted((a, b) => compareUtf8(a.lowerBound, b.lowerBound)).values();
  const cursors: { file: T; readonly rest: Iterator<T, unknown> }[] = [];
  let next = queue.next();
  for (;;) {
    const [first] = cursors.sort((a, b) => compareUtf8(a.file.path, b.file.path));
    if (next.done !== true && !(first && compareUtf8(first.file.path, next.value.lowerBound) < 0)) {
      const rest = next.value.files;
      const { done, value } = rest.next();
      if (done !== true) cursors.push({ file: value, rest });
      next = queue.next();
      continue;
    }
    if (!first) return;
    yield first.file;
    const { done, value } = first.rest.next();
    if (done === true) cursors.shift();
    else first.file = value;
  }
}

/** Whether any path equals or contains another. */
function overlap(paths: readonly string[]): boolean {
  const prefixes = paths.map((path) => `${resolve(path)}/`).sort(compareUtf8);
  return prefixes.slice(1).some((path, at) => path.startsWith(itemAt(prefixes, at)));
}

/** Removes duplicates by absolute path. */
function* uniqueByPath<T extends Located>(files: Iterable<T>): Generator<T> {
  const paths = new Set<string>();
  for (const file of files) {
    const path = resolve(file.path);
    if (!paths.has(path)) yield file;
    paths.add(path);
  }
}
