import { dirname, join } from 'node:path';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, createFile, pathExists } from '../../disk/durable.js';
import { RefusedError, isMediaError, orNull, unlessMissing } from '../../errors.js';
import {
  FENCE_MARKER,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SETTLED_MARKER,
  SIDECAR_SUFFIX,
  fileStem,
  parseLogName,
  shardOf,
} from '../../format/layout/names.js';
import { manifestToLeave } from '../../format/sidecar/file-manifest.js';
import { DEFAULT_INDEX_INTERVAL, SIDECAR_ENTRY_BYTES } from '../../format/sidecar/sidecar.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import type { CopyRebuild, FileRebuild, SeenFile } from '../../policy/segment/model/rebuild.js';
import { PREPARED_SUFFIX, removeTemporaryFiles } from '../commit/apply-file-changes.js';
import type { ChangeOptions } from '../commit/change-copy.js';
import { requireSpace, spaceForChange, type SpaceNeed } from '../commit/space.js';
import { listForChange, presentFile, type PresentFile } from '../copies/copy-directory.js';
import { makeIfMissing } from '../copies/copy-place.js';
import { digestOf, hasDigest } from '../quarantine/file-pieces.js';
import { withPaddedBackups } from '../quarantine/padded-backups.js';
import { findManifest } from '../reading/check-manifest.js';
import { verifyLogFileSteps, writeLogFileSteps, type VerifiedFile } from './new-log-file.js';

/** A copy whose replacement files are verified and fsynced, under names that nodes ignore. */
export interface PreparedRepair {
  readonly rebuild: CopyRebuild;
  /** The copy's current files. */
  readonly presentFiles: readonly PresentFile[];
  readonly changes: readonly FileChange[];
  /** This run created the directory. An existing empty directory could belong to a node. */
  readonly directoryMade: boolean;
}

/**
 * Writes a copy's replacement files and verifies all log files, including unchanged ones. The copy
 * is not modified until `applyRepair`, and an error removes the prepared files. Yields the bytes
 * processed in each step.
 *
 * @throws RefusedError `ELINK`, `EBADNAME`, or `EOUTDATED` if the copy or a source has changed.
 * @throws StorageError
 */
export function* prepareRepairSteps(
  disk: Disk,
  rebuild: CopyRebuild,
  options: ChangeOptions = { quarantine: null },
): Interruptible<PreparedRepair> {
  requireSourcesUnchanged(disk, rebuild.seen);
  const { directory } = rebuild;
  try {
    if (pathExists(disk, directory)) removeTemporaryFiles(disk, directory);
    requireSpace(disk, spaceToRebuild(disk, rebuild, options));
    if (shardOf(directory) !== null) makeIfMissing(disk, dirname(directory));
    const directoryMade = makeIfMissing(disk, directory);
    const presentFiles = listForChange(disk, rebuild.logRoot, directory);
    const changes = yield* prepareFiles(disk, rebuild, presentFiles);
    disk.syncDirectory(directory);
    requireSourcesUnchanged(disk, rebuild.seen);
    return { rebuild, presentFiles, changes, directoryMade };
  } catch (error) {
    discardPrepared(disk, rebuild);
    throw error;
  }
}

/** Removes any prepared files, on a best-effort basis. */
export function discardPrepared(disk: Disk, rebuild: CopyRebuild): void {
  bestEffort(() => {
    removeTemporaryFiles(disk, rebuild.directory);
    removeIfMade(disk, rebuild);
  });
}

/** Removes the directory created for a missing copy if it is still empty. */
export function removeIfMade(disk: Disk, { directory, exists }: CopyRebuild): void {
  if (!exists && disk.readDirectory(directory).length === 0) disk.removeDirectory(directory);
}

/** The sizes of the sidecars are upper bounds, because they are known only once the log file is read. */
export function spaceToRebuild(
  disk: Disk,
  { directory, files, removes }: CopyRebuild,
  options: ChangeOptions,
): SpaceNeed[] {
  const sizes = new Map([FENCE_MARKER, SETTLED_MARKER, ...removes].map((name) => [name, 0]));
  for (const baseOffset of removes.flatMap((name) => parseLogName(name) ?? []))
    for (const suffix of [SIDECAR_SUFFIX, MANIFEST_SUFFIX, SEALED_SUFFIX])
      sizes.set(fileStem(baseOffset) + suffix, 0);
  for (const { name, baseOffset, kept, sealed, bytes, storedBytes = bytes } of files) {
    const entries = 1 + Math.floor(storedBytes / DEFAULT_INDEX_INTERVAL);
    if (!kept) sizes.set(name, storedBytes);
    sizes.set(fileStem(baseOffset) + SIDECAR_SUFFIX, sealed ? SIDECAR_ENTRY_BYTES * entries : 0);
    sizes.set(fileStem(baseOffset) + MANIFEST_SUFFIX, sealed ? 1 : 0);
    if (sealed) sizes.set(fileStem(baseOffset) + SEALED_SUFFIX, 0);
  }
  const writes = [...sizes].map(([name, newBytes]) => ({
    name,
    leftBytes: 0,
    newBytes,
    scratchBytes: 0,
  }));
  const presentFiles = writes.flatMap(
    ({ name }) => unlessMissing(() => presentFile(disk, directory, name)) ?? [],
  );
  return spaceForChange(disk, { directory, presentFiles }, writes, options);
}

