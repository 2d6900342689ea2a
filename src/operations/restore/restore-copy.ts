/* Restores the entries of one copy, within the write session of a `restore`. */
import { basename, dirname, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { walPathsAt, type NodeRoot } from '../../engine/cluster/nodes.js';
import { isLeftoverFile } from '../../engine/commit/apply-file-changes.js';
import type { WriteOptions } from '../../engine/commit/change-copy.js';
import { clearTemporaryFiles } from '../../engine/commit/temporary-files.js';
import type { LockedVolume, WriteSession } from '../../engine/commit/write-session.js';
import { checkFormat, logRootOfCopy, isMounted } from '../../engine/copies/log-root.js';
import { presentStates, recordedStates } from '../../engine/quarantine/copy-states.js';
import { hasKeptPieces } from '../../engine/quarantine/kept-pieces.js';
import type { OwnerOptions } from '../../engine/quarantine/present-volumes.js';
import {
  creatorOf,
  wasEmpty,
  leavesNothing,
  type FoundEntry,
  type Manifest,
} from '../../engine/quarantine/quarantine-manifest.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import {
  restoreEntry,
  type Restoration,
  type RestoreHooks,
} from '../../engine/quarantine/restore-entry.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import {
  hasUndoRecord,
  lacksUndoRecord,
  placeOfUndo,
  recordUndo,
  undoneChangeOf,
} from '../../engine/quarantine/undo-record.js';
import {
  hasLogStamp,
  mayBeUnmounted,
  unmountedVolume,
} from '../../engine/quarantine/volume-presence.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import { RefusedError, isStorageError, orNull } from '../../errors.js';
import {
  FENCE_MARKER,
  isCopyName,
  parseLogName,
  INTENT_MARKERS,
  parseCopyFileName,
} from '../../format/layout/names.js';
import { UndoOrder } from '../../policy/undo/undo-order.js';
import { RestoredView } from './restored-view.js';

export interface RestoreCopyOptions extends WriteOptions, Pick<OwnerOptions, 'names'> {
  /** Also accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
  /** Nodes whose Raft directories are known, for finding a running node. They move no entry. */
  readonly knownNodes?: readonly NodeRoot[];
  /** The run to record in each restored entry. */
  readonly record?: RunRecord;
}

/** The state that all copies of one `restore` share. */
export interface Undo {
  readonly options: RestoreCopyOptions;
  readonly session: WriteSession;
  readonly hooks: RestoreHooks;
  /** Receives the entries that could not be restored. */
  readonly errors: Problem[];
  /** The log directories that are known to be mounted. Finding out lists all of their copies. */
  readonly mountedRoots: Set<string>;
}

/**
 * Restores the entries of one copy, in the order in which their digests match it.
 *
 * @param entries newest first.
 */
export async function restoreCopy(
  disk: Disk,
  entries: readonly FoundEntry[],
  undo: Undo,
): Promise<Restoration[]> {
  const { options, errors } = undo;
  const { apply, record } = options;
  const first = itemAt(entries, 0);
  const logRoot = logRootOfCopy(first.manifest.directory);
  const mustSearch = entries.length > 1 || isLeftByPlanUndo(disk, first.entry, logRoot);
  const order = new UndoOrder(entries, ({ manifest }) => recordedStates(manifest));
  const simulation = apply || !mustSearch ? null : new RestoredView(disk, first.manifest.directory);
  const view = simulation?.disk ?? disk;

  const results: Restoration[] = [];
  for (let newest = order.newest; newest; newest = order.newest) {
    await yieldToEventLoop();
    const match = mustSearch ? await findMatch(view, order, newest.manifest, undo) : newest;
    // If no entry matches, restoring the newest one reports why.
    const backup = match ?? newest;
    const { entry, manifest } = backup;
    order.remove(backup);
    // An earlier run undid this entry, and the copy has since been taken further back.
    if (!match && results.length > 0 && placeOfUndo(disk, entry, logRoot) === 'here') {
      // That run may have been killed before it printed the put-back.
      if (hasKeptPieces(disk, entry)) results.push(alreadyUndone(backup));
      continue;
    }
    if (!match && isLeftByPlanUndo(disk, entry, logRoot)) continue;

    const restoration = orProblem(entry, errors, () => restoreOne(view, backup, undo));
    if (!restoration) continue;
    results.push(restoration);
    const names = new Set(restoration.files.map(({ name }) => name));
    if (apply) {
      const wasUndoneEarlier = (): boolean =>
        lacksUndoRecord(disk, entry, logRoot) && isVolumePresent(disk, manifest, undo);
      if (record && (names.size > 0 || wasUndoneEarlier())) {
        recordUndo(disk, entry, record, [undoneChangeOf(backup)], logRoot);
      }
      continue;
    }
    if (names.size === 0 && pathExists(disk, manifest.directory))
      clearTemporaryFiles(disk, null, manifest, errors);
    simulation?.restore(backup, names);
  }
  return results;
}

/**
 * Finds the newest remaining entry that can be restored now.
 *
 * @param copy the manifest of any entry of the copy.
 */
