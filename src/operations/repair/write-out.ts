import type { Disk } from '../../disk/disk.js';
import type { ApplyListener } from './apply-repairs.js';
import type { PendingSegment } from './segment-result.js';
import { join } from 'node:path';
import { createFile, pathExists } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { CLUSTER_MARKER, FORMAT_MARKER } from '../../format/layout/names.js';
import { hasBatches } from '../../policy/segment/model/rebuild.js';
import { makeNewDirectory } from '../../engine/commit/new-directory.js';
import { allowBatches } from '../../engine/copies/root-release.js';
import { writeFreshCopySteps } from '../../engine/repair/fresh-copy.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';

/** Markers to copy. The incarnation marker identifies one node and is never copied. */
const ROOT_MARKERS = [FORMAT_MARKER, CLUSTER_MARKER];
const MARKER_LIMIT_BYTES = 65536;

/**
 * Atomically creates a new log directory that contains every planned copy. Permissions are copied
 * from the first source log directory.
 *
 * @param roots source log directories. Each marker is copied from the first root that has it.
 * @throws RefusedError `EEXIST` if `out` exists, `EINSIDE` if it is inside a log directory.
 * @throws StorageError
 */
export async function writeOut(
  disk: Disk,
  out: string,
  roots: readonly string[],
  pendingSegments: readonly PendingSegment[],
  { onInterrupt, progress }: ApplyListener,
): Promise<void> {
  const rebuilds = pendingSegments.flatMap((pending) =>
    pending.rebuilds.flatMap((rebuild) => rebuild ?? []),
  );
  if (rebuilds.length === 0) return;
  const [root = out] = roots;
  const build = async (directory: string): Promise<void> => {
    for (const name of ROOT_MARKERS) {
      const from = roots.find((root) => pathExists(disk, join(root, name)));
      if (from === undefined) continue;
      const marker = join(from, name);
      const bytes = readSmallFile(disk, marker, MARKER_LIMIT_BYTES);
      createFile(disk, join(directory, name), bytes, marker);
    }
    if (rebuilds.some(hasBatches)) allowBatches(disk, directory);
    for (const rebuild of rebuilds) {
      const copy = { ...rebuild, directory: join(directory, rebuild.segment) };
      for (const bytes of writeFreshCopySteps(disk, copy, join(root, rebuild.segment))) {
        progress?.advance(bytes);
        await yieldToEventLoop();
      }
    }
    disk.syncDirectory(directory);
  };
  await makeNewDirectory(disk, out, onInterrupt, build, root);
}
