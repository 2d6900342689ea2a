/* Predicts the space that `install` needs for a copy, before the new bytes are available. */
import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import {
  occupied,
  spaceForChange,
  type FileWrite,
  type SpaceNeed,
} from '../../engine/commit/space.js';
import { canWriteInPlace } from '../../engine/commit/writable.js';
import { digestOf } from '../../engine/quarantine/file-pieces.js';
import { readBlock } from '../../engine/reading/read-block.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import { removalsOf, retainedBytes, writtenFiles } from '../../policy/advice/plan/copy-files.js';
import { BLOCK_BYTES, type FileContents } from '../../policy/advice/plan/plan.js';
import type { PlannedCopy } from './planned-root.js';

export function spaceToInstall(disk: Disk, copy: PlannedCopy, quarantine: string): SpaceNeed[] {
  const writes = [
    ...removalsOf(copy.plan).map(({ name }) => ({ name, leftBytes: 0, newBytes: 0 })),
    ...writtenFiles(copy.plan).map((file) => predictWrite(disk, copy, file)),
  ];
  return spaceForChange(disk, copy, writes, { quarantine });
}

/** The backup and the prepared files exist, so only an append needs space. It then releases its prepared file. */
export function spaceToResume(
  disk: Disk,
  { directory: path }: PlannedCopy,
  changes: readonly FileChange[],
): SpaceNeed[] {
  const bytes = sumOf(changes, (change) => {
    if (change.kind !== 'append') return 0;
    const end = withFile(disk, join(path, change.name), (file) =>
      writtenEnd(new TolerantSource(file), change.keepBytes),
    );
    return occupied(Math.max(0, change.bytes - end));
  });
  if (bytes === 0) return [];
  // The record of the resuming run is written first, and may be on the same file system.
  return [
    { path, bytes: bytes + occupied(1) },
    { path, bytes: -bytes },
  ];
}

/** Follows `prepareFile`, which writes everything after the retained bytes and then chooses the change. */
function predictWrite(disk: Disk, copy: PlannedCopy, file: FileContents): FileWrite {
  const { name, bytes } = file;
  const path = join(copy.directory, name);
  const start = retainedBytes(copy.plan, file);
  const scratchBytes = bytes - start;
  const replacement = { name, leftBytes: 0, newBytes: bytes, scratchBytes: 0 };
  const hasOldLog = copy.presentFiles.some((one) => one.name === name && one.kind === 'log');
  if (!hasOldLog || !canWriteInPlace(disk, path)) return replacement;
  if (file.source)
    return start > 0
      ? { name, leftBytes: start, newBytes: scratchBytes, scratchBytes }
      : replacement;
  return withFile(disk, path, (opened) => {
    const old = new TolerantSource(opened);
    const end = readBlock(old, start).subarray(0, scratchBytes);
    const isPrefix = end.length === scratchBytes && digestOf(end) === file.blocks?.at(-1);
    if (scratchBytes === 0 || isPrefix)
      return { name, leftBytes: bytes, newBytes: 0, scratchBytes };
    // If the old data ends in the first differing block, the rest may be appended, and so written twice.
    const mayAppend = writtenEnd(old, start) <= start + BLOCK_BYTES;
    return { ...replacement, scratchBytes: mayAppend ? Math.max(0, 2 * scratchBytes - bytes) : 0 };
  });
}
