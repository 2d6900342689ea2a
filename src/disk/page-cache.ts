import { isStorageError, orNull } from '../errors.js';
import type { Disk } from './disk.js';

/** The kernel counts reads in blocks of 512 bytes, and reads at least a page of 4 KiB. */
const BLOCKS_PER_PAGE = 8;

/** How many pages this process has had to read from storage so far. */
export function countCacheMisses(): number {
  return process.resourceUsage().fsRead / BLOCKS_PER_PAGE;
}

/** Whether `countCacheMisses` shows the waits for a file. On NFS, even opening a cached file takes a round trip. */
export function areMissesCounted(disk: Disk, path: string): boolean {
  return orNull(() => disk.isLocal(path), isStorageError) === true;
}
