/*
 * Records an undo in the quarantine's history. An entry gets its record once its copy is restored. The undo of
 * a plan may remove its entries, so it also stores a record in the plan's directory, before its first change.
 */
import { basename, dirname, join, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { parseJson } from '../../json/json-node.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { bestEffort, replaceFile } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { isExpected, isInvalidInput, isStorageError, orNull } from '../../errors.js';
import { withoutShard } from '../copies/log-root.js';
import { creatorOf, readManifest, type FoundEntry } from './quarantine-manifest.js';
import { isKeptPieceName, isPlanDirectory, namePart } from './quarantine-name.js';
import { RUN_FILE_LIMIT_BYTES, parseRunRecord, runDocument, type RunRecord } from './run-record.js';

export interface UndoRecord {
  readonly run: RunRecord;
  /** The IDs of the runs that made the changes. */
  readonly undid: readonly string[];
  readonly segments: readonly string[];
  /** The log directory that was restored, which may be a clone's. Releases up to 0.13.0 recorded none. */
  readonly logRoot: string | null;
}

export interface UndoneChange {
  readonly node: string | null;
  readonly segment: string;
  readonly runId: string;
}

export function undoneChangeOf({ entry, manifest }: FoundEntry): UndoneChange {
  return { node: manifest.node, segment: manifest.segment, runId: creatorOf(entry, manifest).id };
}

export function isUndoFileName(name: string): boolean {
  return /^restored\.[\w-]+(\..+)?\.json$/.test(name);
}

export function hasUndoRecord(disk: Disk, directory: string): boolean {
  return disk.readDirectory(directory).some(({ name }) => isUndoFileName(name));
}

/**
 * A full or read-only quarantine must not block an undo, so storage errors are ignored.
 *
 * @param undone at least one entry. All belong to one node.
 */
export function recordUndo(
  disk: Disk,
  directory: string,
  run: RunRecord,
  undone: readonly UndoneChange[],
  logRoot: string,
): void {
  const { node } = itemAt(undone, 0);
  const undid = [...new Set(undone.map(({ runId }) => runId))];
  const segments = [...new Set(undone.map(({ segment }) => segment))];
  // Local nodes share the directory of a plan.
  const name = `restored.${run.id}${node === null ? '' : `.${namePart(node)}`}.json`;
  const document = { ...runDocument(run), undid, segments, log_root: logRoot };
  const bytes = Buffer.from(`${JSON.stringify(document, null, 2)}\n`);
  bestEffort(() => replaceFile(disk, join(directory, name), bytes));
}

/**
 * Where an entry was undone, as seen from the log directory that is being restored. A rehearsal on a clone leaves
 * its record in the original's entry, and is `elsewhere`. An undo before the volume moved or was cloned is `here`.
 */
export function placeOfUndo(
  disk: Disk,
  entry: string,
  logRoot: string,
): 'here' | 'elsewhere' | 'nowhere' {
  const ownRoots = [logRoot, withoutShard(readManifest(disk, entry).logRoot)];
  const isHere = ({ name }: DirectoryEntry): boolean => {
    // A record that does not say where, or cannot be read, must not prevent a restore.
    const record = orNull(() => readUndoRecord(disk, join(entry, name)), isStorageError);
    return ownRoots.includes(record?.logRoot ?? logRoot);
  };

  const files = disk.readDirectory(entry).filter(({ name }) => isUndoFileName(name));
  if (files.length === 0) return 'nowhere';
  return files.some(isHere) ? 'here' : 'elsewhere';
}

/**
 * Whether an undo was killed before it wrote the record of this entry. Its rerun must write that record: after a
 * put-back, the copy matches the entry again, and only the record shows that the change is no longer in effect.
 *
 * @param entry its copy in `logRoot` is already restored.
 */
export function lacksUndoRecord(disk: Disk, entry: string, logRoot: string): boolean {
  const lacksRecord = (): boolean =>
    disk.readDirectory(entry).some(({ name }) => isKeptPieceName(name)) &&
    placeOfUndo(disk, entry, logRoot) !== 'here';
  // The entry may be another volume's, and unreadable.
  return orNull(lacksRecord, isExpected) === true;
}

/**
 * Whether the entry is that of a plan that created a copy, which an undo has deleted again. After the undo of a
 * refill, the log directory is empty or missing, although its volume is mounted.
 */
export function isUndoneRefill(disk: Disk, entry: string): boolean {
  if (!isPlanDirectory(basename(dirname(resolve(entry))))) return false;
  const { directoryMade, logRoot } = readManifest(disk, entry);
  return directoryMade && placeOfUndo(disk, entry, withoutShard(logRoot)) === 'here';
}

/** Returns `null` if the record is invalid, which must never prevent a restore. */
export function readUndoRecord(disk: Disk, path: string): UndoRecord | null {
  const text = readSmallFile(disk, path, RUN_FILE_LIMIT_BYTES).toString();
  return orNull(() => {
    const root = parseJson(path, text);
    const run = parseRunRecord(root);
    const list = (key: string): string[] =>
      [...root.field(key).elements('an array')].map((item) => item.text('text'));
    const logRoot = root.has('log_root') ? root.field('log_root').text('a path') : null;
    return run && { run, undid: list('undid'), segments: list('segments'), logRoot };
  }, isInvalidInput);
}
