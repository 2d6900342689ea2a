/*
 * `malachi restore` undoes `settle` and `repair` from their quarantine entries. Each entry's
 * manifest records the files before and after the change. Both the entry and the copy are verified
 * against the manifest before anything is written.
 */
import { basename, dirname, join, relative, resolve } from 'node:path';
import { sumOf, groupBy, itemAt } from '../../basics/lists.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { forgetFailedChecks } from '../../disk/in-use.js';
import { requireMountedHere } from '../../disk/mounts.js';
import { walPathsAt, type NodeRoot } from '../../engine/cluster/nodes.js';
import { requireOwnVolume } from '../../engine/cluster/volumes.js';
import { isLeftoverFile } from '../../engine/commit/apply-file-changes.js';
import type { WriteOptions } from '../../engine/commit/change-copy.js';
import { forecastObstacles } from '../../engine/commit/forecast.js';
import type { Previewed } from '../../engine/commit/preview.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import { clearTemporaryFiles } from '../../engine/commit/temporary-files.js';
import { WriteSession, type LockListener } from '../../engine/commit/write-session.js';
import { checkFormat, logRootOfCopy, isMounted } from '../../engine/copies/log-root.js';
import {
  PresentVolumes,
  placedBackup,
  type OwnerOptions,
} from '../../engine/quarantine/present-volumes.js';
import {
  entriesToUndo,
  readHistory,
  requireRuns,
} from '../../engine/quarantine/quarantine-history.js';
import {
  latestFirst,
  readManifest,
  wasEmpty,
  entriesIn,
  isEntry,
  leavesNothing,
  type FoundEntry,
  type Manifest,
} from '../../engine/quarantine/quarantine-manifest.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import { RAFT_LABEL, raftBackupsIn } from '../../engine/quarantine/raft-backup.js';
import { restoreEntry, type Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { hasUndoRecord, recordUndo, undoneChangeOf } from '../../engine/quarantine/undo-record.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import { withProgress, type Progress } from '../../engine/runtime/progress.js';
import { RefusedError, InvalidInputError } from '../../errors.js';
import {
  FENCE_MARKER,
  isCopyName,
  parseLogName,
  isShardName,
  INTENT_MARKERS,
  parseCopyFileName,
} from '../../format/layout/names.js';
import { isConfirmedByVolume } from '../../policy/changes/backup-owner.js';
import { isFullNodeName } from '../../policy/naming/host-names.js';
import { restoredView } from './restored-view.js';
import { directoriesIn } from '../../engine/copies/find-volumes.js';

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

export interface RestoreEntriesOptions
  extends WriteOptions, RelocateOptions, OwnerOptions, Previewed, LockListener {
  /** Also accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
  /** Restore only these runs. Every path must then be a quarantine. */
  readonly runs?: readonly string[];
  /** Nodes whose Raft directories are known, for finding a running node. They move no entry. */
  readonly knownNodes?: readonly NodeRoot[];
  /** The run to record in each restored entry. */
  readonly record?: RunRecord;
  readonly onRelocated?: (recordedRoot: string, currentRoot: string) => void;
  readonly progress?: Progress | undefined;
}

/**
 * Restores copies from the given entries or quarantine directories. Successive changes to a copy are
 * undone in reverse order. A failed entry is reported in `errors` and does not stop the others.
 */
export async function restoreEntries(
  disk: Disk,
  entries: readonly string[],
  options: RestoreEntriesOptions,
): Promise<RestoreResult> {
  forgetFailedChecks();
  // The paths in another container's quarantine would lead to this container's volumes.
  for (const path of entries) requireMountedHere(disk, path);
  let errors: Problem[] = [];
  const validEntries: FoundEntry[] = [];
  const { names = { nodes: options.nodes ?? [], elsewhere: [] }, share } = options;
  const volumes = new PresentVolumes(disk, { names, share });
  const paths = await findEntries(disk, entries, options.runs ?? [], volumes, errors);
  for (const entry of new Set(paths)) {
    const manifest = orProblem(entry, errors, () => readManifest(disk, entry));
    if (manifest) validEntries.push({ entry, manifest });
  }
  // `DIR/*` also matches entries without a manifest. Treat them as errors only if no valid entry
  // was given, which suggests a mistyped path.
  const isUnfinished = ({ code }: Problem): boolean =>
    (validEntries.length > 0 || share !== undefined) && code === 'EUNKEPT';
  const unfinishedEntries = errors.filter(isUnfinished).map(({ path }) => path);
  errors = errors.filter((problem) => !isUnfinished(problem));
  const located = validEntries.sort(latestFirst).flatMap(({ entry, manifest: recorded }) => {
    const manifest = orProblem(entry, errors, () => {
      options.preview?.require(options.apply, entry);
      const moved = relocate(disk, recorded, options);
      requireOwnBackup(disk, volumes, { entry, manifest: moved }, recorded, options);
      return moved;
    });
    if (manifest && manifest.directory !== recorded.directory)
      options.onRelocated?.(recorded.logRoot, manifest.logRoot);
    return manifest ? { entry, manifest } : [];
  });
  const { progress } = options;
  const results: Restoration[] = [];
  const forecast: SpaceNeed[] = [];
  await withProgress(progress, sumOf(located, backupBytes), 'bytes', async () => {
    for (const ofCopy of groupBy(located, ({ manifest }) => manifest.directory).values()) {
      await yieldToEventLoop();
      results.push(...restoreCopy(disk, ofCopy, options, errors, forecast));
      progress?.advance(sumOf(ofCopy, backupBytes));
    }
  });
  const roots = located.map(({ manifest }) => logRootOfCopy(manifest.directory));
  if (!options.apply) errors.push(...forecastObstacles(disk, roots, forecast));
  return { applied: options.apply, results, unfinished: unfinishedEntries, errors };
}

/**
 * Restores the entries of one copy. Clocks can be wrong, so the next entry is the first whose digests
 * match the copy.
 *
 * @param entries newest first.
 */
function restoreCopy(
  disk: Disk,
  entries: readonly FoundEntry[],
  options: RestoreEntriesOptions,
  errors: Problem[],
  forecast: SpaceNeed[],
): Restoration[] {
  const { apply, record } = options;
  const results: Restoration[] = [];
  const remaining = [...entries];
  let view = disk;
  const matches = ({ entry, manifest }: FoundEntry): boolean =>
    orProblem(entry, [], () => restoreOne(view, entry, manifest, { ...options, apply: false })) !==
    null;
  while (remaining.length > 0) {
    const next = entries.length > 1 ? remaining.findIndex(matches) : 0;
    const backup = itemAt(remaining.splice(Math.max(0, next), 1), 0);
    const { entry, manifest } = backup;
    // An earlier run undid this entry, and the copy has since been taken further back.
    if (next < 0 && results.length > 0 && hasUndoRecord(disk, entry)) continue;
    const restoration = orProblem(entry, errors, () =>
      restoreOne(view, entry, manifest, options, forecast),
    );
    if (!restoration) continue;
    results.push(restoration);
    const names = new Set(restoration.files.map(({ name }) => name));
    if (apply) {
      if (record && names.size > 0) recordUndo(disk, entry, record, [undoneChangeOf(backup)]);
      continue;
    }
    if (names.size === 0 && pathExists(disk, manifest.directory))
      clearTemporaryFiles(disk, null, manifest, errors);
    view = restoredView(view, entry, manifest, names);
  }
  return results;
}

/** Expands a quarantine to its entries. Any other path is returned as is. */
function entriesAt(disk: Disk, path: string): string[] {
  if (isEntry(disk, path) || realDirectory(disk, path) === null) return [path];
  const entries = entriesIn(disk, path);
  const isUndonePlan = (directory: string): boolean =>
    isPlanDirectory(basename(resolve(directory))) && hasUndoRecord(disk, directory);
  return entries.length > 0 || [path, ...directoriesIn(disk, path)].some(isUndonePlan)
    ? entries
    : [path];
}

async function findEntries(
  disk: Disk,
  paths: readonly string[],
  runs: readonly string[],
  volumes: PresentVolumes,
  errors: Problem[],
): Promise<string[]> {
  if (runs.length === 0) {
    for (const path of paths) errors.push(...raftBackupsIn(disk, path).map(needsPlan));
    return paths.flatMap((path) => orProblem(path, errors, () => entriesAt(disk, path)) ?? []);
  }
  const history = await readHistory(disk, paths);
  requireRuns({ ...history, undos: [] }, runs);
  // An unreadable entry may belong to the run.
  errors.push(...history.errors);
  const entries = entriesToUndo(history, runs).filter(({ entry }) => volumes.isAssigned(entry));
  errors.push(
    ...entries.flatMap(({ entry, segment }) => (segment === RAFT_LABEL ? needsPlan(entry) : [])),
  );
  const copies = entries.flatMap(({ entry, segment }) => (segment === RAFT_LABEL ? [] : entry));
  return [...copies, ...history.unfinished];
}

function needsPlan(path: string): Problem {
  const message = `${path}: refused, a Raft directory is restored only with its plan: use malachi restore PLAN`;
  return { path, code: 'ERAFT', message, exitCode: 4 };
}

/** Size of an entry's backup data, all of which is read during verification. */
function backupBytes({ manifest: { files } }: FoundEntry): number {
  const pieces = files.flatMap(({ before }) => before?.piece ?? []);
  return sumOf(pieces, ({ bytes }) => bytes);
}

/**
 * Verifies that the directory in the untrusted manifest is a segment copy. Every truncation leaves
 * a log file or a fence marker. Only a copy that was created or removed as a whole may have neither.
 *
 * @throws RefusedError `ENOCOPY`, `ELINK`
 */
function requireCopy(disk: Disk, manifest: Manifest): void {
  const { directory, segment } = manifest;
  const isNamed = isCopyName(segment);
  const wasRemoved =
    leavesNothing(manifest) && isNamed && isMounted(disk, logRootOfCopy(directory));
  if (!pathExists(disk, directory)) {
    if (wasRemoved || !leavesNothing(manifest)) return;
    throw new RefusedError(
      'ENOCOPY',
      `${directory}: refused, its parent is not a log directory: check that the volume is mounted`,
    );
  }
  const realPath = disk.realPath(directory);
  if (realPath !== directory) {
    throw new RefusedError(
      'ELINK',
      `${directory}: refused, the path resolves through a symbolic link to ${realPath}`,
    );
  }
  const isLog = ({ name }: DirectoryEntry): boolean =>
    parseLogName(name) !== null || name === FENCE_MARKER;
  const children = disk.readDirectory(directory);
  const isOwn = (child: DirectoryEntry): boolean =>
    parseCopyFileName(child.name) !== null ||
    INTENT_MARKERS.has(child.name) ||
    isLeftoverFile(child);
  if (
    children.some(isLog) ||
    (wasEmpty(manifest) && isNamed) ||
    (wasRemoved && children.every(isOwn))
  )
    return;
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
  forecast?: SpaceNeed[],
): Restoration {
  const { directory } = manifest;
  requireCopy(disk, manifest);
  const logRoot = logRootOfCopy(directory);
  if (options.ignoreFormat !== true) checkFormat(disk, logRoot);
  const session = new WriteSession(disk, { ...options, continuesOperation: true }, options);
  try {
    const writes = options.apply && (pathExists(disk, directory) || leavesNothing(manifest));
    const volume = writes
      ? session.open({ ...manifest.walPaths, node: null, root: logRoot })
      : null;
    volume?.watch(
      walPathsAt(disk, logRoot, [...(options.nodes ?? []), ...(options.knownNodes ?? [])]),
    );
    return restoreEntry(disk, volume, entry, manifest, forecast);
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

function moveTo(disk: Disk, manifest: Manifest, target: NodeRoot): Manifest {
  const { node, root } = target;
  const realRoot = realDirectory(disk, root);
  if (realRoot === null)
    throw new InvalidInputError(
      `${root}: expected the log directory of ${node}, found no directory`,
      'ENOENT',
    );
  const logRoot = isShardName(basename(realRoot)) ? dirname(realRoot) : realRoot;
  const pathInRoot = relative(logRootOfCopy(manifest.directory), manifest.directory);
  if (logRoot === manifest.logRoot) return { ...manifest, directory: join(logRoot, pathInRoot) };
  return { ...manifest, logRoot, directory: join(logRoot, pathInRoot), walPaths: undefined };
}

/**
 * @param found the entry, with its manifest after `relocate`.
 * @throws InvalidInputError if `--node` gives a new path that has another node's volume.
 * @throws RefusedError `ENOCOPY` for any other volume that is not the backup's own.
 */
function requireOwnBackup(
  disk: Disk,
  volumes: PresentVolumes,
  { entry, manifest }: FoundEntry,
  recorded: Manifest,
  { nodes = [] }: RelocateOptions,
): void {
  const backup = placedBackup(entry, manifest);
  const isMoved = manifest.logRoot !== recorded.logRoot;
  const target = nodes.find(({ node }) => node === manifest.node && isFullNodeName(node));
  // A new path can be mistyped, so the volume itself must confirm a name that its ra/ lacks.
  if (isMoved && target && !isConfirmedByVolume(volumes.ownershipOf(backup)))
    requireOwnVolume(disk, target);
  volumes.requireOwn('restore', backup);
}
