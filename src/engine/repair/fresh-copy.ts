import { join } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { createFile, makeDirectoryForOwner } from '../../disk/durable.js';
import {
  FENCE_MARKER,
  SEALED_SUFFIX,
  SIDECAR_SUFFIX,
  fileStem,
} from '../../format/layout/names.js';
import type { CopyRebuild } from '../../policy/segment/model/rebuild.js';
import { writeLogFileSteps } from './new-log-file.js';

/**
 * Writes a copy into a new directory and reads each log file back. This is not atomic, so never use
 * it where a node could start. Yields the bytes processed in each step.
 *
 * @param permissionsFrom the segment directory to copy owners and permissions from.
 * @throws RefusedError `EOUTDATED` if the source data no longer matches the plan; StorageError.
 */
export function* writeFreshCopySteps(
  disk: Disk,
  { directory, files, fence }: CopyRebuild,
  permissionsFrom: string,
): Interruptible<void> {
  const create = (name: string, bytes: Uint8Array): void =>
    createFile(disk, join(directory, name), bytes, join(permissionsFrom, name));
  const nothing = new Uint8Array(0);
  makeDirectoryForOwner(disk, directory, permissionsFrom);
  for (const file of files) {
    const { name } = file;
    const log = writeLogFileSteps(disk, join(directory, name), join(permissionsFrom, name), file);
    const { sidecar } = yield* log;
    if (!file.sealed) continue;
    const stem = fileStem(file.baseOffset);
    create(stem + SIDECAR_SUFFIX, sidecar);
    create(stem + SEALED_SUFFIX, nothing);
  }
  if (fence) create(FENCE_MARKER, nothing);
  disk.syncDirectory(directory);
}
