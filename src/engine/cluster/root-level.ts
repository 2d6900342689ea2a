import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError, StorageError } from '../../errors.js';
import { FORMAT_MARKER, isShardName, parseSegmentName } from '../../format/layout/names.js';
import { isCopyDirectory, logRootOfCopy } from '../copies/log-root.js';
import { holdsCopy, logRootsBelow } from '../copies/roots-below.js';

/**
 * Refuses a path above or below the real log directory, where every copy would look missing and be
 * recreated. An empty directory is accepted, because it may be a replaced disk.
 *
 * @param allowShards accept a shard directory, for read-only commands.
 * @throws InvalidInputError with the correct path.
 */
export function requireRootLevel(disk: Disk, root: string, allowShards: boolean): void {
  const complaint = orNothing(() => wrongLevel(disk, root, allowShards));
  if (complaint !== null) throw new InvalidInputError(complaint);
}

function wrongLevel(disk: Disk, root: string, allowShards: boolean): string | null {
  if (pathExists(disk, join(root, FORMAT_MARKER))) return null;
  const entries = disk.readDirectory(root);
  const realPath = disk.realPath(root);
  const name = basename(realPath);
  const isShard = isShardName(name);
  if (isShard && allowShards) return null;
  const isCopy =
    parseSegmentName(name) !== null || (entries.length > 0 && isCopyDirectory(name, entries));
  if (isShard || isCopy) {
    // The parent of a symlink or of "." can only be derived from the resolved path.
    const logRoot = logRootOfCopy(basename(root) === name ? root : realPath);
    return `${root} is a ${isShard ? 'shard' : 'segment'} directory, not a log directory: expected ${logRoot}`;
  }
  const [below] = holdsCopy(disk, root) ? [] : logRootsBelow(disk, root);
  return below === undefined
    ? null
    : `${root}: expected the log directory of one node, found log directories in it, such as ${below}`;
}

/** Ignores storage errors. They are reported when the copies are read. */
function orNothing<T>(use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    if (error instanceof StorageError) return null;
    throw error;
  }
}
