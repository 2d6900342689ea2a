import { basename, join } from 'node:path';
import { groupBy, itemAt } from '../../basics/lists.js';
import type { MemberProgress } from '../../control-plane/raft/commitment.js';
import { MemberLog } from '../../control-plane/raft/member-log.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile, withFile } from '../../disk/file-source.js';
import { StorageError, unlessMissing } from '../../errors.js';
import { scanSegment, scanWal, type EntrySink } from '../../format/raft/log-files.js';
import {
  parseConfig,
  parseDets,
  parseSnapshot,
  type MemberConfig,
} from '../../format/raft/state-files.js';
import { entryTime, textOf, unsignedOf } from '../../format/raft/term-access.js';
import { MAX_TERM_BYTES, RaftFormatError, type Term } from '../../format/raft/term.js';

/** A file that is corrupt, unsupported or unreadable. The message starts with the path. */
export interface RaftFault {
  readonly path: string;
  readonly message: string;
}

/** One node's member of a group that holds topics. */
export interface Member extends MemberConfig, MemberProgress {
  readonly directory: string;
  readonly snapshotPath: string | null;
  /** A member with a fault is not replayed. */
  readonly faults: RaftFault[];
  /** names.dets does not confirm that the node uses this directory. */
  isGuess: boolean;
}

const MAX_CONFIG_BYTES = 64 * 1024;
const MAX_DETS_BYTES = 16 * 1024 * 1024;
const SNAPSHOT_DIRECTORIES = ['snapshots', 'checkpoints', 'recovery_checkpoint'];

export function faultAt(path: string, reason: string): RaftFault {
  return { path, message: `${path}: ${reason}` };
}

/** Runs `read`. If the file is bad, records a fault and returns `null`. */
export function orFault<T>(path: string, faults: RaftFault[], read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof RaftFormatError) faults.push(faultAt(path, error.message));
    else if (error instanceof StorageError) faults.push({ path, message: error.message });
    else throw error;
    return null;
  }
}

/** Sorted by name. A copy of a Raft directory can lack its empty directories. */
function pathsIn(disk: Disk, directory: string, suffix = ''): string[] {
  return (unlessMissing(() => disk.readDirectory(directory)) ?? [])
    .flatMap(({ name }) => (name.endsWith(suffix) ? join(directory, name) : []))
    .sort();
}

/**
 * Finds the members in `ra/<node>` and verifies their logs.
 *
 * @param faults receives the faults that do not prevent a particular member's replay.
 */
export function readMembers(disk: Disk, directory: string, faults: RaftFault[]): Member[] {
  const table = (name: string) => {
    const path = join(directory, name);
    const bytes = orFault(path, faults, () =>
      unlessMissing(() => readSmallFile(disk, path, MAX_DETS_BYTES)),
    );
    return bytes ? parseDets(bytes) : [];
  };
  const uids = new Map(table('names.dets').map(([group, uid]) => [group, textOf(uid)]));
  const progress = new Map(table('meta.dets').map((row) => [textOf(row[0]), row]));
  const candidates = disk.readDirectory(directory).flatMap(({ name, kind }) => {
    const path = join(directory, name);
    const open = () => openMember(disk, path, progress.get(name) ?? [], faults);
    return (kind === 'directory' && orFault(join(path, 'config'), faults, open)) || [];
  });
  const members = [...groupBy(candidates, ({ group }) => group)].map(([group, rivals]) => {
    const registered = rivals.find((member) => basename(member.directory) === uids.get(group));
    if (registered) return registered;
    if (rivals.length === 1 && !uids.has(group)) return itemAt(rivals, 0);
    return { ...lastWritten(disk, directory, rivals), isGuess: true };
  });
  scanMembers(disk, directory, new Map(members.map((member) => [member, member.log])), true);
  for (const member of members.filter((one) => one.faults.length === 0)) {
    const { brokenAt, lastIndex } = member.log;
    if (brokenAt !== null)
      member.faults.push(faultAt(member.directory, `the log has a gap at entry ${brokenAt}`));
    else if (lastIndex < member.applied)
      // A shortened log still yields an older state. An empty log yields nothing.
      (lastIndex === 0 ? member.faults : faults).push(
        faultAt(
          member.directory,
          `the log ends at entry ${lastIndex}, but entry ${member.applied} was applied`,
        ),
      );
  }
  return members;
}

