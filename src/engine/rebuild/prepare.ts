import { dirname, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import {
  attempt,
  createFile,
  isThere,
  makeDirectoryForOwner,
  requireRoom,
} from '../../disk/durable.js';
import { RefusedError, isMediaError, orNull, unlessMissing } from '../../errors.js';
import {
  FENCE_MARKER,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SETTLED_MARKER,
  SIDECAR_SUFFIX,
  fileStem,
  shardOf,
} from '../../format/layout/names.js';
import { DEFAULT_INDEX_INTERVAL, SIDECAR_ENTRY_BYTES } from '../../format/sidecar/sidecar.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { CopyMend, MendFile, SeenFile } from '../../policy/model/repair-plan.js';
import { READY_SUFFIX, removeLeftOvers } from '../commit/take-steps.js';
import { listForChange, type PresentFile } from '../copies/copy-directory.js';
import { digestOf, hasDigest } from '../quarantine/file-pieces.js';
import { withWholePieces } from '../quarantine/whole-pieces.js';
import { verifyLogFileSteps, writeLogFileSteps, type VerifiedFile } from './new-log-file.js';

/** A copy whose new files stand ready beside the old ones, whole and durable, under names that no node looks at. */
export interface PreparedMend {
  readonly plan: CopyMend;
  /** The copy's files as they are. */
  readonly presentFiles: readonly PresentFile[];
  readonly changes: readonly FileChange[];
  /** This run made the copy's directory. An empty one that was there may be a node's as well as a killed run's. */
  readonly directoryMade: boolean;
}

/** Room is given out in blocks, to a small file one, and to the directory for names that it has no room for. */
const BLOCK_BYTES = 4096;

/**
 * Makes all new files of a copy ready, and verifies every one from the disk, also those that stay. The copy is
 * as it was until `applyMend`: after an error nothing of this is left. Yields the bytes of each step.
 *
 * @throws RefusedError `ELINK`, `EBADNAME`; `EOUTDATED` if the copy or a source has changed since it was read. @throws StorageError
 */
export function* prepareMendSteps(disk: Disk, plan: CopyMend): Steps<PreparedMend> {
  requireAsSeen(disk, plan.seen);
  const { directory } = plan;
  try {
    if (shardOf(directory) !== null) makeIfMissing(disk, dirname(directory));
    const directoryMade = makeIfMissing(disk, directory);
    removeLeftOvers(disk, directory);
    const presentFiles = listForChange(disk, plan.logRoot, directory);
    requireRoom(disk, directory, sumOf(plan.files, roomOf) + 2 * BLOCK_BYTES, 'for the new files');
    const changes = yield* prepareFiles(disk, plan, presentFiles);
    disk.syncDirectory(directory);
    requireAsSeen(disk, plan.seen);
    return { plan, presentFiles, changes, directoryMade };
  } catch (error) {
    discardPrepared(disk, plan);
    throw error;
  }
}

/** Takes back what was made ready, or as much of it as there is: the copy is as it was. */
export function discardPrepared(disk: Disk, plan: CopyMend): void {
  attempt(() => {
    removeLeftOvers(disk, plan.directory);
    removeIfMade(disk, plan);
  });
}

/** Takes away the directory of a copy that was missing, if nothing came into it. */
export function removeIfMade(disk: Disk, { directory, exists }: CopyMend): void {
  if (!exists && disk.readDirectory(directory).length === 0) disk.removeDirectory(directory);
}

function makeIfMissing(disk: Disk, directory: string): boolean {
  if (isThere(disk, directory)) return false;
  makeDirectoryForOwner(disk, directory);
  disk.syncDirectory(dirname(directory));
  return true;
}

/** A log file, if it is new, and the most that its sidecars can take. */
function roomOf({ kept, bytes, sealed }: MendFile): number {
  const blocks = (size: number): number => Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
  const indexBytes = SIDECAR_ENTRY_BYTES * (1 + Math.floor(bytes / DEFAULT_INDEX_INTERVAL));
  return (kept ? 0 : blocks(bytes)) + (sealed ? blocks(indexBytes) + BLOCK_BYTES : 0);
}

function* prepareFiles(
  disk: Disk,
  { directory, files, removes, fence }: CopyMend,
  presentFiles: readonly PresentFile[],
): Steps<FileChange[]> {
  const byName = new Map(presentFiles.map((file) => [file.name, file]));
  const stays = new Set<string>();
  const changes: FileChange[] = [];
  const makeReady = (name: string, bytes: Uint8Array): void => {
    stays.add(name);
    const digest = { bytes: bytes.length, sha256: digestOf(bytes) };
    if (
      byName.has(name) &&
      orNull(() => hasDigest(disk, join(directory, name), digest), isMediaError)
    )
      return;
    createFile(disk, join(directory, name + READY_SUFFIX), bytes, join(directory, name));
    changes.push({ kind: 'replace', name, ...digest });
  };
  for (const file of files) {
    stays.add(file.name);
    const { sidecar, manifest, ...digest } = yield* prepareLogFile(disk, directory, file);
    if (!file.kept) changes.push({ kind: 'replace', name: file.name, ...digest });
    const stem = fileStem(file.baseOffset);
    const index = stem + SIDECAR_SUFFIX;
    const seal = stem + SEALED_SUFFIX;
    const vouches = stem + MANIFEST_SUFFIX;
    if (file.sealed) {
      makeReady(index, sidecar);
      makeReady(seal, new Uint8Array(0));
      if (byName.has(vouches)) makeReady(vouches, manifest);
    } else if (file.kept) {
      stays.add(seal).add(vouches);
      if (!file.badIndex) stays.add(index);
    }
  }
  if (fence) makeReady(FENCE_MARKER, new Uint8Array(0));
  for (const { name, kind } of presentFiles) {
    const isOfFile = kind !== 'fence' && kind !== 'settled';
    if (isOfFile && !stays.has(name)) changes.push({ kind: 'remove', name });
  }
  // It vouches for what the copy held.
  const isChanged = changes.length > 0 || removes.includes(SETTLED_MARKER);
  if (isChanged && byName.has(SETTLED_MARKER)) {
    changes.push({ kind: 'remove', name: SETTLED_MARKER });
  }
  return changes;
}

function prepareLogFile(disk: Disk, directory: string, file: MendFile): Steps<VerifiedFile> {
  const path = join(directory, file.name);
  return file.kept
    ? verifyLogFileSteps(disk, path, file)
    : writeLogFileSteps(disk, path + READY_SUFFIX, path, file);
}

/** @throws RefusedError `EOUTDATED` if a file is not as it was when it was read. */
function requireAsSeen(disk: Disk, files: readonly SeenFile[]): void {
  const view = withWholePieces(disk);
  for (const file of files) {
    if (isAsSeen(view, file)) continue;
    throw new RefusedError('EOUTDATED', `${file.path} was changed since it was read: run it again`);
  }
}

function isAsSeen(disk: Disk, { path, storedBytes, mtimeNs, identity }: SeenFile): boolean {
  const now = unlessMissing(() => disk.stat(path));
  return now?.size === storedBytes && now.mtimeNs === mtimeNs && now.identity === identity;
}
