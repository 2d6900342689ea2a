import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import {
  isCopyName,
  isShardName,
  parseCopyFileName,
  parseSegmentName,
  rangeKey,
} from '../../format/layout/names.js';

export const ROOT_USER = 0;
const GROUP_WRITE = 0o020;
const OTHERS_WRITE = 0o002;

/**
 * Whether a node in group `groupId` cannot write to part of its log directory because root owns it,
 * as after a `chown` without `-R`. Unrelated entries, such as `lost+found`, are ignored.
 */
export function hasRootOwnedPath(disk: Disk, root: string, groupId: number): boolean {
  for (const path of pathsThatNodeWrites(disk, root)) {
    const stat = orNull(() => disk.stat(path), isStorageError);
    if (stat?.ownerId !== ROOT_USER) continue;
    const writeBit = stat.groupId === groupId ? GROUP_WRITE : OTHERS_WRITE;
    if ((stat.permissions & writeBit) === 0) return true;
  }
  return false;
}

/** Yields every directory, and the files of the newest segment of each range, which may be active. */
function* pathsThatNodeWrites(disk: Disk, directory: string, isShard = false): Generator<string> {
  const namesIn = (path: string): string[] =>
    orNull(() => disk.readDirectory(path), isStorageError)?.map(({ name }) => name) ?? [];
  yield directory;
  const newest = new Map<string, { readonly segment: bigint; readonly path: string }>();
  for (const name of namesIn(directory)) {
    const path = join(directory, name);
    if (isCopyName(name)) yield path;
    else if (!isShard && isShardName(name)) yield* pathsThatNodeWrites(disk, path, true);
    const id = parseSegmentName(name);
    if (!id) continue;
    const range = rangeKey(id);
    const previous = newest.get(range);
    if (!previous || id.segment > previous.segment)
      newest.set(range, { segment: id.segment, path });
  }
  for (const { path } of newest.values())
    for (const name of namesIn(path)) if (parseCopyFileName(name)) yield join(path, name);
}
