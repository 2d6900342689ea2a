import { join } from 'node:path';
import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import {
  TEMPORARY_SUFFIX,
  removeIfExists,
  replaceFile,
  truncateFile,
  replaceFileWith,
  writeAndClose,
} from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { LOG_SUFFIX } from '../../format/layout/names.js';
import type { ChangeStep, PutBack } from '../../policy/changes/copy-change.js';
import { copyRange } from '../quarantine/file-pieces.js';
import { breakHardLink, isInPlace } from './linked-files.js';

/**
 * Applies file changes in order, making each durable before the next. Rerunning after an
 * interruption gives the same result.
 *
 * @throws StorageError, leaving the earlier changes applied.
 */
export function applyFileChanges(
  disk: Disk,
  directory: string,
  steps: readonly ChangeStep[],
): void {
  // Set while an unlink is not yet fsynced and could be undone by a power failure.
  let isPending = false;
  const makeDurable = (): void => {
    if (isPending) disk.syncDirectory(directory);
    isPending = false;
  };
  for (const step of steps) {
    const path = join(directory, step.name);
    // Only the removals of sidecars and markers share an fsync. A `.sealed` marker that outlived
    // its log file would seal the next file of that name.
    const sharesSync = step.kind === 'remove' && !path.endsWith(LOG_SUFFIX);
    if (!sharesSync) makeDurable();
    if (isInPlace(step)) breakHardLink(disk, path);
    switch (step.kind) {
      case 'write':
        replaceFile(disk, path, step.bytes);
        break;
      case 'replace':
        disk.rename(path + PREPARED_SUFFIX, path);
        disk.syncDirectory(directory);
        break;
      case 'append':
        appendPrepared(disk, path, step.keepBytes, step.bytes);
        break;
      case 'remove':
        removeIfExists(disk, path);
        isPending = true;
        if (!sharesSync) makeDurable();
        break;
      case 'put_back':
        restoreFile(disk, path, step);
        break;
      case 'cut':
        truncateFile(disk, path, step.keepBytes, step.sizeBytes);
        break;
    }
  }
  makeDurable();
}

/** Suffix of a prepared file: a replacement that is written and fsynced before its rename. */
export const PREPARED_SUFFIX = '.malachi-new';

/** Whether this is a prepared or temporary file that was never renamed into place. */
export function isLeftoverFile({ name, kind }: DirectoryEntry): boolean {
  return kind === 'file' && (name.endsWith(PREPARED_SUFFIX) || name.endsWith(TEMPORARY_SUFFIX));
}

/** The removal is durable, so that a prepared file cannot outlive the intent marker that is removed next. */
export function removeTemporaryFiles(disk: Disk, directory: string): void {
  const leftovers = disk.readDirectory(directory).filter(isLeftoverFile);
  for (const { name } of leftovers) disk.unlink(join(directory, name));
  if (leftovers.length > 0) disk.syncDirectory(directory);
}

/** The prepared file stays until the change is complete. It identifies a partly appended end. */
function appendPrepared(disk: Disk, path: string, keepBytes: number, sizeBytes: number): void {
  withFile(disk, path + PREPARED_SUFFIX, (prepared) =>
    writeAndClose(disk, disk.open(path, 'write'), (fd) => {
      copyRange(disk, prepared, keepBytes, sizeBytes, fd, keepBytes);
      disk.truncate(fd, sizeBytes);
    }),
  );
}

function restoreFile(disk: Disk, path: string, step: PutBack): void {
  const { leftBytes, piecePath, sizeBytes } = step;
  if (step.isAppended) return truncateFile(disk, path, leftBytes, sizeBytes);
  const write = (fd: number): void => {
    if (piecePath !== null)
      withFile(disk, piecePath, (piece) => copyRange(disk, piece, 0, piece.size, fd, leftBytes));
    disk.truncate(fd, sizeBytes);
  };
  if (leftBytes > 0) writeAndClose(disk, disk.open(path, 'write'), write);
  else replaceFileWith(disk, path, write);
}
