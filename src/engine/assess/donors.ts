import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError, StorageError, isMissing } from '../../errors.js';
import { matchesLogGlob, parseLogName, parseSegmentName } from '../../format/layout/names.js';
import { NO_SIDECARS } from '../copies/file-targets.js';
import { checkFormat, enclosingLogRoot } from '../copies/log-root.js';
import { copiesBelow, problemsOf } from '../copies/root-listing.js';
import { MANIFEST_NAME, readManifest } from '../quarantine/quarantine-manifest.js';
import { isLogBackupName } from '../quarantine/padded-backups.js';
import type { FileToRead } from '../reading/read-in-lockstep.js';
import type { Problem } from '../runtime/problem.js';

/** A read-only source of records for a repair. */
export interface Donor {
  /** The path as the user typed it. */
  readonly name: string;
  readonly segment: string;
  readonly files: readonly FileToRead[];
}

/**
 * Resolves a `--donor` path to log files. The path can be a log file, a salvaged file, a segment
 * directory, a quarantine entry or a log directory. Only the segment name in a quarantine manifest
 * is trusted.
 *
 * @param segments the segments being repaired. If there is only one, a donor without a segment name
 *   is assumed to belong to it.
 * @throws InvalidInputError if the path is missing, has no log file or belongs to another segment.
 */
export function resolveDonors(disk: Disk, name: string, segments: ReadonlySet<string>): Donor[] {
  const path = resolve(name);
  const isDirectory = kindOf(disk, name) === 'directory';
  const files = isDirectory ? filesIn(disk, path) : [fileToRead(path)];
  if (files.length === 0) {
    const copies = copiesIn(disk, path, segments).map((copy) => {
      return { name, segment: basename(copy), files: filesIn(disk, copy) };
    });
    if (copies.length > 0) return copies;
    const expectation = 'a log file, a segment directory, a quarantine entry or a log directory';
    throw new InvalidInputError(
      `--donor ${name}: expected ${expectation}, found no log file in it`,
    );
  }
  const directory = isDirectory ? path : dirname(path);
  const claims = [claimedSegment(disk, directory), basename(path)].map(segmentIn);
  // If the directory and the file name disagree, the name of another segment wins.
  const claim =
    claims.find((one) => one !== null && !segments.has(one)) ??
    claims.findLast((one) => one !== null) ??
    basename(directory);
  return [{ name, segment: segmentOf(name, claim, segments), files }];
}

/** @throws RefusedError `EFORMAT` if the donor is in a log directory with an unsupported format. */
export function checkDonorFormat(disk: Disk, name: string): void {
  // resolveDonors reports a missing path.
  if (!pathExists(disk, name)) return;
  const root = enclosingLogRoot(disk, disk.realPath(name), []);
  if (root !== null) checkFormat(disk, root);
}

/** Finds the copies of these segments in a log directory and its shards. */
function copiesIn(disk: Disk, logRoot: string, segments: ReadonlySet<string>): string[] {
  const problems: Problem[] = [];
  const copies = [...copiesBelow(disk, logRoot, problems)].filter(({ name }) => segments.has(name));
  const [problem] = problemsOf([...segments], problems);
  if (problem) throw new StorageError(problem.code, problem.path, problem.message);
  return copies.map(({ parent, name }) => join(parent, name));
}

function kindOf(disk: Disk, path: string): string {
  try {
    return disk.stat(path).kind;
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new InvalidInputError(`--donor ${path}: no such file or directory`, 'ENOENT');
  }
}

function filesIn(disk: Disk, directory: string): FileToRead[] {
  return disk
    .readDirectory(directory)
    .filter(({ name, kind }) => {
      return kind !== 'directory' && (matchesLogGlob(name) || isLogBackupName(name));
    })
    .map(({ name }) => fileToRead(join(directory, name)));
}

function fileToRead(path: string): FileToRead {
  return { path, baseOffset: parseLogName(basename(path)), ...NO_SIDECARS };
}

function claimedSegment(disk: Disk, directory: string): string {
  if (!pathExists(disk, join(directory, MANIFEST_NAME))) return basename(directory);
  try {
    return readManifest(disk, directory).segment;
  } catch (error) {
    if (error instanceof InvalidInputError) return '';
    throw error;
  }
}

/** Extracts the segment from a name such as `orders-r0-s4.120-139.log` or `orders-r0-s4.bak`. */
function segmentIn(name: string): string | null {
  return /^.+-r\d+-s\d+(?=$|[._-])/.exec(name)?.[0] ?? null;
}

function segmentOf(name: string, claim: string, segments: ReadonlySet<string>): string {
  if (segments.has(claim)) return claim;
  const [only] = segments;
  const isOther = parseSegmentName(claim) !== null;
  if (only !== undefined && segments.size === 1 && !isOther) return only;
  throw new InvalidInputError(
    isOther
      ? `--donor ${name}: expected records of a segment being repaired, found records of ${claim}`
      : `--donor ${name}: expected exactly one --segment, because the path has no segment name`,
  );
}
