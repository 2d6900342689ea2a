import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { fillNewFile, removeIfExists, writeFully } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import { PREPARED_SUFFIX } from '../../engine/commit/apply-file-changes.js';
import { copyRange, digestPadded } from '../../engine/quarantine/file-pieces.js';

/** A file that cannot be truncated in place, because the sealed end is inside a batch. */
export interface Rewrite {
  readonly name: string;
  /** Length of the prefix to preserve. `lastBatch` is appended to the prefix. */
  readonly keepBytes: number;
  readonly lastBatch: Uint8Array;
}

/** Writes and syncs a replacement file. Returns the change that renames it over the original. */
export function prepareRewrite(
  disk: Disk,
  directory: string,
  { name, keepBytes, lastBatch }: Rewrite,
): FileChange {
  const path = join(directory, name);
  const readyPath = path + PREPARED_SUFFIX;
  removeIfExists(disk, readyPath);
  fillNewFile(disk, readyPath, path, (fd) => {
    withFile(disk, path, (source) => copyRange(disk, source, 0, keepBytes, fd, 0));
    writeFully(disk, fd, lastBatch, keepBytes);
  });
  const bytes = keepBytes + lastBatch.length;
  const sha256 = withFile(disk, readyPath, (source) => digestPadded(source, bytes));
  return { kind: 'replace', name, bytes, sha256 };
}
