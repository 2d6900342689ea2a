/* Files that logrotate or an operator left beside a log file. A copy is assessed as if they were absent. */
import { basename, dirname, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { unlessMissing } from '../../errors.js';
import { findBatches } from '../../format/batch/find-batches.js';
import { logNameIn, parseCopyFileName } from '../../format/layout/names.js';
import {
  prefixSource,
  readBytes,
  readInChunks,
  type ByteSource,
} from '../../format/scan/byte-source.js';
import { findFrames, type FoundFrame } from '../../format/scan/find-frames.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { StrayFile } from '../../policy/segment/model/stray-file.js';
import { framesFrom, isHealable } from '../../policy/segment/frame-runs/corrupt-regions.js';
import { orProblem, type Problem } from '../runtime/problem.js';

/** The temporary files of the server and of `malachi`. */
const TEMPORARY = /\.(log\.rewrite|manifest\.tmp|malachi-new|malachi-tmp)$/;

export function isTemporaryName(name: string): boolean {
  return TEMPORARY.test(name);
}

export function isStrayName(name: string): boolean {
  return parseCopyFileName(name) === null && logNameIn(name) !== null && !isTemporaryName(name);
}

/**
 * Compares stray files with the log files that they are named after. Omits empty files.
 *
 * @param ignoresOverrun for a fenced copy whose seal is unknown: records after the end of a log file do not count.
 * @param copy the directory of the log files, unless they are beside the stray files.
 */
export function checkStrayFiles(
  disk: Disk,
  paths: readonly string[],
  ignoresOverrun = false,
  copy?: string,
): StrayFile[] {
  return paths.flatMap((path) => {
    // A file that cannot be read or compared counts as one that may have records, which is a finding.
    const size = orProblem(path, [], () => unlessMissing(() => disk.stat(path).size) ?? 'gone');
    if (size === 0 || size === 'gone') return [];
    const isRedundant = orProblem(path, [], () =>
      hasNoOtherRecords(disk, path, copy ?? dirname(path), ignoresOverrun),
    );
    return { path, mayHaveRecords: isRedundant !== true };
  });
}

function hasNoOtherRecords(
  disk: Disk,
  path: string,
  copy: string,
  ignoresOverrun: boolean,
): boolean {
  const logName = logNameIn(basename(path));
  const original = parseCopyFileName(basename(path).replace(/(\.[a-z]+).*/, '$1'));
  // A backup of an index or a manifest has no records.
  if (logName === null || (original && original.kind !== 'log')) return true;
  // The tail of a saved copy's own log file is compared with every replica instead.
  const countsTail = isStrayName(basename(path)) || basename(dirname(path)) === basename(copy);
  return withFile(disk, path, (file) =>
    withFile(disk, join(copy, logName), (log) => {
      const stray = ignoresOverrun && log.size > 0 ? prefixSource(file, log.size) : file;
      return isContainedIn(stray, log) && !(countsTail && lacksCorruptRecords(log, stray));
    }),
  );
}

/**
 * Whether the log was truncated inside a corrupt record of the file, before several, or before one with a flipped bit.
 * A repair may reconstruct them.
 * Example: after `cp 0.log 0.log.bak`, the operator truncates 0.log at the position that the node has logged.
 */
function lacksCorruptRecords(log: ByteSource, stray: ByteSource): boolean {
  const kept = writtenEnd(log, 0);
  if (kept >= writtenEnd(stray, 0) || !isPrefixOf(log, stray)) return false;
  let [position, offset] = [0, 0n];
  for (const { records = 1, ...frame } of intactFramesIn(log)) {
    if (frame.position < position) continue;
    [position, offset] = [frame.position + frame.bytes, frame.offset + BigInt(records)];
  }
  if (position >= stray.size) return false;
  const boundary = { source: stray, position, offset };
  if (isHealable(boundary)) return true;
  const frames = framesFrom(boundary);
  const lacksFrames =
    kept < writtenEnd(prefixSource(stray, Math.min(frames.position, stray.size)), 0);
  return lacksFrames && frames.end - offset > (kept > position ? 0n : 1n);
}

/** Whether the log has the file's bytes, or at least each intact frame, at the same position. */
export function isContainedIn(stray: ByteSource, log: ByteSource): boolean {
  if (isPrefixOf(stray, log)) return true;
  let hasFrames = false;
  for (const { position, bytes } of intactFramesIn(stray)) {
    if (!isSameRange(stray, log, position, position + bytes)) return false;
    hasFrames = true;
  }
  // A file without frames may be compressed.
  return hasFrames;
}

/** Ignores the blank space at the end of `file`. */
export function isPrefixOf(file: ByteSource, other: ByteSource): boolean {
  return isSameRange(file, other, 0, writtenEnd(file, 0));
}

/** Searches for the frames of both formats, at any position. */
export function* intactFramesIn(file: ByteSource): Generator<FoundFrame> {
  for (const search of [findFrames, findBatches])
    for (const frame of search(file, 0)) if (typeof frame !== 'number') yield frame;
}

function isSameRange(stray: ByteSource, log: ByteSource, from: number, to: number): boolean {
  if (to > log.size) return false;
  let position = from;
  for (const chunk of readInChunks(stray, from, to)) {
    if (Buffer.compare(chunk, readBytes(log, position, chunk.length)) !== 0) return false;
    position += chunk.length;
  }
  return true;
}

/** Returns a finding for each file that may have records. */
export function strayFileProblems(files: readonly StrayFile[]): Problem[] {
  return files.filter(({ mayHaveRecords }) => mayHaveRecords).map(strayFileProblem);
}

/** The finding for a file that no node reads, and that may have records. */
export function strayFileProblem({ path }: { readonly path: string }): Problem {
  const message = `${path}: no node reads this file, and it may have records that the log lacks. See malachi explain EROTATED`;
  return { path, code: 'EROTATED', message, exitCode: 1 };
}
