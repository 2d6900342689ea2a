/*
 * Finds the machine version of a node without replaying its Raft state. Every election logs the version that its group
 * has reached, and all groups reach the same one.
 */
import { dirname, join } from 'node:path';
import { sumOf } from '../basics/lists.js';
import type { Disk } from '../disk/disk.js';
import { withBoundedFile } from '../disk/file-source.js';
import { raftWals } from '../disk/raft-wal.js';
import { isStorageError, orNull } from '../errors.js';
import {
  MAX_RAFT_FILE_BYTES,
  electionVersion,
  scanSegment,
  scanWal,
  type EntrySink,
} from '../format/raft/log-files.js';
import { RaftFormatError } from '../format/raft/term.js';
import type { ByteSource } from '../format/scan/byte-source.js';

/**
 * Returns the highest version in the Raft directory beside a log directory, or 0. It is a lower bound: a corrupt or
 * unreadable file proves nothing.
 */
export function machineVersionBeside(disk: Disk, root: string): number {
  let highest = 0;
  const sink: EntrySink = {
    add: (_index, _term, entry) => {
      const version = electionVersion(entry);
      if (version !== null) highest = Math.max(highest, version);
    },
  };
  const scan = (path: string, read: (file: ByteSource) => void) =>
    orNull(() => withBoundedFile(disk, path, MAX_RAFT_FILE_BYTES, read), provesNothing);

  const wals = orNull(() => raftWals(disk, { root }), isStorageError) ?? [];
  for (const wal of wals) scan(wal, (file) => scanWal(file, { get: () => sink }, true));

  // A restart moves the entries of the WAL to each group's own files.
  for (const directory of new Set(wals.map((wal) => dirname(wal)))) {
    for (const path of orNull(() => smallestLog(disk, directory), isStorageError) ?? []) {
      scan(path, (file) => scanSegment(file, sink, 0, true, () => {}));
    }
  }
  return highest;
}

function provesNothing(error: unknown): boolean {
  return isStorageError(error) || error instanceof RaftFormatError;
}

/** The `.segment` files of the group that has the fewest bytes in them. Other groups can have millions of entries. */
function smallestLog(disk: Disk, directory: string): string[] {
  const logs = disk
    .readDirectory(directory)
    .filter(({ kind }) => kind === 'directory')
    .map(({ name }) => segmentFilesIn(disk, join(directory, name)))
    .filter((paths) => paths.length > 0)
    .map((paths) => ({ paths, bytes: sumOf(paths, (path) => disk.stat(path).size) }));
  return logs.toSorted((a, b) => a.bytes - b.bytes)[0]?.paths ?? [];
}

function segmentFilesIn(disk: Disk, member: string): string[] {
  return disk
    .readDirectory(member)
    .filter(({ name, kind }) => kind === 'file' && name.endsWith('.segment'))
    .map(({ name }) => join(member, name));
}
