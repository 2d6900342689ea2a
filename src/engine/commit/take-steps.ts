import { join } from 'node:path';
import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import {
  TEMPORARY_SUFFIX,
  removeIfThere,
  replaceFile,
  cutFile,
  replaceFileWith,
  writeAndClose,
} from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { LOG_SUFFIX } from '../../format/layout/names.js';
import type { ChangeStep, PutBack } from '../../policy/changes/copy-change.js';
import { copyRange } from '../quarantine/file-pieces.js';
import { breakHardLink, isInPlace } from './linked-files.js';

/**
 * Changes the files of a copy step by step, each durable before the next begins. Running it again
 * after it was cut short comes to the same end.
 *
 * @throws StorageError with the changes before the failing one done.
 */
export function takeSteps(disk: Disk, directory: string, steps: readonly ChangeStep[]): void {
  // Names that went, and may come back if the power fails.
  let isPending = false;
  const makeDurable = (): void => {
    if (isPending) disk.syncDirectory(directory);
    isPending = false;
  };
  for (const step of steps) {
    const path = join(directory, step.name);
    if (step.kind !== 'remove') makeDurable();
    if (isInPlace(step)) breakHardLink(disk, path);
    switch (step.kind) {
      case 'write':
        replaceFile(disk, path, step.bytes);
        break;
      case 'replace':
        disk.rename(path + READY_SUFFIX, path);
        disk.syncDirectory(directory);
        break;
      case 'remove':
        removeIfThere(disk, path);
        isPending = true;
        // What belongs to a log file goes before it, and one fsync makes all of them durable.
        if (path.endsWith(LOG_SUFFIX)) makeDurable();
        break;
      case 'put_back':
        putBack(disk, path, step);
        break;
      case 'cut':
        cutFile(disk, path, step.keepBytes, step.sizeBytes);
        break;
    }
  }
  makeDurable();
}

/** Ends the name of a file of a repaired copy, whole and durable, that is to take another's place. */
export const READY_SUFFIX = '.malachi-new';

/** Whether a file was to take another's place. */
export function isLeftOver({ name, kind }: DirectoryEntry): boolean {
  return kind === 'file' && (name.endsWith(READY_SUFFIX) || name.endsWith(TEMPORARY_SUFFIX));
}

export function removeLeftOvers(disk: Disk, directory: string): void {
  for (const { name } of disk.readDirectory(directory).filter(isLeftOver))
    disk.unlink(join(directory, name));
}

function putBack(disk: Disk, path: string, { leftBytes, piecePath, sizeBytes }: PutBack): void {
  const write = (fd: number): void => {
    if (piecePath !== null)
      withFile(disk, piecePath, (piece) => copyRange(disk, piece, 0, piece.size, fd, leftBytes));
    disk.truncate(fd, sizeBytes);
  };
  if (leftBytes > 0) writeAndClose(disk, disk.open(path, 'write'), write);
  else replaceFileWith(disk, path, write);
}
