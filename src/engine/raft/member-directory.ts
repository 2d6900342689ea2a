/* Reads the files of Raft members: the configuration, the snapshots and the log. */
import { basename, join } from 'node:path';
import type { MemberProgress } from '../../control-plane/raft/commitment.js';
import { MemberLog } from '../../control-plane/raft/member-log.js';
import { faultAt, type RaftFault, newerAt, isNewer } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile, withBoundedFile } from '../../disk/file-source.js';
import { StorageError, hasCode, isMediaError, unlessMissing } from '../../errors.js';
import { parseConfig, type MemberConfig } from '../../format/raft/config.js';
import {
  MAX_RAFT_FILE_BYTES,
  isBlankSegment,
  scanSegment,
  scanWal,
  type EntrySink,
  readSegmentVersion,
} from '../../format/raft/log-files.js';
import { parseSnapshot } from '../../format/raft/state-files.js';
import { MAX_TERM_BYTES, RaftFormatError, NewerVersionError } from '../../format/raft/term.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';
import { readBlock } from '../reading/read-block.js';
import { badSectorsIn } from '../runtime/bad-sectors.js';

/** One node's member of a group. */
export interface Member extends MemberConfig, MemberProgress {
  readonly directory: string;
  readonly snapshotPath: string | null;
  /** A member with a fault is not replayed. */
  readonly faults: RaftFault[];
  /** names.dets does not confirm that the node uses this directory. */
  isGuess: boolean;
  /** Its segments have corrupt entries that later entries replace. */
  hasTornEntries: boolean;
  /** Its node has the group of the cluster flags, which affects the rules of the replay. */
  hasFlagsGroup: boolean;
}

export const isIntact = ({ faults }: Member): boolean => faults.length === 0;

/** A later `ra` may keep the snapshots of all members in this directory. */
export const SNAPSHOT_STORE = 'snapshot_store';

export const BLANK_HEADER = 'the file has only a header of zeros';
export const MAX_CONFIG_BYTES = 64 * 1024;
export const SNAPSHOT_DIRECTORIES = ['snapshots', 'checkpoints', 'recovery_checkpoint'];

/** The faults that say nothing about the contents of a file. */
const accessFaults = new WeakSet<RaftFault>();
const isAccessError = hasCode('EACCES', 'EPERM', 'EMFILE');

export const isAccessFault = (fault: RaftFault): boolean => accessFaults.has(fault);

/** The faults of failed system calls, as opposed to corrupt contents. */
const storageFaults = new WeakSet<RaftFault>();

export const isStorageFault = (fault: RaftFault): boolean => storageFaults.has(fault);

/** Runs `read`. If the file is bad, records a fault and returns `null`. */
export function orFault<T>(path: string, faults: RaftFault[], read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof RaftFormatError || error instanceof StorageError)) throw error;
    const { message } = error;
    if (error instanceof NewerVersionError) {
      faults.push(newerAt(path, message));
      return null;
    }
    const fault = error instanceof StorageError ? { path, message } : faultAt(path, message);
    if (error instanceof StorageError) storageFaults.add(fault);
    if (isAccessError(error)) accessFaults.add(fault);
    faults.push(fault);
    return null;
  }
}

/** macOS stores a file's extended attributes beside it in archives, under this prefix. */
export const isAppleDouble = (path: string): boolean => basename(path).startsWith('._');

/** Sorted by name. A copy of a Raft directory can lack its empty directories. */
export function allPathsIn(disk: Disk, directory: string, suffix = ''): string[] {
  return (unlessMissing(() => disk.readDirectory(directory)) ?? [])
    .flatMap(({ name }) => (name.endsWith(suffix) ? join(directory, name) : []))
    .sort();
}

export function pathsIn(disk: Disk, directory: string, suffix = ''): string[] {
  return allPathsIn(disk, directory, suffix).filter((path) => !isAppleDouble(path));
}

export function readConfig(disk: Disk, directory: string): ReturnType<typeof parseConfig> {
  const bytes = readSmallFile(disk, join(directory, 'config'), MAX_CONFIG_BYTES);
  return parseConfig(bytes, basename(directory));
}

export function readRaftSnapshot(disk: Disk, path: string): ReturnType<typeof parseSnapshot> {
  return parseSnapshot(readSmallFile(disk, path, MAX_TERM_BYTES));
}

export interface MemberSnapshot {
  readonly snapshotPath: string | null;
  /** An empty log that starts at the snapshot. */
  readonly log: MemberLog;
  readonly voters: readonly string[] | null;
  /** Even a corrupt snapshot shows, by its name, how far the member had applied the log. */
  readonly applied: number;
  /** The faults of newer snapshots. `ra` deletes those, which is harmless if the log has their entries. */
  readonly skipped: readonly RaftFault[];
}

