import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';

/**
 * Returns a listener for `WriteSession` that warns if other machines may mount a log directory.
 * It examines each log directory once, however often it is locked.
 */
export function sharedVolumeWarner(
  disk: Disk,
  warn: (text: string) => void,
): (root: string) => void {
  const examined = new Set<string>();
  return (root) => {
    if (examined.has(root)) return;
    examined.add(root);
    const type = orNull(() => disk.sharedFileSystem?.(root), isStorageError);
    if (!type) return;
    warn(
      `Warning: ${root} is on a shared file system (${type}), where a node on another machine ` +
        'cannot be detected. Make sure that no other machine runs a node on this directory.',
    );
  };
}
