import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isThere } from '../../disk/durable.js';
import { InvalidInputError, StorageError } from '../../errors.js';
import { FORMAT_MARKER, isShardName, parseSegmentName } from '../../format/layout/names.js';
import { isCopyDirectory, logRootOfCopy } from '../copies/log-root.js';
import { holdsCopy, logRootsBelow } from '../copies/roots-below.js';

/**
 * Refuses a directory that lies in a log root, or that log roots lie in: all copies would seem to be missing there, and
 * be written anew. An empty one may be that of a lost disk.
 *
 * @param takesShards for what only looks: the copies in a shard directory can be looked at alone.
 * @throws InvalidInputError that names the log root.
 */
export function requireRootLevel(disk: Disk, root: string, takesShards: boolean): void {
  const complaint = orNothing(() => wrongLevel(disk, root, takesShards));
  if (complaint !== null) throw new InvalidInputError(complaint);
}

function wrongLevel(disk: Disk, root: string, takesShards: boolean): string | null {
  if (isThere(disk, join(root, FORMAT_MARKER))) return null;
  const entries = disk.readDirectory(root);
  const realPath = disk.realPath(root);
  const name = basename(realPath);
  const isShard = isShardName(name);
  if (isShard && takesShards) return null;
  const isCopy =
    parseSegmentName(name) !== null || (entries.length > 0 && isCopyDirectory(name, entries));
  if (isShard || isCopy) {
    // A link, or a dot, does not tell what it lies in.
    const logRoot = logRootOfCopy(basename(root) === name ? root : realPath);
    return `${root} is a ${isShard ? 'shard' : 'segment'} directory, not a log root: expected ${logRoot}`;
  }
  const [below] = holdsCopy(disk, root) ? [] : logRootsBelow(disk, root);
  return below === undefined
    ? null
    : `${root}: expected the log root of one node, found log roots in it, such as ${below}`;
}

/** A root that cannot be read is named once its copies are, and stops no other. */
function orNothing<T>(use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    if (error instanceof StorageError) return null;
    throw error;
  }
}
