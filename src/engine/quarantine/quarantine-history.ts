/*
 * Reads the history of a quarantine. There is no index that could disagree with the entries: the
 * manifest records the run that created an entry, and each run that resumes the entry's change adds
 * a file to the entry. Earlier releases ignore both.
 */
import { basename, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError, RefusedError } from '../../errors.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { digestOf } from './file-pieces.js';
import { MANIFEST_NAME, readManifest, type Manifest } from './quarantine-manifest.js';
import { isEntryName } from './quarantine-name.js';
import { parseRunFile, runId, type RunRecord } from './run-record.js';

/** An entry is renamed with this suffix before its files are deleted. */
export const PRUNED_SUFFIX = '.pruned';
const RUN_FILE_LIMIT_BYTES = 16 * 1024 * 1024;

/** Only the ID and the time are available for an entry from an earlier release. */
export type StoredRun = {
  readonly [Key in keyof RunRecord]:
    RunRecord[Key] | (Key extends 'id' | 'startedAt' ? never : null);
};

export interface StoredEntry extends Pick<
  Manifest,
  'operation' | 'createdAt' | 'node' | 'segment' | 'directory'
> {
  readonly entry: string;
  /** The size of the entry's files. */
  readonly bytes: number;
  /** The ID of the plan that created the entry, if the entry is in the plan's subdirectory. */
  readonly plan: string | null;
  readonly creator: StoredRun;
  readonly resumedBy: readonly StoredRun[];
}

export interface History {
  readonly entries: StoredEntry[];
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

/** Whether a subdirectory of a quarantine is named after a plan. */
export function isPlanDirectory(name: string): boolean {
  return /^[\da-f]{16}$/.test(name);
}

/** An entry that records no run counts as a run of its own, with an ID derived from its name. */
export function creatorOf(entry: string, { run, createdAt }: Manifest): StoredRun {
  if (run) return run;
  const id = runId(createdAt, digestOf(Buffer.from(basename(entry))).slice(0, 6));
  return { id, startedAt: createdAt, user: null, host: null, command: null, sources: null };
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
  const history: History = { entries: [], unfinished: [], partlyPruned: [], errors: [] };
  const visit = async (directory: string, plan: string | null): Promise<void> => {
    const children = orProblem(directory, history.errors, () => disk.readDirectory(directory));
    for (const { name, kind, utf8 } of children ?? []) {
      if (kind !== 'directory' || !utf8) continue;
      await yieldToEventLoop();
      const path = join(directory, name);
      if (plan === null && isPlanDirectory(name)) await visit(path, name);
      else if (name.endsWith(PRUNED_SUFFIX) && isEntryName(basename(name, PRUNED_SUFFIX)))
        history.partlyPruned.push(path);
      else if (isEntryName(name))
        orProblem(path, history.errors, () => {
          const entry = readEntry(disk, path, plan);
          if (entry) history.entries.push(entry);
          else history.unfinished.push(path);
        });
    }
  };
  for (const path of quarantines) {
    if (realDirectory(disk, path) === null)
      throw new InvalidInputError(`${path}: expected a quarantine, found no directory`, 'ENOENT');
    await visit(path, null);
  }
  return history;
}

/** Returns `null` if the entry has no manifest. */
function readEntry(disk: Disk, entry: string, plan: string | null): StoredEntry | null {
  const children = disk.readDirectory(entry);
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
  const { operation, createdAt, node, segment, directory } = manifest;
  const creator = creatorOf(entry, manifest);
  return { entry, operation, createdAt, node, segment, directory, bytes, plan, creator, resumedBy };
}

/** @throws InvalidInputError if no entry records one of the runs. */
export function requireRuns({ entries, errors }: History, ids: readonly string[]): void {
  const storedIds = new Set(entries.flatMap(runsOf).map(({ id }) => id));
  const missingId = ids.find((id) => !storedIds.has(id));
  // An unreadable entry may record the run. Its own error is more useful.
  if (missingId === undefined || errors.length > 0) return;
  throw new InvalidInputError(
    `--run ${missingId}: expected a run in the quarantine, found none with this ID (see malachi quarantine list)`,
  );
}

/** Selects the entries of some runs and of every interrupted run that they resumed. */
export function entriesToUndo({ entries }: History, ids: readonly string[]): StoredEntry[] {
  const selected = new Set(ids);
  // The loop also visits the IDs that it adds.
  for (const id of selected)
    for (const entry of entries)
      if (entry.resumedBy.some((run) => run.id === id)) selected.add(entry.creator.id);
  return entries.filter(({ creator }) => selected.has(creator.id));
}
