import type { Disk } from '../../disk/disk.js';
import { replaceFileWith } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import type { ChangeStep } from '../../policy/changes/copy-change.js';
import { copyRange } from '../quarantine/file-pieces.js';

/*
 * A change in place would also change a file's other names, such as a backup made with `cp -al`.
 * A hard-linked file is therefore replaced with an identical private copy before it is changed.
 */

/** Whether a step modifies an existing file instead of replacing or removing it. */
export function isInPlace(step: ChangeStep): boolean {
  return (
    step.kind === 'cut' ||
    step.kind === 'append' ||
    (step.kind === 'put_back' && step.leftBytes > 0)
  );
}

/** Atomically replaces a hard-linked file with a copy that has the same owner and permissions. */
export function breakHardLink(disk: Disk, path: string): void {
  if (disk.lstat(path).linkCount <= 1) return;
  replaceFileWith(disk, path, (fd) => {
    withFile(disk, path, (source) => copyRange(disk, source, 0, source.size, fd, 0));
  });
}
