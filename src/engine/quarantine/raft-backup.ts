/*
 * A plan that rebuilds a Raft directory moves the old one to `<plan>/raft.<node>/state`. The file
 * `backup.json` beside it records the run. Only `restore PLAN` puts such a backup back.
 */
import { basename, dirname, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import { parseJson } from '../../json/json-node.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists, replaceFile } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { removeTree } from '../../disk/tree.js';
import { unlessMissing, isExpected, isFull, isStorageError, orNull } from '../../errors.js';
import { isOriginal, type Rename, type VolumeMarks } from '../../policy/undo/backup-owner.js';
import { namePart, isEntryName, isPlanDirectory } from './quarantine-name.js';
import { makeQuarantine } from './quarantine-place.js';
import { parseRunRecord, runDocument, type RunRecord } from './run-record.js';
import { isOrigin, originPath } from './backup-origin.js';
import { digestOf } from './file-pieces.js';
import { hasUndoRecord, recordUndo } from './undo-record.js';
import { marksDocument, parseMarks } from './volume-marks.js';

export const RAFT_STATE = 'state';
/** Stands in for a segment's name in the history. */
export const RAFT_LABEL = '(Raft state)';
const RECORD_NAME = 'backup.json';
const SCHEMA = 'malachi.raft-backup/1';
const PREFIX = 'raft.';
const MAX_RECORD_BYTES = 16 * 1024 * 1024;

export interface RaftBackup {
  readonly run: RunRecord | undefined;
  readonly node: string;
  /** The Raft directory that was replaced. */
  readonly directory: string;
  /** The log directory whose lock protects the backup. Version 0.2.0 did not record it. */
  readonly logRoot: string | null;
  /** Earlier releases recorded none. */
  readonly volume?: VolumeMarks | undefined;
  /** The name that the plan gives the node. Earlier releases recorded none. */
  readonly newName?: string | undefined;
}

export interface RaftBackups {
  /** The entry of the directory. It may not exist. */
  readonly own: string;
  /** The entries of the same node at other paths or on other volumes, and those that an undo has left. */
  readonly others: readonly string[];
}

/**
 * Finds a node's entries in the directory of a plan. A second Raft directory gets a name with a suffix.
 * So does a plan that is applied again after its undo: the entry of the first run would make the swap look finished.
 *
 * @param logStamp that of the volume's log directory; `null` to accept any volume at the path.
 */
export function findRaftBackups(
  disk: Disk,
  planQuarantine: string,
  node: string,
  directory: string,
  logStamp: string | null,
): RaftBackups {
  const usual = join(planQuarantine, PREFIX + namePart(node));
  const suffixed = suffixedEntry(disk, usual, `${originPath(disk, directory)} ${logStamp}`);
  const isOwn = (record: RaftBackup): boolean =>
    isOrigin(disk, record.directory, directory) &&
    (logStamp === null || isOriginal(record, { copyStamp: null, logStamp }));
  const entries = raftBackupsIn(disk, planQuarantine).filter(
    (entry) => entry.replace(/~[\da-f]{8}$/, '') === usual,
  );
  const others = entries.filter((entry) => {
    const record = orNull(() => readRaftBackup(disk, entry), isExpected);
    if (record) return !isOwn(record) || isUndoneRaftBackup(disk, entry);
    return entry !== suffixed && (entry !== usual || pathExists(disk, join(entry, RAFT_STATE)));
  });
  const own = entries.find((entry) => !others.includes(entry));
  return { own: own ?? (entries.includes(usual) ? suffixed : usual), others };
}

/** The first name for a place that no undone entry has. */
function suffixedEntry(disk: Disk, usual: string, place: string): string {
  const entry = `${usual}~${digestOf(Buffer.from(place)).slice(0, 8)}`;
  return isUndoneRaftBackup(disk, entry) ? suffixedEntry(disk, usual, `${place} again`) : entry;
}

/** Whether the undo of a plan has put this backup back, and has left it for a clone of the volume. */
export function isUndoneRaftBackup(disk: Disk, entry: string): boolean {
  return orNull(() => hasUndoRecord(disk, entry), isStorageError) === true;
}

export function recordRaftUndo(disk: Disk, entry: string, run: RunRecord, logRoot: string): void {
  const backup = orNull(() => readRecord(disk, entry), isExpected);
  if (!backup?.run) return;
  const change = { node: backup.node, segment: RAFT_LABEL, runId: backup.run.id };
  recordUndo(disk, entry, run, [change], logRoot);
}

export function isRaftBackupName(name: string): boolean {
  return name.startsWith(PREFIX) && !isEntryName(name.replace(/\.pruned$/, ''));
}

/** Creates the entry, for its owner only: the backup contains password hashes. */
export function recordRaftBackup(
  disk: Disk,
  entry: string,
  { run, node, directory, logRoot, volume, newName }: RaftBackup,
): void {
  makeQuarantine(disk, entry);
  const document = {
    schema: SCHEMA,
    node,
    new_name: newName,
    directory: originPath(disk, directory),
    log_root: logRoot,
    volume: volume && marksDocument(volume),
    run: run ? runDocument(run) : null,
  };
  replaceFile(
    disk,
    join(entry, RECORD_NAME),
    Buffer.from(`${JSON.stringify(document, null, 2)}\n`),
  );
}

/** Returns `null` if the entry has no record. @throws InvalidInputError if the record is invalid. */
export function readRaftBackup(disk: Disk, entry: string): (RaftBackup & { bytes: number }) | null {
  const record = readRecord(disk, entry);
  return record && { ...record, bytes: treeBytes(disk, entry) };
}

/** The renames of the plans that have backups in a quarantine. An undone plan and an unreadable record are skipped. */
export function renamesIn(disk: Disk, quarantine: string): Rename[] {
  return raftBackupsIn(disk, quarantine).flatMap((entry) => {
    const record = orNull(() => readRecord(disk, entry), isExpected);
    if (!record?.run || isUndoneRaftBackup(disk, entry)) return [];
    const to = record.volume ? record.newName : inferNewName(disk, entry, record);
    const logStamp = record.volume?.logStamp ?? null;
    return to === undefined ? [] : { from: record.node, to, at: record.run.startedAt, logStamp };
  });
}

/**
 * Earlier releases left an entry for the directory with the new name. Unlike the entry of a failed start
 * that the plan moved aside, it has no old directory in it.
 */
function inferNewName(
  disk: Disk,
  entry: string,
  { node, directory }: RaftBackup,
): string | undefined {
  const hasState =
    orNull(() => pathExists(disk, join(entry, RAFT_STATE)), isStorageError) !== false;
  return basename(directory) === node || hasState ? undefined : basename(directory);
}

function readRecord(disk: Disk, entry: string): RaftBackup | null {
  const path = join(entry, RECORD_NAME);
  const text = unlessMissing(() => readSmallFile(disk, path, MAX_RECORD_BYTES).toString());
  if (text === null) return null;
  const root = parseJson(path, text).object('an object');
  if (root.field('schema').value !== SCHEMA) throw root.field('schema').error(`"${SCHEMA}"`);
  return {
    run: parseRunRecord(root.field('run')) ?? undefined,
    node: root.field('node').text('the name of a node'),
    directory: root.field('directory').text('a path'),
    logRoot: root.has('log_root') ? root.field('log_root').text('a path') : null,
    newName: root.has('new_name') ? root.field('new_name').text('the name of a node') : undefined,
    ...parseMarks(root),
  };
}

function treeBytes(disk: Disk, path: string): number {
  const { kind, size } = disk.lstat(path);
  if (kind !== 'directory') return size;
  return sumOf(disk.readDirectory(path), ({ name }) => treeBytes(disk, join(path, name)));
}

/** Renames the old directory first, so that an interruption leaves no partial backup. */
export function removeRaftBackup(disk: Disk, entry: string): void {
  if (!pathExists(disk, entry)) return;
  const [state, garbage] = [join(entry, RAFT_STATE), join(entry, `${RAFT_STATE}.tmp`)];
  unlessMissing(() => removeTree(disk, garbage));
  // The new name can need a block. A partial backup is harmless, because an undo verifies its digest.
  if (pathExists(disk, state) && orNull(() => disk.rename(state, garbage), isFull) === null)
    removeTree(disk, state);
  disk.syncDirectory(entry);
  // A prune never deletes an entry without a record, so the record must outlive the data.
  if (unlessMissing(() => removeTree(disk, garbage)) !== null) disk.syncDirectory(entry);
  removeTree(disk, entry);
  disk.syncDirectory(dirname(entry));
}

/** Lists the Raft backups in a quarantine or in the directory of one plan. */
export function raftBackupsIn(disk: Disk, directory: string): string[] {
  const children = orNull(() => disk.readDirectory(directory), isStorageError) ?? [];
  return children.flatMap(({ name, kind }) => {
    if (kind !== 'directory') return [];
    if (isPlanDirectory(name)) return raftBackupsIn(disk, join(directory, name));
    return isRaftBackupName(name) ? join(directory, name) : [];
  });
}
