import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { createFile, isThere } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { CLUSTER_MARKER, FORMAT_MARKER } from '../../format/layout/names.js';
import { hasBatches } from '../../policy/model/repair-plan.js';
import { makeNewDirectory } from '../../engine/commit/new-directory.js';
import { allowBatches } from '../../engine/copies/root-release.js';
import { writeFreshCopySteps } from '../../engine/rebuild/fresh-copy.js';
import { breathe } from '../../engine/runtime/breathe.js';
import type { MendListener } from './mend-copies.js';
import type { PlannedSegment } from './segment-answer.js';

/** What a log root says of itself; a node's incarnation is its own, and never copied. */
const ROOT_MARKERS = [FORMAT_MARKER, CLUSTER_MARKER];
const MARKER_LIMIT_BYTES = 65536;

/**
 * Writes every copy that is planned into a log root of its own, which is there as a whole or not at all. Who may read
 * them is told by the first of the given log roots.
 *
 * @param roots given log roots, of which the first that has a marker gives it.
 * @throws RefusedError `EEXIST` if something is there, `EINSIDE` if it would lie in a log root; StorageError.
 */
export async function writeOut(
  disk: Disk,
  out: string,
  roots: readonly string[],
  plans: readonly PlannedSegment[],
  { onInterrupt, progress }: MendListener,
): Promise<void> {
  const mends = plans.flatMap((plan) => plan.mends.flatMap((mend) => mend ?? []));
  if (mends.length === 0) return;
  const [root = out] = roots;
  const build = async (directory: string): Promise<void> => {
    for (const name of ROOT_MARKERS) {
      const from = roots.find((root) => isThere(disk, join(root, name)));
      if (from === undefined) continue;
      const marker = join(from, name);
      const bytes = readSmallFile(disk, marker, MARKER_LIMIT_BYTES);
      createFile(disk, join(directory, name), bytes, marker);
    }
    if (mends.some(hasBatches)) allowBatches(disk, directory);
    for (const mend of mends) {
      const copy = { ...mend, directory: join(directory, mend.segment) };
      for (const bytes of writeFreshCopySteps(disk, copy, join(root, mend.segment))) {
        progress?.advance(bytes);
        await breathe();
      }
    }
    disk.syncDirectory(directory);
  };
  await makeNewDirectory(disk, out, onInterrupt, build, root);
}
