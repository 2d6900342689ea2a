/*
 * The one rule for free space. A change is described as a sequence of allocations and releases. Each file
 * system must have room for the peak of its part of that sequence.
 */
import { join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { PresentFile } from '../copies/copy-directory.js';
import { deviceOf, existingAncestor } from '../quarantine/quarantine-durability.js';
import { requireSidecarSizes, type CopyToBackUp } from '../quarantine/quarantine-entry.js';
import { orProblem, toProblem, type Problem } from '../runtime/problem.js';
import type { CurrentRun } from '../quarantine/current-run.js';

/** Assumed allocation unit. */
const BLOCK_BYTES = 4096;
/** A quarantine entry's directories and manifest: a fixed amount plus an amount per file. */
const ENTRY_BYTES = 16384;
const ENTRY_BYTES_PER_FILE = 1024;
/** An intent marker can list every file of the copy. */
const MARKER_BYTES_PER_FILE = 256;

/** An allocation on the file system of `path`, or a release if `bytes` is negative. */
export interface SpaceNeed {
  readonly path: string;
  readonly bytes: number;
  /** Another quarantine would take this allocation with it. */
  readonly isBackup?: boolean;
}

/** What a change does to one file. */
export interface FileWrite {
  readonly name: string;
  /** The prefix that stays in place. 0 if the file is replaced or removed. */
  readonly leftBytes: number;
  /** The bytes that have yet to be written after the prefix. */
  readonly newBytes: number;
  /** Set if a prepared file has yet to be created: the bytes in it that are discarded afterwards. */
  readonly scratchBytes?: number;
}

export interface FileSystemSpace {
  readonly device: string;
  /** A directory on the file system. */
  readonly path: string;
  readonly freeBytes: number;
  readonly neededBytes: number;
  /** The need if the quarantine were on another file system. */
  readonly withoutBackups: number;
}

type Copy = Pick<CopyToBackUp, 'directory' | 'presentFiles'>;

/** Describes a change whose prepared file, if it has one, already exists. */
export function writeOf(change: FileChange): FileWrite {
  const { name } = change;
  switch (change.kind) {
    case 'cut':
      return { name, leftBytes: change.keepBytes, newBytes: 0 };
    case 'append':
      return { name, leftBytes: change.keepBytes, newBytes: change.bytes - change.keepBytes };
    case 'write':
      return { name, leftBytes: 0, newBytes: change.bytes.length };
    case 'replace':
    case 'remove':
      return { name, leftBytes: 0, newBytes: 0 };
  }
}

/**
 * Lists the needs of one change to a copy, including its backup and its intent marker.
 *
 * @throws StorageError `EFBIG` if a sidecar is too large to back up.
 */
export function spaceForChange(
  disk: Disk,
  copy: Copy,
  writes: readonly FileWrite[],
  {
    quarantine,
    run,
  }: { readonly quarantine: string | null; readonly run?: CurrentRun | undefined },
): SpaceNeed[] {
  if (writes.length === 0) return [];
  const { directory: path, presentFiles } = copy;
  if (quarantine !== null) requireSidecarSizes(copy);
  const fileOf = new Map(presentFiles.map((file) => [file.name, file]));
  const fileCount = new Set([...fileOf.keys(), ...writes.map(({ name }) => name)]).size;
  let [added, released, backup] = [0, 0, 0];
  let temporary = occupied(MARKER_BYTES_PER_FILE * fileCount) + BLOCK_BYTES;
  // Preparing can create the directory and its parent.
  if (writes.some(({ scratchBytes }) => scratchBytes !== undefined)) temporary += 2 * BLOCK_BYTES;
  for (const { name, leftBytes, newBytes, scratchBytes = 0 } of writes) {
    added += occupied(newBytes);
    temporary += occupied(scratchBytes);
    const file = fileOf.get(name);
    if (!file) continue;
    const end = quarantine === null ? file.sizeBytes : backupEnd(disk, path, file, leftBytes);
    backup += occupied(Math.max(0, end - leftBytes));
    // A hard-linked file keeps its blocks, and is copied before a change in place.
    if (file.linkCount <= 1) released += Math.max(0, occupied(end) - occupied(leftBytes));
    else if (leftBytes > 0) added += occupied(file.sizeBytes);
  }
  const entry = Math.max(ENTRY_BYTES, 2 * JSON.stringify(run?.record ?? null).length);
  backup += occupied(entry + ENTRY_BYTES_PER_FILE * fileCount);
  return [
    { path, bytes: added + temporary },
    ...(quarantine === null ? [] : [{ path: quarantine, bytes: backup, isBackup: true }]),
    { path, bytes: -(released + temporary) },
  ];
}

/** The quarantine does not store blank tails. */
function backupEnd(disk: Disk, directory: string, file: PresentFile, leftBytes: number): number {
  if (file.kind !== 'log' || file.sizeBytes <= leftBytes) return file.sizeBytes;
  return withFile(disk, join(directory, file.name), (source) =>
    writtenEnd(new TolerantSource(source), leftBytes),
  );
}

/** Rounds a size up to whole blocks. */
export function occupied(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

/** @param needs in the order in which they arise. Their paths need not exist. */
export function measureSpace(disk: Disk, needs: readonly SpaceNeed[]): FileSystemSpace[] {
  const located = needs.map((need) => ({ ...need, path: existingAncestor(disk, need.path) }));
  const byDevice = Map.groupBy(located, ({ path }) => deviceOf(disk, path));
  return [...byDevice].map(([device, own]) => {
    const { path } = itemAt(own, 0);
    const withoutBackups = peakOf(own.filter(({ isBackup }) => isBackup !== true));
    const freeBytes = disk.freeBytes(path);
    return { device, path, freeBytes, neededBytes: peakOf(own), withoutBackups };
  });
}

export function peakOf(needs: readonly SpaceNeed[]): number {
  let [used, peak] = [0, 0];
  for (const { bytes } of needs) peak = Math.max(peak, (used += bytes));
  return peak;
}

/** Returns an error for each file system that is too full. */
export function shortagesOf(spaces: readonly FileSystemSpace[], purpose: string): StorageError[] {
  return spaces.flatMap(({ path, freeBytes, neededBytes, withoutBackups }) => {
    if (neededBytes <= freeBytes) return [];
    const shortage = `${neededBytes} bytes are needed ${purpose}, ${freeBytes} are free`;
    const prune =
      `Free ${neededBytes - freeBytes} more bytes on this file system, plus a margin for its own metadata, ` +
      'for example by enlarging it, or by deleting older backups with malachi quarantine prune';
    const move =
      withoutBackups <= freeBytes ? ', or use --quarantine DIR on another file system' : '';
    return new StorageError('ENOSPC', path, `${path}: ${shortage}. ${prune}${move}`);
  });
}

/** @throws StorageError `ENOSPC` if the change to one copy does not fit. */
export function requireSpace(disk: Disk, needs: readonly SpaceNeed[]): void {
  const [shortage] = shortagesOf(measureSpace(disk, needs), 'to change this copy');
  if (shortage) throw shortage;
}

/** Reports the file systems that are too full for all the changes that a dry run has found. */
export function forecastSpace(disk: Disk, needs: readonly SpaceNeed[]): Problem[] {
  const problems: Problem[] = [];
  if (needs.length === 0) return problems;
  orProblem(itemAt(needs, 0).path, problems, () => {
    for (const error of shortagesOf(measureSpace(disk, needs), 'for all changes'))
      problems.push(toProblem(error.path, error));
  });
  return problems;
}
