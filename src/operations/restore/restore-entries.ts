/*
 * `malachi restore` undoes `settle` and `repair` from their quarantine entries. Each entry's
 * manifest records the files before and after the change. Both the entry and the copy are verified
 * against the manifest before anything is written.
 */
import { sumOf } from '../../basics/lists.js';
import type { DirectoryEntry, Disk, FileStat } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { RefusedError, InvalidInputError, StorageError } from '../../errors.js';
import {
  FENCE_MARKER,
  isCopyName,
  parseLogName,
  isShardName,
  INTENT_MARKERS,
} from '../../format/layout/names.js';
import type { WriteOptions } from '../../engine/commit/change-copy.js';
import { clearLeftovers } from '../../engine/commit/leftovers.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { checkFormat, logRootOfCopy } from '../../engine/copies/log-root.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import { totalBytes, withProgress, type Progress } from '../../engine/runtime/progress.js';
import {
  entriesToUndo,
  readHistory,
  requireRuns,
} from '../../engine/quarantine/quarantine-history.js';
import {
  entriesAt,
  latestFirst,
  readManifest,
  wasEmpty,
  type FoundEntry,
  type Manifest,
  type FileBefore,
} from '../../engine/quarantine/quarantine-manifest.js';
import { restoreEntry, type Restoration } from '../../engine/quarantine/restore-entry.js';
import { WriteSession } from '../../engine/commit/write-session.js';
import { basename, dirname, join, relative } from 'node:path';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { overlay } from '../../disk/overlay.js';

export interface RestoreResult {
  readonly applied: boolean;
  readonly results: readonly Restoration[];
  /**
   * Entries without a manifest: the run was killed before it changed the copy, or the manifest was
   * lost later.
   */
  readonly unfinished: readonly string[];
  /** Entries that could not be restored. */
  readonly errors: readonly Problem[];
}

export interface RestoreEntriesOptions extends WriteOptions, RelocateOptions {
  /** Also accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
  /** Restore only these runs. Every path must then be a quarantine. */
  readonly runs?: readonly string[];
  readonly onRelocated?: (recordedRoot: string, currentRoot: string) => void;
  readonly progress?: Progress | undefined;
}

/**
 * Restores copies from the given entries or quarantine directories. Entries are processed newest
 * first, so that successive changes to a copy are undone in reverse order. A failed entry is
 * reported in `errors` and does not stop the others.
 */
export async function restoreEntries(
  disk: Disk,
  entries: readonly string[],
  options: RestoreEntriesOptions,
): Promise<RestoreResult> {
  const results: Restoration[] = [];
  let errors: Problem[] = [];
  const validEntries: FoundEntry[] = [];
  const paths = await findEntries(disk, entries, options.runs ?? [], errors);
  for (const entry of new Set(paths)) {
    const manifest = orProblem(entry, errors, () => readManifest(disk, entry));
    if (manifest) validEntries.push({ entry, manifest });
  }
  // `DIR/*` also matches entries without a manifest. Treat them as errors only if no valid entry
  // was given, which suggests a mistyped path.
  const isUnfinished = ({ code }: Problem): boolean =>
    validEntries.length > 0 && code === 'EUNKEPT';
  const unfinishedEntries = errors.filter(isUnfinished).map(({ path }) => path);
  errors = errors.filter((problem) => !isUnfinished(problem));
  validEntries.sort(latestFirst);
  const views = new Map<string, Disk>();
  const restoreNext = ({ entry, manifest: recorded }: FoundEntry): void => {
    const manifest = orProblem(entry, errors, () => relocate(disk, recorded, options));
    if (!manifest) return;
    const { directory } = manifest;
    if (directory !== recorded.directory) options.onRelocated?.(recorded.logRoot, manifest.logRoot);
    const view = views.get(directory) ?? disk;
    const restoration = orProblem(entry, errors, () => restoreOne(view, entry, manifest, options));
    if (!restoration) return;
    results.push(restoration);
    if (!options.apply && restoration.files.length === 0 && pathExists(disk, directory)) {
      clearLeftovers(disk, manifest, options, errors);
    }
    const names = new Set(restoration.files.map(({ name }) => name));
    if (!options.apply) views.set(directory, restoredView(view, entry, manifest, names));
  };
  const { progress } = options;
  const jobs = validEntries.map((one) => ({ ...one, bytes: backupBytes(one.manifest) }));
  await withProgress(progress, totalBytes(jobs), 'bytes', async () => {
    for (const one of jobs) {
      await yieldToEventLoop();
      restoreNext(one);
      progress?.advance(one.bytes);
    }
  });
  return { applied: options.apply, results, unfinished: unfinishedEntries, errors };
}

