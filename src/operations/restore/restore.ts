import { dirname, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { isThere, requireRoom } from '../../disk/durable.js';
import { RefusedError, unlessMissing } from '../../errors.js';
import { parseLogName } from '../../format/layout/names.js';
import { orderUndoing, type FileUndo } from '../../policy/changes/copy-change.js';
import { undoChange, type WriteOptions } from '../../engine/commit/change-copy.js';
import { listForChange, type PresentFile } from '../../engine/copies/copy-directory.js';
import {
  fileStates,
  requireWholeEntry,
  type FileStates,
  type FileState,
} from '../../engine/quarantine/file-states.js';
import {
  isUntouched,
  logsBefore,
  wasEmpty,
  type Manifest,
  type ManifestFile,
} from '../../engine/quarantine/quarantine-manifest.js';
import { removeNotes, begunWith } from '../../engine/commit/work-notes.js';

/** One file that comes back, or goes because it was not there. */
export interface RestoredFile {
  readonly name: string;
  readonly change: 'extended' | 'created' | 'replaced' | 'removed';
  /** Its size once it is as it was; `null` if it goes. */
  readonly bytes: number | null;
  /** Bytes in bad sectors, which the backup lacks. They are restored as filler. */
  readonly unreadableBytes?: number;
}

export interface Restoration {
  /** Path of the quarantine entry. */
  readonly entry: string;
  readonly node: string | null;
  readonly segment: string;
  readonly directory: string;
  /** Bytes of log files that come back, blank ones included. */
  readonly restoredBytes: number;
  /** In the order in which they are put back; none where the copy is as it was already. */
  readonly files: readonly RestoredFile[];
}

/**
 * Puts a copy back as it was before the cut that an entry was made for: its log files, sidecars and markers.
 * If it is cut short, running it again finishes it, and meanwhile the copy is a log that holds every record
 * that the cut left.
 *
 * @param manifest the entry's, as `readManifest` gives it.
 * @throws RefusedError if the entry is damaged, or the copy is not as the cut left it.
 */
export function restoreEntry(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  options: WriteOptions,
): Restoration {
  requireWholeEntry(disk, entry, manifest);
  const { directory, node, segment } = manifest;
  const presentFiles = listCopy(disk, manifest);
  const states = statesOrGiveUp(disk, entry, manifest, presentFiles, options);
  const files = filesToUndo(states, presentFiles);
  const undoing = orderUndoing(
    files.map((file) => ({ ...undoOf(entry, file), report: describe(file, states.get(file)) })),
  );
  const neededBytes = roomFor(files, presentFiles);
  if (neededBytes > 0) requireRoom(disk, directory, neededBytes, 'to put it back');
  if (options.apply && isThere(disk, directory)) {
    undoChange(disk, { ...manifest, presentFiles }, entry, undoing, options);
    if (manifest.directoryMade) removeMade(disk, directory);
  }
  const restoredBytes = sumOf(logsBefore(files), ({ bytes, leftBytes }) => bytes - leftBytes);
  return {
    entry,
    node,
    segment,
    directory,
    restoredBytes,
    files: undoing.map(({ report }) => report),
  };
}

/** What is not as it was, and can be put back: of a file that the change left alone nothing was kept. */
function filesToUndo(states: FileStates, presentFiles: readonly PresentFile[]): ManifestFile[] {
  const ownStates = [...states].filter(
    ([file, state]) => state !== 'between' || !isUntouched(file),
  );
  const files = ownStates
    .filter(([, state]) => state === 'as_left' || state === 'between')
    .map(([file]) => file);
  const names = new Set(ownStates.map(([{ name }]) => name));
  const logs = new Set(files.map(({ name }) => parseLogName(name)));
  // Manifests that have come since, beside log files that are to be changed, are none of what was there.
  const newManifests = presentFiles.filter(
    ({ name, kind, baseOffset }) => kind === 'manifest' && !names.has(name) && logs.has(baseOffset),
  );
  return [...files, ...newManifests.map(({ name }) => ({ name, before: null, after: null }))];
}

function undoOf(entry: string, { name, before }: ManifestFile): FileUndo {
  if (!before) return { kind: 'remove', name };
  const { leftBytes, piece, bytes } = before;
  const piecePath = piece && join(entry, piece.file);
  return { kind: 'put_back', name, leftBytes, piecePath, sizeBytes: bytes };
}

/**
 * How the files stand. A restore that was cut short, and cannot be finished because somebody wrote to the copy
 * since, is given up: its note would bar every other command from the copy.
 */
function statesOrGiveUp(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  presentFiles: readonly PresentFile[],
  { apply }: WriteOptions,
): FileStates {
  const { directory } = manifest;
  const operations = begunWith(disk, directory, entry);
  try {
    return fileStates(disk, entry, manifest, presentFiles, operations.length > 0);
  } catch (error) {
    if (!(error instanceof RefusedError && operations.includes('restore'))) throw error;
    if (apply) removeNotes(disk, directory);
    const gives = apply ? 'is given up' : 'would be given up';
    const outcome = `the restore that was cut short ${gives}, and what was cut stays in the entry`;
    throw new RefusedError(error.code, `${error.message}; ${outcome}`);
  }
}

/** What comes back takes room, its zeros too: a node had written them. */
function roomFor(files: readonly ManifestFile[], presentFiles: readonly PresentFile[]): number {
  const growth = new Map(
    files.flatMap(({ name, before }) => (before ? [[name, before.bytes]] : [])),
  );
  for (const { name, sizeBytes } of presentFiles) {
    const bytes = growth.get(name);
    if (bytes !== undefined) growth.set(name, bytes - sizeBytes);
  }
  return sumOf(growth.values(), (bytes) => Math.max(0, bytes));
}

function listCopy(disk: Disk, manifest: Manifest): readonly PresentFile[] {
  const { logRoot, directory } = manifest;
  const presentFiles = unlessMissing(() => listForChange(disk, logRoot, directory));
  if (presentFiles) return presentFiles;
  if (wasEmpty(manifest)) return [];
  const advice = `if the log directory has moved, add --node ${manifest.node ?? 'NAME'}=DIR`;
  throw new RefusedError(
    'EOUTDATED',
    `${directory}: refused, the copy is not there any more; ${advice}`,
  );
}

/** Takes away a directory that a repair made; what somebody else put into it stays. */
function removeMade(disk: Disk, directory: string): void {
  if (!isThere(disk, directory) || disk.readDirectory(directory).length > 0) return;
  disk.removeDirectory(directory);
  disk.syncDirectory(dirname(directory));
}

function describe(file: ManifestFile, state: FileState | undefined): RestoredFile {
  const { name, before, after } = file;
  if (!before) return { name, change: 'removed', bytes: null };
  const isThere = after !== null || state === 'between';
  const change = before.leftBytes > 0 ? 'extended' : isThere ? 'replaced' : 'created';
  const holes = before.piece?.holes;
  return {
    name,
    change,
    bytes: before.bytes,
    ...(holes && { unreadableBytes: sumOf(holes, ({ bytes }) => bytes) }),
  };
}
