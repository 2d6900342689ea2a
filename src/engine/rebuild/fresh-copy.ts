import { join } from 'node:path';
import type { Steps } from '../../basics/steps.js';
import type { Disk } from '../../disk/disk.js';
import { createFile, makeDirectoryForOwner } from '../../disk/durable.js';
import {
  FENCE_MARKER,
  SEALED_SUFFIX,
  SIDECAR_SUFFIX,
  fileStem,
} from '../../format/layout/names.js';
import type { CopyMend } from '../../policy/model/repair-plan.js';
import { writeLogFileSteps } from './new-log-file.js';

/**
 * Writes a copy into a directory of its own, which must not be there, every file read back from the disk. Not for
 * a log root that a node may start on meanwhile. Yields the bytes of each step.
 *
 * @param standsFor the directory of a copy in a log root: its owner and permissions, and its files', are given.
 * @throws RefusedError `EOUTDATED` if what the pieces bring is not what was planned; StorageError.
 */
export function* writeFreshCopySteps(
  disk: Disk,
  { directory, files, fence }: CopyMend,
  standsFor: string,
): Steps<void> {
  const create = (name: string, bytes: Uint8Array): void =>
    createFile(disk, join(directory, name), bytes, join(standsFor, name));
  const nothing = new Uint8Array(0);
  makeDirectoryForOwner(disk, directory, standsFor);
  for (const file of files) {
    const { name } = file;
    const log = writeLogFileSteps(disk, join(directory, name), join(standsFor, name), file);
    const { sidecar } = yield* log;
    if (!file.sealed) continue;
    const stem = fileStem(file.baseOffset);
    create(stem + SIDECAR_SUFFIX, sidecar);
    create(stem + SEALED_SUFFIX, nothing);
  }
  if (fence) create(FENCE_MARKER, nothing);
  disk.syncDirectory(directory);
}
