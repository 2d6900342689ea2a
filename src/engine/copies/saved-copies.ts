/* Segment directories that an operator has copied or renamed inside a log directory. No node reads or deletes them. */
import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import {
  FENCE_MARKER,
  FORMAT_MARKER,
  isMisnamed,
  originalSegmentOf,
} from '../../format/layout/names.js';
import type { StrayFile } from '../../policy/model/stray-file.js';
import { backupMark } from '../../policy/naming/directory-names.js';
import { orProblem } from '../runtime/problem.js';
import type { CopyFiles } from './copy-files.js';
import { logRootOfCopy } from './log-root.js';
import { checkStrayFiles } from './stray-files.js';
import { pathExists } from '../../disk/durable.js';
import { raftParentsOf } from './find-volumes.js';

/**
 * Whether a directory of log files is a backup, which a command changes only if it is the target.
 * Outside a node's log directory, the suffix must say so: `samples/t-r0-s0-torn` is a fixture.
 */
export function isSavedCopy(disk: Disk, path: string): boolean {
  const name = basename(path);
  if (!isMisnamed(name)) return false;
  const segment = originalSegmentOf(name);
  if (segment !== null && backupMark(name, segment) !== null) return true;
  const root = logRootOfCopy(resolve(path));
  // Malachi 0.7.8 writes no format marker.
  return [join(root, FORMAT_MARKER), ...raftParentsOf(disk, root)].some((one) => exists(disk, one));
}

/** Compares the files of a saved copy, as stray files, with the live copy beside it. */
export function checkSavedFiles(disk: Disk, saved: CopyFiles, segment: string): StrayFile[] {
  const paths = saved.logFiles.map(({ path }) => path);
  return checkStrayFiles(disk, paths, false, join(dirname(saved.path), segment));
}

/**
 * Whether this is a saved copy with frames that the live copy beside it lacks. A fenced copy is not read for this,
 * because the seal shows whether its segment is complete.
 */
export function differsFromLiveCopy(disk: Disk, copy: CopyFiles): boolean {
  const segment = originalSegmentOf(basename(copy.path));
  if (segment === null) return false;
  const live = join(dirname(copy.path), segment);
  if (!exists(disk, live) || exists(disk, join(live, FENCE_MARKER))) return false;
  return checkSavedFiles(disk, copy, segment).some(({ mayHaveRecords }) => mayHaveRecords);
}

function exists(disk: Disk, path: string): boolean {
  return orProblem(path, [], () => pathExists(disk, path)) === true;
}
