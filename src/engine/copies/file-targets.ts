import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { judgeFront } from '../../format/frame/frame-header.js';
import {
  FENCE_MARKER,
  LOG_SUFFIX,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SIDECAR_SUFFIX,
  isCopyName,
  isShardName,
  parseLogName,
} from '../../format/layout/names.js';
import type { SettledMarker } from '../../format/layout/markers.js';
import { copyFilesBelow } from './root-listing.js';
import { readSettled } from './settled-marker.js';
import { listCopyFiles, type CopyFiles, type LogFile } from './copy-files.js';
import { checkFormat, hasFormatMarker, isCopyDirectory, logRootOfCopy } from './log-root.js';
import type { Job } from '../runtime/job-queue.js';
import { orProblem, toProblem, type Problem } from '../runtime/problem.js';
import { eachOnce, inPathOrder, overlap, type OrderedSource } from './target-order.js';
import { logRootsBelow } from './roots-below.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';

/** A log file without sidecars and markers. */
export const NOTHING_BESIDE = { sealed: false, indexed: false, manifested: false };

/** One file to look at. */
export interface FileTarget extends LogFile {
  /** Name of the directory that it lies in. */
  readonly segment: string;
  readonly fenced: boolean;
  /** What the copy's `SETTLED` marker says; absent where nothing beside the file was looked at. */
  readonly settled?: SettledMarker | null;
  /** It was named by itself: its neighbours in the directory were not asked for. */
  readonly alone?: true;
}

export interface Targets {
  /**
   * In the order of their paths' bytes, each file once. They are listed while they are taken, directory by
   * directory, and can be taken once.
   */
  readonly files: Iterable<FileTarget>;
  /** Whole once the files are taken. */
  readonly problems: readonly Problem[];
}

export interface TargetOptions {
  /** Also read log roots whose `malachi.format` is not understood. */
  readonly ignoreFormat?: boolean;
}

/**
 * Resolves paths (a `.log` file, a segment directory, a log root, a directory of log roots) to the files they stand for. A path
 * that cannot be resolved is a problem and stops no other.
 */
export function resolveTargets(
  disk: Disk,
  paths: readonly string[],
  options: TargetOptions,
): Targets {
  const problems: Problem[] = [];
  const places = new Set(paths.map((path) => resolve(path)));
  const sources = paths.flatMap((path): OrderedSource<FileTarget>[] => {
    const kind = orProblem(path, problems, () => kindOf(disk, path));
    if (kind === null) return [];
    // A directory has a file among its neighbours, whichever of the two is named first.
    if (kind !== 'directory' && isBelow(path, places)) return [];
    const isDirectory = kind === 'directory';
    const list = isDirectory ? targetsBelow : loneTarget;
    // What is joined to a directory's path has the path made plain.
    const front = isDirectory ? join(path, '_').slice(0, -1) : path;
    return [{ front, files: untilProblem(path, problems, list(disk, path, options, problems)) }];
  });
  const targets = inPathOrder(sources);
  return { files: overlap(paths) ? eachOnce(targets) : targets, problems };
}

/** Whether a log's file lies in one of these copies, log roots or directories of log roots. */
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

function* targetsBelow(
  disk: Disk,
  path: string,
  { ignoreFormat = false }: TargetOptions,
  problems: Problem[],
): Generator<FileTarget> {
  const entries = disk.readDirectory(path);
  const absolute = resolve(path);
  const name = basename(absolute);
  const isRoot = hasFormatMarker(entries);
  if (isCopyDirectory(name, entries) && !isRoot) {
    if (!ignoreFormat) checkFormat(disk, logRootOfCopy(absolute));
    yield* targetsOf(disk, listCopyFiles(disk, path, entries), name, problems);
    return;
  }
  if (!ignoreFormat) checkFormat(disk, isShardName(name) ? dirname(absolute) : path);
  const problemsBefore = problems.length;
  let isEmpty = true;
  for (const copy of copyFilesBelow(disk, path, problems, entries)) {
    isEmpty = false;
    yield* targetsOf(disk, copy, basename(copy.path), problems);
  }
  const hasUnlistedCopy = problems
    .slice(problemsBefore)
    .some(({ path }) => isCopyName(basename(path)));
  if (isRoot || !isEmpty || hasUnlistedCopy) return;
  const strays = listCopyFiles(disk, path, entries);
  if (strays.problems.length > 0) {
    yield* targetsOf(disk, strays, name, problems);
    return;
  }
  const roots = logRootsBelow(disk, path);
  if (roots.length === 0 && problems.length === problemsBefore) {
    throw new InvalidInputError(
      `${path}: expected a segment directory, a log root or a directory of log roots, found none`,
    );
  }
  yield* inPathOrder(
    roots.map((root) => {
      const files = targetsBelow(disk, root, { ignoreFormat }, problems);
      return { front: `${root}/`, files: untilProblem(root, problems, files) };
    }),
  );
}

function* targetsOf(
  disk: Disk,
  copy: CopyFiles,
  segment: string,
  problems: Problem[],
): Generator<FileTarget> {
  problems.push(...copy.problems);
  const marker = orProblem(copy.path, problems, () => readSettled(disk, copy).settled);
  for (const file of copy.logFiles)
    yield { segment, fenced: copy.fenced, settled: marker, ...file };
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
  if (baseOffset === null) return freeFile(disk, path);
  const directory = dirname(path);
  const stem = path.slice(0, -LOG_SUFFIX.length);
  return {
    path,
    baseOffset,
    segment: segmentOf(path),
    sealed: isThere(disk, stem + SEALED_SUFFIX),
    indexed: isThere(disk, stem + SIDECAR_SUFFIX),
    manifested: isThere(disk, stem + MANIFEST_SUFFIX),
    fenced: isThere(disk, join(directory, FENCE_MARKER)),
  };
}

/** The directory that a lone file lies in; where that is only where the user happens to be, the file's own name. */
function segmentOf(path: string): string {
  const name = basename(dirname(resolve(path)));
  const isTold = dirname(path) !== '.' || isCopyName(name);
  return isTold ? name : basename(path, LOG_SUFFIX);
}

/** Size for the progress line; a file that cannot be asked is answered when it is opened. */
export function sizeOf(disk: Disk, target: { readonly path: string }): number {
  try {
    return disk.stat(target.path).size;
  } catch {
    return 0;
  }
}

/** A printable name that ends as a log's does: of a copy of a file, or of what was salvaged from one. */
const FREE_NAME = /^[^\p{Cc}]+\.log$/u;

/**
 * A file that no log would name so. Its base offset is what its first record carries; nothing beside it
 * belongs to it.
 */
function freeFile(disk: Disk, path: string): FileTarget {
  if (!FREE_NAME.test(basename(path))) {
    throw new InvalidInputError(
      `${path}: expected a name that ends in ${LOG_SUFFIX}, best <20 digits>${LOG_SUFFIX}, which tells the first offset`,
      'EBADNAME',
    );
  }
  const baseOffset = withFile(disk, path, (source) => firstOffset(new TolerantSource(source)));
  const segment = segmentOf(path);
  return { path, baseOffset, segment, ...NOTHING_BESIDE, fenced: false };
}

function firstOffset(source: ByteSource): bigint {
  const head = readBytes(source, 0, Math.min(source.size, MIN_FRAME_BYTES));
  if (judgeFront(head, source.size) !== 'frame') return 0n;
  return Buffer.from(head.buffer, head.byteOffset, head.length).readBigUInt64BE(FRAME_HEADER_BYTES);
}
