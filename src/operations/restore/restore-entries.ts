import { sumOf } from '../../basics/lists.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import { lockLogRoot } from '../../disk/lock.js';
import { RefusedError } from '../../errors.js';
import { FENCE_MARKER, isCopyName, parseLogName } from '../../format/layout/names.js';
import type { WriteOptions } from '../../engine/commit/change-copy.js';
import { clearLeftOvers } from '../../engine/commit/left-overs.js';
import { breathe } from '../../engine/runtime/breathe.js';
import { checkFormat, logRootOfCopy } from '../../engine/copies/log-root.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import { totalBytes, withProgress, type Progress } from '../../engine/runtime/progress.js';
import {
  entriesAt,
  latestFirst,
  readManifest,
  wasEmpty,
  type FoundEntry,
  type Manifest,
} from '../../engine/quarantine/quarantine-manifest.js';
import { relocate, type RelocateOptions } from './relocate.js';
import { restoreEntry, type Restoration } from './restore.js';
import { restoredView } from './restored-view.js';

export interface RestoreAnswer {
  readonly applied: boolean;
  readonly results: readonly Restoration[];
  /** Given entries without a manifest: a run was killed before it cut anything, or the manifest was lost since. */
  readonly unfinished: readonly string[];
  /** Entries that could not be restored. */
  readonly errors: readonly Problem[];
}

export interface RestoreEntriesOptions extends WriteOptions, RelocateOptions {
  /** Also work on log roots whose `malachi.format` is not understood. */
  readonly ignoreFormat?: boolean;
  readonly onRelocated?: (recordedRoot: string, currentRoot: string) => void;
  readonly progress?: Progress | undefined;
}

/**
 * Puts copies back from their quarantine entries, or all of a quarantine, the latest entry first, so that several cuts of one copy
 * are undone in turn; a dry run tells what that comes to. An entry that cannot be restored is among the errors and
 * stops no other.
 */
export async function restoreEntries(
  disk: Disk,
  entries: readonly string[],
  options: RestoreEntriesOptions,
): Promise<RestoreAnswer> {
  const results: Restoration[] = [];
  let errors: Problem[] = [];
  const wholeEntries: FoundEntry[] = [];
  const paths = entries.flatMap(
    (path) => orProblem(path, errors, () => entriesAt(disk, path)) ?? [],
  );
  for (const entry of new Set(paths)) {
    const manifest = orProblem(entry, errors, () => readManifest(disk, entry));
    if (manifest) wholeEntries.push({ entry, manifest });
  }
  // `DIR/*` names them too; where nothing else was named, it is more likely a slip.
  const isUnfinished = ({ code }: Problem): boolean =>
    wholeEntries.length > 0 && code === 'EUNKEPT';
  const unfinishedEntries = errors.filter(isUnfinished).map(({ path }) => path);
  errors = errors.filter((problem) => !isUnfinished(problem));
  wholeEntries.sort(latestFirst);
  const views = new Map<string, Disk>();
  const inTurn = ({ entry, manifest: recorded }: FoundEntry): void => {
    const manifest = orProblem(entry, errors, () => relocate(disk, recorded, options));
    if (!manifest) return;
    const { directory } = manifest;
    if (directory !== recorded.directory) options.onRelocated?.(recorded.logRoot, manifest.logRoot);
    const view = views.get(directory) ?? disk;
    const restoration = orProblem(entry, errors, () => restoreOne(view, entry, manifest, options));
    if (!restoration) return;
    results.push(restoration);
    if (!options.apply && restoration.files.length === 0 && isThere(disk, directory)) {
      clearLeftOvers(disk, manifest, options, errors);
    }
    const names = new Set(restoration.files.map(({ name }) => name));
    if (!options.apply) views.set(directory, restoredView(view, entry, manifest, names));
  };
  const { progress } = options;
  const jobs = wholeEntries.map((one) => ({ ...one, bytes: keptBytes(one.manifest) }));
  await withProgress(progress, totalBytes(jobs), 'bytes', async () => {
    for (const one of jobs) {
      await breathe();
      inTurn(one);
      progress?.advance(one.bytes);
    }
  });
  return { applied: options.apply, results, unfinished: unfinishedEntries, errors };
}

/** Bytes that an entry holds, all of which are read to check it. */
function keptBytes({ files }: Manifest): number {
  const pieces = files.flatMap(({ before }) => before?.piece ?? []);
  return sumOf(pieces, ({ bytes }) => bytes);
}

/**
 * A manifest can say anything: what it names is a copy only where a log is, for every cut leaves a file of the
 * log or its fence. One that a repair filled from nothing may be half taken away again.
 *
 * @throws RefusedError `ENOCOPY`, `ELINK`
 */
function requireCopy(disk: Disk, manifest: Manifest): void {
  const { directory, segment } = manifest;
  if (!isThere(disk, directory)) return;
  const realPath = disk.realPath(directory);
  if (realPath !== directory) {
    throw new RefusedError('ELINK', `${directory}: refused, it lies elsewhere, at ${realPath}`);
  }
  const isLog = ({ name }: DirectoryEntry): boolean =>
    parseLogName(name) !== null || name === FENCE_MARKER;
  const isNamed = isCopyName(segment);
  if (disk.readDirectory(directory).some(isLog) || (wasEmpty(manifest) && isNamed)) return;
  throw new RefusedError(
    'ENOCOPY',
    `${directory}: refused, no copy of a segment: neither a file of its log nor ${FENCE_MARKER} is in it`,
  );
}

/** Works without a pause, so that no signal is heard while the lock is held. */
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
  const lock = options.apply && isThere(disk, directory) ? lockLogRoot(disk, logRoot) : null;
  try {
    return restoreEntry(disk, entry, manifest, options);
  } finally {
    lock?.release();
  }
}
