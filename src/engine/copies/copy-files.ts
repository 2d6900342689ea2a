import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import {
  fileStem,
  FENCE_MARKER,
  LOG_SUFFIX,
  MANIFEST_SUFFIX,
  SEALED_SUFFIX,
  SETTLED_MARKER,
  SIDECAR_SUFFIX,
  WORK_NOTES,
  isTakenForLog,
  parseCopyFileName,
  parseLogName,
} from '../../format/layout/names.js';
import { badName, toProblem, orProblem, type Problem } from '../runtime/problem.js';

const NOTES = [...WORK_NOTES];

/** One `.log` file of a copy and what stands beside it. */
export interface LogFile {
  readonly path: string;
  readonly baseOffset: bigint;
  /** Its own `.sealed` marker is there. */
  readonly sealed: boolean;
  /** Its sidecar index is there. */
  readonly indexed: boolean;
  /** Its manifest is there, as nodes since 0.26 leave them. */
  readonly manifested: boolean;
}

/** One replica's copy of one segment, as a directory listing shows it. */
export interface CopyFiles {
  readonly path: string;
  /** What in its directory is the log's, or a note of the toolkit's. */
  readonly entries: readonly DirectoryEntry[];
  /** In the order of their base offsets. */
  readonly logFiles: readonly LogFile[];
  /** The `SEALED` marker is there: the log is fenced as a whole. */
  readonly fenced: boolean;
  /** A `SETTLED` marker is there, whatever it says. */
  readonly settledMarker: boolean;
  /** The command of the toolkit that was cut short while it changed the copy; `null` if none was. */
  readonly unfinished: string | null;
  /** Entries that end in `.log` and cannot be the log's files; sidecars and markers of log files that are gone. */
  readonly problems: readonly Problem[];
}

/** Lists a copy's directory; opens none of its files. @throws StorageError if it cannot be listed. */
export function listCopyFiles(
  disk: Disk,
  path: string,
  entries: readonly DirectoryEntry[] = disk.readDirectory(path),
): CopyFiles {
  const names = new Set(entries.map((entry) => entry.name));
  const logFiles: LogFile[] = [];
  const problems: Problem[] = [];
  for (const { name } of entries) {
    if (!isTakenForLog(name)) {
      const log = logOf(name);
      if (log !== null && !names.has(log)) problems.push(withoutLog(join(path, name), log));
      continue;
    }
    const filePath = join(path, name);
    const baseOffset = parseLogName(name);
    if (baseOffset === null) {
      problems.push(toProblem(filePath, badName(filePath, `<20 digits>${LOG_SUFFIX}`)));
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
  return {
    path,
    entries: entries.filter(
      ({ name }) => isTakenForLog(name) || WORK_NOTES.has(name) || parseCopyFileName(name),
    ),
    logFiles,
    fenced: names.has(FENCE_MARKER),
    settledMarker: names.has(SETTLED_MARKER),
    unfinished: NOTES.find(([note]) => names.has(note))?.[1] ?? null,
    problems,
  };
}

/** A copy's directory when its job was queued, which may be hours before it is read. */
export interface EarlyListing {
  readonly entries: readonly DirectoryEntry[];
  /** The directory's, just before: while these stay, no entry has come or gone. */
  readonly identity: string;
  readonly mtimeNs: bigint;
  /** Of its log files: for progress, and for sharing out. */
  readonly bytes: number;
}

/** `null` if it cannot be listed: why is told when it is read. */
export function listEarly(disk: Disk, path: string): EarlyListing | null {
  return orProblem(path, [], () => {
    const { identity, mtimeNs } = disk.stat(path);
    const entries = disk.readDirectory(path);
    const logs = entries.filter(({ name }) => isTakenForLog(name));
    const bytes = sumOf(logs, ({ name }) => disk.stat(`${path}/${name}`).size);
    return { entries, identity, mtimeNs, bytes };
  });
}

/** For an inventory, which can have a million copies: the key is there only where it says something. */
export function unfinishedIn({ unfinished }: CopyFiles): { readonly unfinished?: string } {
  return unfinished === null ? {} : { unfinished };
}

/** Name of the log file that a sidecar or a marker of one file belongs to; `null` for any other name. */
function logOf(name: string): string | null {
  const { kind = 'log', baseOffset = null } = parseCopyFileName(name) ?? {};
  return kind === 'log' || baseOffset === null ? null : fileStem(baseOffset) + LOG_SUFFIX;
}

/** What it belongs to was taken away, or the system's removal of both was cut short. */
function withoutLog(path: string, log: string): Problem {
  const message = `${path}: expected ${log} beside it, found none`;
  return { path, code: 'ENOLOG', message, exitCode: 1 };
}

/** Whether a problem is of a file whose log file is gone: what is there can be read all the same. */
export function isWithoutLog({ code }: Problem): boolean {
  return code === 'ENOLOG';
}
