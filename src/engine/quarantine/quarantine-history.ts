/*
 * Reads the history of a quarantine. There is no index that could disagree with the entries: the
 * manifest records the run that created an entry, and each run that resumes or undoes the entry's
 * change adds a file.
 */
import { basename, dirname, join } from 'node:path';
import { addTo, sumOf } from '../../basics/lists.js';
import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError, RefusedError } from '../../errors.js';
import { logRootOn } from '../copies/find-volumes.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { MANIFEST_NAME, readManifest, creatorOf, type Manifest } from './quarantine-manifest.js';
import { isEntryName, isKeptPieceName, isPlanDirectory } from './quarantine-name.js';
import { RUN_FILE_LIMIT_BYTES, parseRunFile, type StoredRun } from './run-record.js';
import { isUndoFileName, readUndoRecord, type UndoRecord } from './undo-record.js';
import { RAFT_LABEL, isRaftBackupName, readRaftBackup } from './raft-backup.js';

/** An entry is renamed with this suffix before its files are deleted. */
export const PRUNED_SUFFIX = '.pruned';

export interface StoredEntry extends Pick<
  Manifest,
  'operation' | 'createdAt' | 'node' | 'segment' | 'logRoot' | 'directory' | 'volume' | 'walPaths'
> {
  readonly entry: string;
  /** The size of the entry's files. */
  readonly bytes: number;
  /** The ID of the plan that created the entry, if the entry is in the plan's subdirectory. */
  readonly plan: string | null;
  readonly creator: StoredRun;
  readonly resumedBy: readonly StoredRun[];
  /** When an undo stored each piece with removed records, as ISO 8601. */
  readonly keptAt: readonly string[];
}

export interface StoredUndo extends UndoRecord {
  readonly path: string;
  readonly plan: string | null;
  /** The entry that contains the record; `null` if the undo removed its entries. */
  readonly entry: string | null;
}

export interface History {
  readonly entries: StoredEntry[];
  readonly undos: StoredUndo[];
  /** Entries without a manifest. */
  readonly unfinished: string[];
  /** Directories that an interrupted prune left behind. */
  readonly partlyPruned: string[];
  readonly errors: Problem[];
}

export function resumeFileName(id: string): string {
  return `resumed.${id}.json`;
}

export function isResumeFileName(name: string): boolean {
  return /^resumed\.[\w-]+\.json$/.test(name);
}

export function runsOf({ creator, resumedBy }: StoredEntry): StoredRun[] {
  return [creator, ...resumedBy];
}

/**
 * Finds the entries in quarantines and their plan subdirectories. Follows no symlink below them.
 *
 * @throws InvalidInputError if a quarantine is not a directory.
 */
export async function readHistory(disk: Disk, quarantines: readonly string[]): Promise<History> {
  const history: History = { entries: [], undos: [], unfinished: [], partlyPruned: [], errors: [] };
  const visit = async (directory: string, plan: string | null): Promise<void> => {
    const children = orProblem(directory, history.errors, () => disk.readDirectory(directory));
    orProblem(directory, history.errors, () =>
      history.undos.push(...readUndos(disk, directory, children ?? [], { plan, entry: null })),
    );
    for (const { name, kind, utf8 } of children ?? []) {
      if (kind !== 'directory' || !utf8) continue;
      await yieldToEventLoop();
      const path = join(directory, name);
      if (plan === null && isPlanDirectory(name)) await visit(path, name);
      else if (name.endsWith(PRUNED_SUFFIX) && isEntryName(basename(name, PRUNED_SUFFIX)))
        history.partlyPruned.push(path);
      else if (plan !== null && isRaftBackupName(name))
        orProblem(path, history.errors, () => {
          const entry = readRaftEntry(disk, path, plan);
          if (entry) history.entries.push(entry);
          else history.unfinished.push(path);
        });
      else if (isEntryName(name))
        orProblem(path, history.errors, () => {
          const files = disk.readDirectory(path);
          history.undos.push(...readUndos(disk, path, files, { plan, entry: path }));
          const entry = readEntry(disk, path, files, plan);
          if (entry) history.entries.push(entry);
          else history.unfinished.push(path);
        });
    }
  };
  for (const path of quarantines) {
    if (realDirectory(disk, path) === null)
      throw new InvalidInputError(
        `${path}: expected a quarantine, found no directory. Give its path, or the volumes of the nodes`,
        'ENOENT',
      );
    await visit(path, null);
  }
  return history;
}