async function findEntries(
  disk: Disk,
  paths: readonly string[],
  runs: readonly string[],
  errors: Problem[],
): Promise<string[]> {
  if (runs.length === 0)
    return paths.flatMap((path) => orProblem(path, errors, () => entriesAt(disk, path)) ?? []);
  const history = await readHistory(disk, paths);
  requireRuns(history, runs);
  // An unreadable entry may belong to the run.
  errors.push(...history.errors);
  return [...entriesToUndo(history, runs).map(({ entry }) => entry), ...history.unfinished];
}

/** Size of an entry's backup data, all of which is read during verification. */
function backupBytes({ files }: Manifest): number {
  const pieces = files.flatMap(({ before }) => before?.piece ?? []);
  return sumOf(pieces, ({ bytes }) => bytes);
}

/**
 * Verifies that the directory in the untrusted manifest is a segment copy. Every truncation leaves
 * a log file or a fence marker. Only a copy that `repair` created from scratch may have neither,
 * after an interrupted restore.
 *
 * @throws RefusedError `ENOCOPY`, `ELINK`
 */
function requireCopy(disk: Disk, manifest: Manifest): void {
  const { directory, segment } = manifest;
  if (!pathExists(disk, directory)) return;
  const realPath = disk.realPath(directory);
  if (realPath !== directory) {
    throw new RefusedError(
      'ELINK',
      `${directory}: refused, the path resolves through a symbolic link to ${realPath}`,
    );
  }
  const isLog = ({ name }: DirectoryEntry): boolean =>
    parseLogName(name) !== null || name === FENCE_MARKER;
  const isNamed = isCopyName(segment);
  if (disk.readDirectory(directory).some(isLog) || (wasEmpty(manifest) && isNamed)) return;
  throw new RefusedError(
    'ENOCOPY',
    `${directory}: refused, not a segment directory: it contains neither a log file nor ${FENCE_MARKER}`,
  );
}

/** Synchronous, so that no signal handler runs while the lock is held. */
function restoreOne(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  options: RestoreEntriesOptions,
): Restoration {
  const { directory } = manifest;
  requireCopy(disk, manifest);
  const logRoot = logRootOfCopy(directory);
  if (options.ignoreFormat !== true) checkFormat(disk, logRoot);
  const session = new WriteSession(disk);
  try {
    if (options.apply && pathExists(disk, directory)) session.lock(logRoot);
    return restoreEntry(disk, entry, manifest, options);
  } finally {
    session.close();
  }
}

interface RelocateOptions {
  /** Current log directories. They override the paths that the entries recorded. */
  readonly nodes?: readonly NodeRoot[];
  /** Restore nothing outside `nodes`. A single node also matches entries without a node name. */
  readonly onlyTheseNodes?: boolean;
}

/**
 * Points a manifest at the current location of its copy. The restore verifies the copy by checksum.
 *
 * @throws RefusedError `EOUTDATED` if the recorded log directory is gone, `ENOCOPY` if it is excluded.
 * @throws InvalidInputError if the given log directory does not exist.
 */
function relocate(disk: Disk, manifest: Manifest, options: RelocateOptions): Manifest {
  const { nodes = [], onlyTheseNodes = false } = options;
  const { node, directory, logRoot } = manifest;
  const takesUnnamed = node === null && onlyTheseNodes && nodes.length === 1;
  const target = nodes.find((candidate) => candidate.node === node || takesUnnamed);
  if (target) return moveTo(disk, manifest, target);
  const advice = `give its current location with ${node === null ? 'a single --node NAME' : `--node ${node}`}=DIR`;
  if (!pathExists(disk, logRoot))
    throw new RefusedError(
      'EOUTDATED',
      `${logRoot}: refused, the log directory does not exist: ${advice}`,
    );
  if (onlyTheseNodes && !nodes.some(({ root }) => realDirectory(disk, root) === logRoot))
    throw new RefusedError(
      'ENOCOPY',
      `${directory}: refused, no --node matches this log directory: ${advice}`,
    );
  return manifest;
}

