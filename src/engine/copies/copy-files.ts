import { basename } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import { childPath } from '../../basics/paths.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import {
  fileStem,
  FENCE_MARKER,
  LOG_SUFFIX,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SETTLED_MARKER,
  SIDECAR_SUFFIX,
  INTENT_MARKERS,
  matchesLogGlob,
  parseCopyFileName,
  parseLogName,
} from '../../format/layout/names.js';
import {
  badName,
  LOG_NAME_ADVICE,
  orProblem,
  toProblem,
  type Problem,
} from '../runtime/problem.js';
import { isStrayName, isTemporaryName } from './stray-files.js';

const NOTES = [...INTENT_MARKERS];
const MISNAMED_LOG_ADVICE = `${LOG_NAME_ADVICE}. To read it, pass the file itself to malachi inspect`;

/** A `.log` file, and which of its sidecars and markers exist. */
export interface LogFile {
  readonly path: string;
  readonly baseOffset: bigint;
  /** The file has a `.sealed` marker. */
  readonly sealed: boolean;
  /** The file has a sidecar index. */
  readonly indexed: boolean;
  /** The file has a manifest (written by Malachi 0.26 and later). */
  readonly manifested: boolean;
}

/** One replica's copy of one segment, as a directory listing shows it. */
export interface CopyFiles {
  readonly path: string;
  /** The segment's files and intent markers, without unrelated entries. */
  readonly entries: readonly DirectoryEntry[];
  /** In the order of their base offsets. */
  readonly logFiles: readonly LogFile[];
  /** The copy has a `SEALED` marker, which fences it against further appends. */
  readonly fenced: boolean;
  /** The copy has a `SETTLED` marker, which may be invalid. */
  readonly settledMarker: boolean;
  /** The command that was interrupted while changing the copy, if any. */
  readonly unfinished: string | null;
  /** Misnamed log files, and signs of a missing log file. */
  readonly problems: readonly Problem[];
  /** The paths to pass to `checkStrayFiles`. */
  readonly strayPaths: readonly string[];
  /** Set if the directory has subdirectories, which no node reads. */
  readonly hasFolders?: true;
  /** Set if the directory has no log file, but has entries that neither a node nor `malachi` writes. */
  readonly hasOtherContents?: true;
}

/**
 * Lists a copy's directory. Opens no file.
 *
 * @throws StorageError if the directory cannot be listed.
 */
export function listCopyFiles(
  disk: Disk,
  path: string,
  entries: readonly DirectoryEntry[] = disk.readDirectory(path),
): CopyFiles {
  const names = new Set(entries.map((entry) => entry.name));
  const logFiles: LogFile[] = [];
  const problems: Problem[] = [];
  const strayPaths: string[] = [];
  for (const { name, kind } of entries) {
    if (!matchesLogGlob(name)) {
      const log = logOf(name);
      if (log !== null && !names.has(log))
        problems.push(orphanedSidecarProblem(childPath(path, name), log));
      if (kind !== 'directory' && isStrayName(name)) strayPaths.push(childPath(path, name));
      continue;
    }
    const filePath = childPath(path, name);
    const baseOffset = parseLogName(name);
    if (baseOffset === null) {
      problems.push(toProblem(filePath, badName(filePath, MISNAMED_LOG_ADVICE)));
      continue;
    }
    const stem = name.slice(0, -LOG_SUFFIX.length);
    logFiles.push({
      path: filePath,
      baseOffset,
      sealed: names.has(stem + SEALED_SUFFIX),
      indexed: names.has(stem + SIDECAR_SUFFIX),
      manifested: names.has(stem + MANIFEST_SUFFIX),
    });
  }
  const inner = logFiles.length === 0 && entries.find(({ name }) => name === basename(path));
  if (inner && inner.kind !== 'file') problems.push(nestedCopyProblem(path));

  const hasOtherContents =
    logFiles.length === 0 && entries.some((one) => !isCopyEntry(one) && !isTemporaryName(one.name));
  return {
    path,
    entries: entries.filter(isCopyEntry),
    logFiles,
    fenced: names.has(FENCE_MARKER),
    settledMarker: names.has(SETTLED_MARKER),
    unfinished: NOTES.find(([note]) => names.has(note))?.[1] ?? null,
    problems,
    strayPaths,
    ...(entries.some(({ kind }) => kind === 'directory') && { hasFolders: true }),
    ...(hasOtherContents && { hasOtherContents }),
  };
}

function isCopyEntry({ name }: DirectoryEntry): boolean {
  return matchesLogGlob(name) || INTENT_MARKERS.has(name) || parseCopyFileName(name) !== null;
}

/** A listing cached when the job was queued, possibly hours before the copy is read. */
export interface CachedListing {
  readonly entries: readonly DirectoryEntry[];
  /** The directory's inode and mtime before the listing. The cache is valid while both match. */
  readonly identity: string;
  readonly mtimeNs: bigint;
  /** Total size of the log files, for progress and load balancing. */
  readonly bytes: number;
}

/** Returns `null` if listing fails. The error is reported when the copy is read. */
export function prefetchListing(disk: Disk, path: string): CachedListing | null {
  return orProblem(path, [], () => {
    const { identity, mtimeNs } = disk.stat(path);
    const entries = disk.readDirectory(path);
    const logs = entries.filter(({ name }) => matchesLogGlob(name));
    const bytes = sumOf(logs, ({ name }) => disk.stat(`${path}/${name}`).size);
    return { entries, identity, mtimeNs, bytes };
  });
}

/** Omits the key unless it is set, because an inventory can list a million copies. */
export function unfinishedIn({ unfinished }: CopyFiles): { readonly unfinished?: string } {
  return unfinished === null ? {} : { unfinished };
}

/** Returns the name of the log file that a sidecar or per-file marker belongs to, or `null`. */
function logOf(name: string): string | null {
  const { kind = 'log', baseOffset = null } = parseCopyFileName(name) ?? {};
  return kind === 'log' || baseOffset === null ? null : fileStem(baseOffset) + LOG_SUFFIX;
}

/** The log file was deleted, or the server was interrupted while removing both files. */
function orphanedSidecarProblem(path: string, log: string): Problem {
  const message = `${path}: expected ${log} beside it, found none`;
  return { path, code: 'ENOLOG', message, exitCode: 1 };
}

/** `cp -r SAVED EXISTING` puts the saved copy inside the existing one, where no node reads it. */
function nestedCopyProblem(copy: string): Problem {
  const path = childPath(copy, basename(copy));
  const message = `${path}: expected log files in ${copy}, found a directory of the same name. Move its files up, or pass it as --donor`;
  return { path, code: 'ENOLOG', message, exitCode: 1 };
}

/** Whether the problem is only that log files are missing. The rest of the copy is still readable. */
export function isMissingLog({ code }: Problem): boolean {
  return code === 'ENOLOG';
}