async function findMatch(
  disk: Disk,
  order: UndoOrder<FoundEntry>,
  copy: Manifest,
  undo: Undo,
): Promise<FoundEntry | null> {
  for (const backup of order.candidates(() => presentStates(disk, copy))) {
    const { entry, manifest } = backup;
    const restoration = orProblem(entry, [], () => {
      requireRestorable(disk, backup, undo);
      return restoreEntry(disk, null, entry, manifest);
    });
    if (restoration) return backup;
    await yieldToEventLoop();
  }
  return null;
}

function alreadyUndone({ entry, manifest }: FoundEntry): Restoration {
  const { node, segment, directory } = manifest;
  const nothing = { restoredBytes: 0, files: [], deleted: false };
  const runId = creatorOf(entry, manifest).id;
  return { entry, node, segment, directory, ...nothing, runId, hasRemovedRecords: true };
}

export function isUndonePlan(disk: Disk, directory: string): boolean {
  return isPlanDirectory(basename(resolve(directory))) && hasUndoRecord(disk, directory);
}

/** Such an entry remains only for a clone or for its removed records, so it is no error if its copy has changed since. */
function isLeftByPlanUndo(disk: Disk, entry: string, logRoot: string): boolean {
  const isLeft = (): boolean => {
    if (!isUndonePlan(disk, dirname(resolve(entry)))) return false;
    const place = placeOfUndo(disk, entry, logRoot);
    return place === 'here' || (place === 'nowhere' && hasKeptPieces(disk, entry));
  };
  return orNull(isLeft, isStorageError) === true;
}

/** Synchronous, so that no signal handler releases the lock during a change. */
function restoreOne(disk: Disk, backup: FoundEntry, undo: Undo): Restoration {
  const { entry, manifest } = backup;
  const { options, hooks } = undo;
  requireRestorable(disk, backup, undo);

  const writes = options.apply && (pathExists(disk, manifest.directory) || leavesNothing(manifest));
  const volume = writes ? lockVolumeOf(disk, manifest, undo) : null;

  // Without its last copy, the log directory looks like a mount point. A rerun after a kill then needs the record.
  const beforeRemoval = (): void => {
    const root = logRootOfCopy(manifest.directory);
    if (options.record && mayBeUnmounted(disk, entry, manifest, root))
      recordUndo(disk, entry, options.record, [undoneChangeOf(backup)], root);
  };
  return restoreEntry(disk, volume, entry, manifest, { ...hooks, beforeRemoval });
}

/** Locks the log directory of an entry's copy for the rest of the session. */
export function lockVolumeOf(
  disk: Disk,
  { directory, walPaths, node }: Manifest,
  { options, session }: Undo,
): LockedVolume {
  const root = logRootOfCopy(directory);
  const volume = session.open({ ...walPaths, node: null, root });
  if (node !== null) volume.watch({ node });
  volume.watch(
    walPathsAt(disk, root, [...(options.names?.nodes ?? []), ...(options.knownNodes ?? [])]),
  );
  return volume;
}

/** @throws RefusedError `ENOCOPY`, `ELINK`, `EFORMAT` */
function requireRestorable(disk: Disk, backup: FoundEntry, { options, mountedRoots }: Undo): void {
  requireCopy(disk, backup, mountedRoots);
  if (options.ignoreFormat !== true) checkFormat(disk, logRootOfCopy(backup.manifest.directory));
}

/**
 * Verifies that the directory in the untrusted manifest is a segment copy. Every truncation leaves
 * a log file or a fence marker. Only a copy that was created or removed as a whole may have neither.
 *
 * @throws RefusedError `ENOCOPY`, `ELINK`
 */
function requireCopy(disk: Disk, { entry, manifest }: FoundEntry, mountedRoots: Set<string>): void {
  const { directory, segment } = manifest;
  const isNamed = isCopyName(segment);
  const root = logRootOfCopy(directory);
  // Asked before the copy is deleted, so that the later entries of this volume find it mounted too.
  const isRootMounted = isMountedOnce(disk, root, mountedRoots);
  const wasRemoved = leavesNothing(manifest) && isNamed && isRootMounted;
  if (!pathExists(disk, directory)) {
    const isUnexplained = leavesNothing(manifest)
      ? !wasRemoved
      : !isRootMounted && mayBeUnmounted(disk, entry, manifest, root);
    if (isUnexplained) throw unmountedVolume(directory, 'this entry needs no undo');
    return;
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

/**
 * A missing copy proves an undo only on its volume, because a bare mount point lacks it too. An undo that deletes
 * the only copy also leaves an empty log directory, but that one still has the stamp in the manifest.
 */
function isVolumePresent(disk: Disk, manifest: Manifest, { mountedRoots }: Undo): boolean {
  const root = logRootOfCopy(manifest.directory);
  return isMountedOnce(disk, root, mountedRoots) || hasLogStamp(disk, manifest, root);
}

function isMountedOnce(disk: Disk, root: string, mountedRoots: Set<string>): boolean {
  if (!mountedRoots.has(root) && isMounted(disk, root)) mountedRoots.add(root);
  return mountedRoots.has(root);
}
