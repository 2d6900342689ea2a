import { join } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { isMissing, isStorageError, orNull } from '../../errors.js';
import { isForeignDirectory, isSegmentName, isShardName } from '../../format/layout/names.js';
import { hasFormatMarker } from '../copies/log-root.js';
import { badName } from '../runtime/problem.js';

/**
 * Finds the directories of these segments at any depth. Follows a symlink only at the top level or
 * if it is named like a segment or shard, because other links in a backup point into the live system.
 *
 * @returns paths relative to `top`.
 * @throws StorageError if a directory that could contain a copy is unreadable.
 */
export function findCopies(disk: Disk, top: string, segments: ReadonlySet<string>): string[] {
  const copies: string[] = [];
  const visited = new Set([disk.stat(top).identity]);
  /** Returns `null` for a file, or a directory that was already visited. */
  const list = (path: string, { utf8 }: DirectoryEntry): DirectoryEntry[] | null => {
    if (!utf8) throw badName(path, 'a directory name in UTF-8');
    const { kind, identity } = disk.stat(path);
    if (kind !== 'directory' || visited.has(identity)) return null;
    visited.add(identity);
    return disk.readDirectory(path);
  };
  const search = (
    parent: string,
    entries: readonly DirectoryEntry[],
    isBelowRoot: boolean,
  ): void => {
    const isInRoot =
      isBelowRoot ||
      hasFormatMarker(entries) ||
      entries.some(({ name }) => isSegmentName(name) || isShardName(name));
    for (const entry of entries) {
      const { name, kind } = entry;
      const isExpected = segments.has(name) || isShardName(name);
      if (isSegmentName(name) && !isExpected) continue;
      if (kind !== 'directory' && !(kind === 'link' && (isExpected || parent === ''))) continue;
      // Ignore errors in directories that a node would not read, such as lost+found.
      const isOptional = isInRoot || isForeignDirectory(name);
      const isIgnored = (error: unknown): boolean =>
        !isExpected && (isOptional ? isStorageError(error) : isMissing(error));
      const path = join(parent, name);
      const contents = orNull(() => list(join(top, path), entry), isIgnored);
      if (!contents) continue;
      if (segments.has(name)) copies.push(path);
      else search(path, contents, isInRoot);
    }
  };
  search('', disk.readDirectory(top), false);
  return copies;
}
