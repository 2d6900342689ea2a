import { basename, isAbsolute, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isMissing, isThere } from '../../disk/durable.js';
import { MalachiError } from '../../errors.js';
import type { CopyPlace } from '../copies/copy-targets.js';
import type { Manifest } from './quarantine-manifest.js';
import { readManifest } from './quarantine-manifest.js';
import { isEntryName } from './quarantine-name.js';
import { resolveQuarantine } from './quarantine-place.js';

/** What the entry is worth that the note of a killed run names; `reason` is for a person. */
export type NotedEntry =
  | { readonly kind: 'believed'; readonly manifest: Manifest }
  | { readonly kind: 'doubted'; readonly reason: string };

/**
 * The first question of every command that goes on after a kill. Anybody may have written the note, so its entry counts only
 * where it lies outside of all log roots, behind no link, and was made of this very copy by this kind of work.
 *
 * @throws StorageError if the system fails, which says nothing about what is on the disk.
 */
export function readNotedEntry(
  disk: Disk,
  entry: string,
  copy: CopyPlace,
  operation: string,
): NotedEntry {
  const doubted = (reason: string): NotedEntry => ({ kind: 'doubted', reason });
  if (entry === '') return doubted('nothing was kept of what it replaced');
  try {
    const isInPlace =
      isAbsolute(entry) &&
      isEntryName(basename(entry)) &&
      !entry.startsWith(join(copy.logRoot, '/')) &&
      isThere(disk, entry) &&
      resolveQuarantine(disk, entry, [copy.logRoot]) === entry;
    if (!isInPlace) return doubted('its quarantine entry is not there');
    const manifest = readManifest(disk, entry);
    const isOwn =
      manifest.operation === operation &&
      manifest.directory === copy.directory &&
      manifest.segment === copy.segment;
    return isOwn
      ? { kind: 'believed', manifest }
      : doubted('its quarantine entry is of another copy');
  } catch (error) {
    if (!isOfEntry(error)) throw error;
    return doubted(error.message);
  }
}

/** Whether an error tells what an entry is like, and not that the system failed. */
export function isOfEntry(error: unknown): error is MalachiError {
  return error instanceof MalachiError && (error.exitCode !== 3 || isMissing(error));
}