/** Finds the newest valid snapshot of a member. */
export function findSnapshot(disk: Disk, directory: string): MemberSnapshot {
  // The names are `<term>_<index>` with fixed widths, so the newest sorts last.
  const paths = SNAPSHOT_DIRECTORIES.flatMap((name) => pathsIn(disk, join(directory, name)))
    .sort((a, b) => (basename(a) < basename(b) ? 1 : -1))
    .flatMap((path) => pathsIn(disk, path, 'snapshot.dat'));
  const hexIndex = paths[0]?.match(/_([\dA-F]{16}).snapshot\.dat$/i)?.[1];
  const applied = hexIndex ? parseInt(hexIndex, 16) : 0;
  const skipped: RaftFault[] = [];
  for (const snapshotPath of paths) {
    const header = orFault(
      snapshotPath,
      skipped,
      () => readRaftSnapshot(disk, snapshotPath).header,
    );
    if (!header) continue;
    const { voters, index } = header;
    const log = new MemberLog(header);
    return { snapshotPath, log, voters, applied: Math.max(applied, index), skipped };
  }
  return { snapshotPath: null, log: new MemberLog(), voters: null, applied, skipped };
}

/** Finds the newer files of a member without reading its entries. */
export function newerFilesOf(disk: Disk, directory: string): RaftFault[] {
  if (basename(directory) === SNAPSHOT_STORE)
    return [newerAt(directory, 'the Raft directory has a shared snapshot store')];

  const faults: RaftFault[] = [];
  orFault(directory, faults, () => {
    for (const path of pathsIn(disk, directory, '.segment'))
      orFault(path, faults, () =>
        withBoundedFile(disk, path, MAX_RAFT_FILE_BYTES, readSegmentVersion),
      );
    faults.push(...findSnapshot(disk, directory).skipped);
  });
  return faults.filter(isNewer);
}

/** Receives a member's entries, and optionally the events of the scan. */
export interface MemberSink extends EntrySink {
  /** Called before each file that may have entries of the member. */
  enterFile?(path: string): void;
  addCorrupt?(index: number, fault: RaftFault): void;
}

/**
 * Streams the entries of members of one node in log order, and records faults on the members.
 *
 * @param verifies whether to verify checksums. A second pass needs that only to skip torn entries.
 * @returns the faults of the WAL, and the uids in it that have no sink.
 */
export function scanMembers(
  disk: Disk,
  directory: string,
  sinks: ReadonlyMap<Member, MemberSink>,
  verifies: boolean,
): { faults: RaftFault[]; otherUids: Set<string> } {
  for (const [{ directory: home, log, faults, hasTornEntries }, sink] of sinks) {
    for (const path of pathsIn(disk, home, '.segment')) {
      const onCorrupt = (index: number, reason: string) =>
        sink.addCorrupt?.(index, faultAt(path, reason));
      sink.enterFile?.(path);
      orFault(path, faults, () =>
        scanLogFile(disk, path, (source) => {
          if (source.size === 0) onCorrupt(Infinity, 'the file is empty');
          else if (isBlankSegment(source)) onCorrupt(Infinity, BLANK_HEADER);
          else scanSegment(source, sink, log.base, verifies || hasTornEntries, onCorrupt);
        }),
      );
    }
  }
  const byUid = new Map([...sinks].map(([member, sink]) => [basename(member.directory), sink]));
  const otherUids = new Set<string>();
  const get = (uid: string): MemberSink | undefined => {
    if (!byUid.has(uid)) otherUids.add(uid);
    return byUid.get(uid);
  };
  const faults: RaftFault[] = [];
  for (const path of pathsIn(disk, directory, '.wal')) {
    for (const sink of sinks.values()) sink.enterFile?.(path);
    orFault(path, faults, () =>
      scanLogFile(disk, path, (source) => scanWal(source, { get }, verifies)),
    );
  }
  // The groups share the WAL, so corruption in it can hide entries of any of them.
  for (const member of sinks.keys()) member.faults.push(...faults);
  return { faults, otherUids };
}

/** If the scan meets a bad sector, the error lists all unreadable ranges of the file. */
function scanLogFile(disk: Disk, path: string, scan: (source: ByteSource) => void): void {
  withBoundedFile(disk, path, MAX_RAFT_FILE_BYTES, (file) => {
    try {
      scan(file);
    } catch (error) {
      if (!isMediaError(error)) throw error;
      const source = new TolerantSource(file);
      for (let at = 0; at < file.size; at += BLOCK_BYTES) readBlock(source, at);
      throw new StorageError(error.code, path, (badSectorsIn(path, source) ?? error).message);
    }
  });
}