function* prepareFiles(
  disk: Disk,
  { directory, files, removes, fence }: CopyRebuild,
  presentFiles: readonly PresentFile[],
): Interruptible<FileChange[]> {
  const byName = new Map(presentFiles.map((file) => [file.name, file]));
  const retained = new Set<string>();
  const changes: FileChange[] = [];
  const prepareSmallFile = (name: string, bytes: Uint8Array): void => {
    retained.add(name);
    const digest = { bytes: bytes.length, sha256: digestOf(bytes) };
    if (
      byName.has(name) &&
      orNull(() => hasDigest(disk, join(directory, name), digest), isMediaError)
    )
      return;
    createFile(disk, join(directory, name + PREPARED_SUFFIX), bytes, join(directory, name));
    changes.push({ kind: 'replace', name, ...digest });
  };
  for (const file of files) {
    retained.add(file.name);
    const { sidecar, summary, ...digest } = yield* prepareLogFile(disk, directory, file);
    if (!file.kept) changes.push({ kind: 'replace', name: file.name, ...digest });
    const stem = fileStem(file.baseOffset);
    const index = stem + SIDECAR_SUFFIX;
    const seal = stem + SEALED_SUFFIX;
    const manifestName = stem + MANIFEST_SUFFIX;
    if (file.sealed) {
      prepareSmallFile(index, sidecar);
      prepareSmallFile(seal, new Uint8Array(0));
      const log = { path: join(directory, file.name), sealed: true };
      const onDisk = findManifest(disk, { ...log, manifested: byName.has(manifestName) }, true);
      const manifest = onDisk && manifestToLeave(onDisk, summary);
      // No scan can rebuild a manifest that declares holes.
      if (file.holes?.length) retained.add(manifestName);
      else if (manifest) prepareSmallFile(manifestName, manifest);
    } else if (file.kept) {
      retained.add(seal).add(manifestName);
      if (!file.badIndex) retained.add(index);
    }
  }
  if (fence) prepareSmallFile(FENCE_MARKER, new Uint8Array(0));
  for (const { name, kind } of presentFiles) {
    const isOfFile = kind !== 'fence' && kind !== 'settled';
    if (isOfFile && !retained.has(name)) changes.push({ kind: 'remove', name });
  }
  if (removes.includes(FENCE_MARKER) && byName.has(FENCE_MARKER))
    changes.push({ kind: 'remove', name: FENCE_MARKER });
  // The settled marker describes the old contents, so any change invalidates it.
  const isChanged = changes.length > 0 || removes.includes(SETTLED_MARKER);
  if (isChanged && byName.has(SETTLED_MARKER)) {
    changes.push({ kind: 'remove', name: SETTLED_MARKER });
  }
  return changes;
}

function prepareLogFile(
  disk: Disk,
  directory: string,
  file: FileRebuild,
): Interruptible<VerifiedFile> {
  const path = join(directory, file.name);
  return file.kept
    ? verifyLogFileSteps(disk, path, file)
    : writeLogFileSteps(disk, path + PREPARED_SUFFIX, path, file);
}

/** @throws RefusedError `EOUTDATED` if a file changed after it was read. */
function requireSourcesUnchanged(disk: Disk, files: readonly SeenFile[]): void {
  const view = withPaddedBackups(disk);
  for (const file of files) {
    if (isUnchanged(view, file)) continue;
    throw new RefusedError(
      'EOUTDATED',
      `${file.path} changed after it was read: ${RETRY_IF_CHANGED}`,
    );
  }
}

function isUnchanged(disk: Disk, { path, storedBytes, mtimeNs, identity }: SeenFile): boolean {
  const now = unlessMissing(() => disk.stat(path));
  return now?.size === storedBytes && now.mtimeNs === mtimeNs && now.identity === identity;
}