function openMember(
  disk: Disk,
  directory: string,
  [, savedTerm, , savedIndex]: readonly Term[],
  faults: RaftFault[],
): Member | null {
  if (pathsIn(disk, directory).length === 0) return null;
  if (basename(directory) === 'snapshot_store') {
    faults.push(faultAt(directory, 'shared snapshot stores are not supported'));
    return null;
  }
  const config = parseConfig(readSmallFile(disk, join(directory, 'config'), MAX_CONFIG_BYTES));
  if (!config) return null;
  // The names are `<term>_<index>` with fixed widths, so the newest sorts last.
  const snapshots = SNAPSHOT_DIRECTORIES.flatMap((name) => pathsIn(disk, join(directory, name)))
    .sort((a, b) => (basename(a) < basename(b) ? 1 : -1))
    .flatMap((path) => pathsIn(disk, path, 'snapshot.dat'));
  // Even a corrupt snapshot shows, by its name, how far the member had applied the log.
  const hexIndex = snapshots[0]?.match(/_([\dA-F]{16}).snapshot\.dat$/i)?.[1];
  const applied = Math.max(Number(unsignedOf(savedIndex)), hexIndex ? parseInt(hexIndex, 16) : 0);
  const term = typeof savedTerm === 'bigint' ? Number(savedTerm) : null;
  const member = { ...config, directory, term, faults: [], isGuess: false };
  for (const snapshotPath of snapshots) {
    const header = orFault(snapshotPath, faults, () => readRaftSnapshot(disk, snapshotPath).header);
    if (header)
      return {
        ...member,
        snapshotPath,
        log: new MemberLog(header),
        applied: Math.max(applied, header.index),
      };
  }
  return { ...member, snapshotPath: null, log: new MemberLog(), applied };
}

export function readRaftSnapshot(disk: Disk, path: string): ReturnType<typeof parseSnapshot> {
  return parseSnapshot(readSmallFile(disk, path, MAX_TERM_BYTES));
}

/** Terms and indexes restart in each directory, so only the time of the last entry orders them. */
function lastWritten(disk: Disk, directory: string, rivals: readonly Member[]): Member {
  const lastEntries = new Map<Member, Buffer>();
  const sinks = rivals.map((member): [Member, EntrySink] => [
    { ...member, faults: [] },
    { add: (_index, _term, bytes) => void lastEntries.set(member, Buffer.from(bytes)) },
  ]);
  scanMembers(disk, directory, new Map(sinks), true);
  const timeOf = (member: Member): number => {
    const bytes = lastEntries.get(member);
    return Number(bytes ? entryTime(bytes) : null);
  };
  return rivals.reduce((newest, member) => (timeOf(member) > timeOf(newest) ? member : newest));
}

/** Streams the entries of members of one node in log order, and records faults on the members. */
export function scanMembers(
  disk: Disk,
  directory: string,
  sinks: ReadonlyMap<Member, EntrySink>,
  verifies: boolean,
): void {
  for (const [{ directory: home, log, faults }, sink] of sinks) {
    for (const path of pathsIn(disk, home, '.segment'))
      orFault(path, faults, () =>
        withFile(disk, path, (source) => scanSegment(source, sink, log.base, verifies)),
      );
  }
  const byUid = new Map([...sinks].map(([member, sink]) => [basename(member.directory), sink]));
  const faults: RaftFault[] = [];
  for (const path of pathsIn(disk, directory, '.wal'))
    orFault(path, faults, () => withFile(disk, path, (source) => scanWal(source, byUid, verifies)));
  // The groups share the WAL, so corruption in it can hide entries of any of them.
  for (const member of sinks.keys()) member.faults.push(...faults);
}
