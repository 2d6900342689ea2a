import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { readBytes } from '../../format/scan/byte-source.js';
import { displacesLog, parseRenamedLog } from '../../policy/findings/rotated-files.js';
import { orProblem, type Problem } from '../runtime/problem.js';

/** A renamed file has records that the copy lacks, so the copy cannot be assessed or repaired. */
export const ROTATED = 'EROTATED';
/** A rotated file is beside a log file that has records. The copy is still readable. */
export const EXTRA_LOG = 'EEXTRALOG';

/** Reports a rotated or compressed log file, or a backup whose original is missing or blank. */
export function rotatedFileProblem(disk: Disk, directory: string, name: string): Problem | null {
  const renamed = parseRenamedLog(name);
  if (!renamed) return null;
  const path = join(directory, name);
  const bytes = unlessMissing(() => disk.stat(path).size);
  if (!bytes) return null;
  const logBytes = orProblem(path, [], () => sizeUnlessBlank(disk, join(directory, renamed.log)));
  if (logBytes === null || displacesLog(renamed, bytes, logBytes)) {
    const message =
      `${path}: the node does not read this file. With the node stopped, put it back as ${renamed.log} ` +
      '(decompress it if necessary, and first move any file of that name out of the log directory)';
    return { path, code: ROTATED, message, exitCode: 1 };
  }
  if (renamed.kind === 'backup') return null;
  const message =
    `${path}: the node does not read this file, and it was not checked. ` +
    `Put it back if ${renamed.log} lacks its records, or else move it out of the log directory`;
  return { path, code: EXTRA_LOG, message, exitCode: 1 };
}

/** Returns 0 if the file starts with zeros, as after preallocation or logrotate's copytruncate. */
function sizeUnlessBlank(disk: Disk, path: string): number {
  return withFile(disk, path, (source) => {
    const head = readBytes(source, 0, Math.min(source.size, MIN_FRAME_BYTES));
    return head.some((byte) => byte !== 0) ? source.size : 0;
  });
}
