/*
 * `malachi restore` undoes `settle` and `repair` from their quarantine entries. Each entry's
 * manifest records the files before and after the change. Both the entry and the copy are verified
 * against the manifest before anything is written.
 */
import { sumOf } from '../../basics/lists.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { RefusedError } from '../../errors.js';
import { FENCE_MARKER, isCopyName, parseLogName } from '../../format/layout/names.js';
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
} from '../../engine/quarantine/quarantine-manifest.js';
import { relocate, type RelocateOptions } from './relocate.js';
import { restoreEntry, type Restoration } from '../../engine/quarantine/restore-entry.js';
import { restoredView } from './restored-view.js';
import { WriteSession } from '../../engine/commit/write-session.js';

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
