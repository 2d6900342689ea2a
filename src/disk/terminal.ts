import { isatty } from 'node:tty';
import { isStorageError, orNull } from '../errors.js';
import type { Disk } from './disk.js';

/** Whether this process has a controlling terminal, which `ssh` and `sudo` use for their questions. */
export function hasTerminal(disk: Disk): boolean {
  const fd = orNull(() => disk.open('/dev/tty', 'read'), isStorageError);
  if (fd !== null) disk.close(fd);
  return fd !== null || [0, 1, 2].some((descriptor) => isatty(descriptor));
}
