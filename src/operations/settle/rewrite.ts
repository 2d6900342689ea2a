import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { fillNewFile, removeIfThere, writeFully } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import type { FileChange } from '../../policy/changes/copy-change.js';
import { READY_SUFFIX } from '../../engine/commit/take-steps.js';
import { copyRange, digestPadded } from '../../engine/quarantine/file-pieces.js';

/** A file that cannot be cut in place, for the recorded end lies inside one of its batches. */
export interface Rewrite {
  readonly name: string;
  /** Its first bytes stay, and this batch follows them. */
  readonly keepBytes: number;
  readonly lastBatch: Uint8Array;
}

/** Writes the new file beside the old one, whole and durable. @returns the change that lets it take that one's place. */
export function prepareRewrite(
  disk: Disk,
  directory: string,
  { name, keepBytes, lastBatch }: Rewrite,
): FileChange {
  const path = join(directory, name);
  const readyPath = path + READY_SUFFIX;
  removeIfThere(disk, readyPath);
  fillNewFile(disk, readyPath, path, (fd) => {
    withFile(disk, path, (source) => copyRange(disk, source, 0, keepBytes, fd, 0));
    writeFully(disk, fd, lastBatch, keepBytes);
  });
  const bytes = keepBytes + lastBatch.length;
  const sha256 = withFile(disk, readyPath, (source) => digestPadded(source, bytes));
  return { kind: 'replace', name, bytes, sha256 };
}