function moveTo(disk: Disk, manifest: Manifest, { node, root }: NodeRoot): Manifest {
  const realRoot = realDirectory(disk, root);
  if (realRoot === null)
    throw new InvalidInputError(
      `${root}: expected the log directory of ${node}, found no directory`,
      'ENOENT',
    );
  const logRoot = isShardName(basename(realRoot)) ? dirname(realRoot) : realRoot;
  const pathInRoot = relative(logRootOfCopy(manifest.directory), manifest.directory);
  return { ...manifest, logRoot, directory: join(logRoot, pathInRoot) };
}

/** An open simulated file: the prefix left in place, then the quarantined bytes, then zeros. */
interface OpenFile {
  readonly before: FileBefore;
  readonly path: string;
  readonly leftFd: number | null;
  readonly pieceFd: number | null;
}

/** Simulated descriptors are negative, so they cannot collide with real descriptors. */
let lastDescriptor = -1;

/**
 * Returns a view for reading the disk as it would be after an entry is restored. A dry run uses the
 * view to check the next entry of the same copy.
 *
 * @param names the entry's files to restore.
 */
function restoredView(
  disk: Disk,
  entry: string,
  { directory, files }: Manifest,
  names: ReadonlySet<string>,
): Disk {
  const restoredFiles = new Map<string, FileBefore | null>();
  for (const note of INTENT_MARKERS.keys()) restoredFiles.set(join(directory, note), null);
  for (const { name, before } of files) {
    if (names.has(name)) restoredFiles.set(join(directory, name), before);
  }
  const openFiles = new Map<number, OpenFile>();

  return overlay(disk, {
    open: (path, ...how) => {
      const original = restoredFiles.get(path);
      if (original === undefined) return disk.open(path, ...how);
      if (original === null) throw missing(path);
      const { leftBytes, piece } = original;
      const leftFd = leftBytes > 0 ? disk.open(path, 'read') : null;
      const pieceFd = piece && disk.open(join(entry, piece.file), 'read');
      openFiles.set(--lastDescriptor, { before: original, path, leftFd, pieceFd });
      return lastDescriptor;
    },
    close: (fd) => {
      const file = openFiles.get(fd);
      if (!file) return disk.close(fd);
      openFiles.delete(fd);
      for (const part of [file.leftFd, file.pieceFd]) if (part !== null) disk.close(part);
    },
    read: (fd, target, position) => {
      const file = openFiles.get(fd);
      return file ? readPart(disk, file, target, position) : disk.read(fd, target, position);
    },
    fstat: (fd) => {
      const file = openFiles.get(fd);
      return file ? statOf(file.path, file.before) : disk.fstat(fd);
    },
    lstat: (path) => {
      const original = restoredFiles.get(path);
      if (original === null) throw missing(path);
      return original ? statOf(path, original) : disk.lstat(path);
    },
    readDirectory: (path) => {
      const entries = disk.readDirectory(path);
      if (path !== directory) return entries;
      const oldEntries = entries.filter(({ name }) => !restoredFiles.has(join(directory, name)));
      const newEntries = files.flatMap(({ name }): DirectoryEntry[] =>
        restoredFiles.get(join(directory, name)) ? [{ name, kind: 'file', utf8: true }] : [],
      );
      return [...oldEntries, ...newEntries].sort((a, b) => (a.name < b.name ? -1 : 1));
    },
  });
}

function readPart(
  disk: Disk,
  { before, leftFd, pieceFd }: OpenFile,
  target: Uint8Array,
  position: number,
): number {
  const { bytes, leftBytes, blankBytes } = before;
  const pieceEnd = bytes - blankBytes;
  const upTo = (end: number): Uint8Array => target.subarray(0, Math.max(0, end - position));
  if (leftFd !== null && position < leftBytes) return disk.read(leftFd, upTo(leftBytes), position);
  if (pieceFd !== null && position < pieceEnd) {
    return disk.read(pieceFd, upTo(pieceEnd), position - leftBytes);
  }
  return upTo(bytes).fill(0).length;
}

function statOf(path: string, { bytes }: FileBefore): FileStat {
  const identity = `restored ${path}`;
  const owner = { ownerId: 0, groupId: 0, permissions: 0 };
  return { kind: 'file', size: bytes, mtimeNs: 0n, identity, birthNs: 0n, ...owner, linkCount: 1 };
}

function missing(path: string): StorageError {
  return new StorageError('ENOENT', path, `${path}: no such file after the restore`);
}
