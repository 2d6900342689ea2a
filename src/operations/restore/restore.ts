import { basename, dirname, join, resolve } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { isMissing, isThere, removeIfThere, replaceFileWith } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { RefusedError, StorageError } from '../../errors.js';
import { parseCopyFileName } from '../../format/layout/names.js';
import type { ChangeOptions, CopyWork } from '../changes/change-copy.js';
import { changeCopy } from '../changes/change-copy.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { listForChange } from '../copies/copy-directory.js';
import { copyRange } from '../quarantine/file-pieces.js';
import type { Manifest, ManifestFile } from '../quarantine/quarantine-manifest.js';
import type { FileState } from '../quarantine/copy-state.js';
import { fileStates, requireWholeEntry } from '../quarantine/copy-state.js';
import {
  readRecoveringNote,
  readRepairingNote,
  readRestoringNote,
  readSettlingNote,
  removeNotes,
  writeRestoringNote,
} from '../changes/work-notes.js';

/** One file that comes back, or goes because it was not there. */
export interface RestoredFile {
  readonly name: string;
  readonly change: 'extended' | 'created' | 'replaced' | 'removed';
  /** Its size once it is as it was; `null` if it goes. */
  readonly bytes: number | null;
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

export interface RestoreOptions extends ChangeOptions {
  readonly apply: boolean;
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
  options: RestoreOptions,
): Restoration {
  requireWholeEntry(disk, entry, manifest);
  const { directory, node, segment } = manifest;
  const present = listCopy(disk, manifest);
  const states = statesOrGiveUp(disk, entry, manifest, present, options);
  const isDue = (state: FileState): boolean => state === 'as_left' || state === 'between';
  const changed = [...states].filter(([, state]) => isDue(state)).map(([file]) => file);
  const due = [...changed, ...newManifests(manifest, changed, present)];
  due.sort((a, b) => compareRanks(rankOf(a), rankOf(b)));
  requireRoom(disk, directory, due, present);
  if (options.apply && isThere(disk, directory)) {
    const work: CopyWork = {
      note: () => {
        if (due.length > 0) writeRestoringNote(disk, directory, disk.realPath(entry));
      },
      change: () => putBack(disk, entry, directory, due),
    };
    changeCopy(disk, { directory, logRoot: manifest.logRoot, present }, work, options);
    if (manifest.directoryMade) removeMade(disk, directory);
  }
  return {
    entry,
    node,
    segment,
    directory,
    restoredBytes: sumOf(due, (file) => lostBytes(file)),
    files: due.map((file) => describe(file, states.get(file))),
  };
}

/** Manifests that have come since, beside log files that are to be changed: they are none of what was there. */
function newManifests(
  { files }: Manifest,
  due: readonly ManifestFile[],
  present: readonly PresentFile[],
): ManifestFile[] {
  const known = new Set(files.map(({ name }) => name));
  const logs = new Set(due.map(({ name }) => logOffset(name)));
  return present
    .filter(({ name, kind, baseOffset }) => {
      return kind === 'manifest' && !known.has(name) && logs.has(baseOffset);
    })
    .map(({ name }) => ({ name, before: null, after: null }));
}

/** First offset of a log file; `null` for any other file. */
function logOffset(name: string): bigint | null {
  const parsed = parseCopyFileName(name);
  return parsed?.kind === 'log' ? parsed.baseOffset : null;
}

/**
 * How the files stand. A restore that was cut short, and cannot be finished because somebody wrote to the copy
 * since, is given up: its note would bar every other command from the copy.
 */
function statesOrGiveUp(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  present: readonly PresentFile[],
  { apply }: RestoreOptions,
): ReturnType<typeof fileStates> {
  const { directory } = manifest;
  try {
    return fileStates(disk, entry, manifest, present, wasBegun(disk, directory, entry));
  } catch (error) {
    const noted = readRestoringNote(disk, directory);
    const isGivenUp = error instanceof RefusedError && noted !== null && isSameEntry(noted, entry);
    if (!isGivenUp) throw error;
    if (apply) removeNotes(disk, directory);
    const gives = apply ? 'is given up' : 'would be given up';
    const kept = `the restore that was cut short ${gives}, and what was cut stays in the entry`;
    throw new RefusedError(error.code, `${error.message}; ${kept}`);
  }
}

/** What comes back takes room, its zeros too: a node had written them. */
function requireRoom(
  disk: Disk,
  directory: string,
  due: readonly ManifestFile[],
  present: readonly PresentFile[],
): void {
  const there = new Map(present.map(({ name, sizeBytes }) => [name, sizeBytes]));
  const more = ({ name, before }: ManifestFile): number =>
    Math.max(0, (before?.bytes ?? 0) - (there.get(name) ?? 0));
  const neededBytes = sumOf(due, (file) => more(file));
  const freeBytes = neededBytes > 0 ? disk.freeBytes(directory) : 0;
  if (freeBytes >= neededBytes) return;
  const room = `${neededBytes} bytes are needed to put it back, ${freeBytes} are free`;
  throw new StorageError('ENOSPC', directory, `${directory}: ${room}; nothing was changed`);
}

/** Whether a run on this entry, a settling or a restore, was cut short in the copy. */
function wasBegun(disk: Disk, directory: string, entry: string): boolean {
  const notes = [
    readSettlingNote(disk, directory)?.quarantine,
    readRestoringNote(disk, directory),
    readRecoveringNote(disk, directory),
    readRepairingNote(disk, directory),
  ];
  return notes.some((noted) => typeof noted === 'string' && isSameEntry(noted, entry));
}

/** By its name alone: a quarantine can be moved. */
function isSameEntry(noted: string, entry: string): boolean {
  return basename(noted) === basename(resolve(entry));
}

function listCopy(disk: Disk, manifest: Manifest): readonly PresentFile[] {
  const { logRoot, directory } = manifest;
  try {
    return listForChange(disk, logRoot, directory);
  } catch (error) {
    if (!isMissing(error)) throw error;
    if (manifest.directoryMade) return [];
    throw new RefusedError('EOUTDATED', `${directory}: refused, the copy is not there any more`);
  }
}

/**
 * Unfence first, so that the copy is never fenced above its end; then take away what the fence brought, and log
 * files that were not there, from the highest down; then bring the log back from the lowest file up, and only
 * then what points into it or vouches for it; the manifests, which say most of it, last.
 */
function rankOf({ name, before }: ManifestFile): readonly [phase: number, position: bigint] {
  const parsed = parseCopyFileName(name);
  const position = parsed?.baseOffset ?? 0n;
  if (!before) {
    if (parsed?.kind === 'log') return [2, -position];
    return [parsed?.baseOffset === null ? 0 : 1, position];
  }
  return [3 + PUT_BACK.indexOf(parsed?.kind ?? 'fence'), position];
}

const PUT_BACK = ['log', 'sidecar', 'sealed', 'settled', 'fence', 'manifest'] as const;

function compareRanks(a: readonly [number, bigint], b: readonly [number, bigint]): number {
  return a[0] - b[0] || (a[1] < b[1] ? -1 : a[1] > b[1] ? 1 : 0);
}

function putBack(
  disk: Disk,
  entry: string,
  directory: string,
  files: readonly ManifestFile[],
): void {
  let removed = false;
  for (const { name } of misleading(files)) {
    removed = removeIfThere(disk, join(directory, name)) || removed;
  }
  for (const file of files) {
    if (!file.before) {
      removed = removeIfThere(disk, join(directory, file.name)) || removed;
      continue;
    }
    if (removed) disk.syncDirectory(directory);
    removed = false;
    const bringBack = isCutFile(file) ? extend : recreate;
    bringBack(disk, entry, directory, file.name, file.before);
  }
  if (removed) disk.syncDirectory(directory);
}

/** What would say something else than its log file while that is put back: it goes before, and comes again behind it. */
function misleading(files: readonly ManifestFile[]): ManifestFile[] {
  const replaced = new Set(
    files.filter((file) => !isCutFile(file)).map(({ name }) => logOffset(name)),
  );
  return files.filter(({ name, before }) => {
    const parsed = parseCopyFileName(name);
    const isIndexOfOther = parsed?.kind === 'sidecar' && replaced.has(parsed.baseOffset);
    return before !== null && (parsed?.kind === 'manifest' || isIndexOfOther);
  });
}

/** Takes away a directory that a repair made; what somebody else put into it stays. */
function removeMade(disk: Disk, directory: string): void {
  if (!isThere(disk, directory) || disk.readDirectory(directory).length > 0) return;
  disk.removeDirectory(directory);
  disk.syncDirectory(dirname(directory));
}

type Before = NonNullable<ManifestFile['before']>;

/** Whether the file's front was left in place; one that was cut to nothing is made anew. */
function isCutFile({ name, before, after }: ManifestFile): boolean {
  const isLeft = before !== null && before.leftBytes > 0;
  return isLeft && after !== null && parseCopyFileName(name)?.kind === 'log';
}

/** Puts back what followed the bytes that the cut left in place. */
function extend(disk: Disk, entry: string, directory: string, name: string, before: Before): void {
  const fd = disk.open(join(directory, name), 'write');
  try {
    writePiece(disk, entry, before, fd);
    disk.truncate(fd, before.bytes);
    disk.sync(fd);
  } finally {
    disk.close(fd);
  }
}

function recreate(
  disk: Disk,
  entry: string,
  directory: string,
  name: string,
  before: Before,
): void {
  replaceFileWith(disk, join(directory, name), (fd) => {
    writePiece(disk, entry, before, fd);
    if (before.blankBytes > 0) disk.truncate(fd, before.bytes);
  });
}

function writePiece(disk: Disk, entry: string, { leftBytes, piece }: Before, fd: number): void {
  if (!piece) return;
  withFile(disk, join(entry, piece.file), (kept) => {
    copyRange(disk, kept, 0, piece.bytes, fd, leftBytes);
  });
}

function lostBytes({ name, before }: ManifestFile): number {
  if (!before || parseCopyFileName(name)?.kind !== 'log') return 0;
  return before.bytes - before.leftBytes;
}

function describe(file: ManifestFile, state: FileState | undefined): RestoredFile {
  const { name, before, after } = file;
  if (!before) return { name, change: 'removed', bytes: null };
  const isThere = after !== null || state === 'between';
  const change = isCutFile(file) ? 'extended' : isThere ? 'replaced' : 'created';
  return { name, change, bytes: before.bytes };
}