function readUndos(
  disk: Disk,
  directory: string,
  children: readonly DirectoryEntry[],
  place: Pick<StoredUndo, 'plan' | 'entry'>,
): StoredUndo[] {
  return children.flatMap(({ name, kind }) => {
    if (kind !== 'file' || !isUndoFileName(name)) return [];
    const path = join(directory, name);
    const record = readUndoRecord(disk, path);
    return record ? { ...record, ...place, path } : [];
  });
}

function readRaftEntry(disk: Disk, entry: string, plan: string): StoredEntry | null {
  const backup = readRaftBackup(disk, entry);
  if (!backup?.run) return null;
  const { run, node, directory, volume, bytes } = backup;
  const facts = { operation: 'repair', createdAt: run.startedAt, segment: RAFT_LABEL };
  // Version 0.2.0 recorded only `VOLUME/ra/NODE`.
  const logRoot = backup.logRoot ?? logRootOn(disk, dirname(dirname(directory)));
  const source = { node, logRoot, directory, volume };
  return { ...facts, ...source, bytes, entry, plan, creator: run, resumedBy: [], keptAt: [] };
}

/** Returns `null` if the entry has no manifest. */
function readEntry(
  disk: Disk,
  entry: string,
  children: readonly DirectoryEntry[],
  plan: string | null,
): StoredEntry | null {
  const manifestFile = children.find(({ name }) => name === MANIFEST_NAME);
  if (!manifestFile) return null;
  if (manifestFile.kind !== 'file')
    throw new RefusedError('ELINK', `${entry}: refused, ${MANIFEST_NAME} is not a regular file`);
  const manifest = readManifest(disk, entry);
  const names = children.flatMap(({ name, kind, utf8 }) => (kind === 'file' && utf8 ? name : []));
  const resumedBy = names.filter(isResumeFileName).flatMap((name) => {
    const path = join(entry, name);
    return parseRunFile(path, readSmallFile(disk, path, RUN_FILE_LIMIT_BYTES).toString()) ?? [];
  });
  const bytes = sumOf(names, (name) => disk.lstat(join(entry, name)).size);
  const keptAt = names.filter(isKeptPieceName).map((name) => {
    const { mtimeNs } = disk.lstat(join(entry, name));
    return new Date(Number(mtimeNs / 1_000_000n)).toISOString();
  });
  const { operation, createdAt, node, segment, logRoot, directory, volume, walPaths } = manifest;
  const source = { node, logRoot, directory, volume, walPaths };
  const creator = creatorOf(entry, manifest);
  return {
    entry,
    operation,
    createdAt,
    segment,
    ...source,
    bytes,
    plan,
    creator,
    resumedBy,
    keptAt,
  };
}

export function runIdsOf({ entries, undos }: History): Set<string> {
  return new Set([...entries.flatMap(runsOf), ...undos.map(({ run }) => run)].map(({ id }) => id));
}

/** @throws InvalidInputError if one of the runs is not recorded. */
export function requireRuns(history: History, ids: readonly string[]): void {
  const storedIds = runIdsOf(history);
  const missingId = ids.find((id) => !storedIds.has(id));
  // An unreadable entry may record the run. Its own error is more useful.
  if (missingId !== undefined && history.errors.length === 0) throw unknownRun(missingId);
}

export function unknownRun(id: string): InvalidInputError {
  return new InvalidInputError(
    `--run ${id}: expected a run in the quarantine, found none with this ID (see malachi quarantine list)`,
  );
}

/** Selects the entries of some runs and of every interrupted run that they resumed. */
export function entriesToUndo({ entries }: History, ids: readonly string[]): StoredEntry[] {
  const creatorsByResumer = new Map<string, string[]>();
  for (const { creator, resumedBy } of entries)
    for (const { id } of resumedBy) addTo(creatorsByResumer, id, creator.id);

  const selected = new Set(ids);
  // The loop also visits the IDs that it adds.
  for (const id of selected)
    for (const creatorId of creatorsByResumer.get(id) ?? []) selected.add(creatorId);
  return entries.filter(({ creator }) => selected.has(creator.id));
}
