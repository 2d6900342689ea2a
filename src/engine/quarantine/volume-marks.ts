/* Reads the marks by which a backup recognizes its volume, and stores them in a backup's record. */
import { basename, resolve } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import type { JsonNode } from '../../json/json-node.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import type { WatchedFiles } from '../../disk/watched-files.js';
import { isStorageError, orNull } from '../../errors.js';
import type { VolumeMarks } from '../../policy/undo/backup-owner.js';
import { isFullNodeName } from '../../policy/volumes/host-names.js';
import { nodeDirectoriesBeside } from '../cluster/volumes.js';
import { hasLogName, raftParentsOf } from '../copies/find-volumes.js';

/** The marks that all copies in a log directory share. */
export type LogMarks = Omit<VolumeMarks, 'copyStamp'>;

/** A log directory with its links resolved, and the other paths that lead to its node's Raft state. */
export type LogPlace = Pick<WatchedFiles, 'root' | 'aliases' | 'raftDirectories'>;

/** With `ra_dir`, the volume's `ra/` is a leftover, and names no owner. */
export function readLogMarks(disk: Disk, place: LogPlace): LogMarks {
  const raftNames = hasRaftElsewhere(disk, place) ? [] : namesUnderRa(disk, place);
  return { logStamp: logStampOf(disk, place.root), raftNames };
}

/**
 * A backup records the names of both `ra_dir` and a leftover, because its undo may not be told of `ra_dir`.
 *
 * @throws StorageError, because a backup that silently lacked its stamp could be refused later.
 */
export function marksToRecord(disk: Disk, place: LogPlace): LogMarks {
  const { root, raftDirectories = [] } = place;
  const elsewhere = hasRaftElsewhere(disk, place)
    ? raftDirectories.map((path) => basename(path))
    : [];
  const names = [...elsewhere.filter(isFullNodeName), ...namesUnderRa(disk, place)];
  return { logStamp: stampOf(disk.stat(root)), raftNames: [...new Set(names)] };
}

/**
 * Without a birth time there is no stamp, because hosts with the same history have the same inodes.
 *
 * @throws StorageError
 */
export function copyStampToRecord(disk: Disk, directory: string): string | null {
  const stat = disk.stat(directory);
  return stat.birthNs > 0n ? stampOf(stat) : null;
}

/** `null` also if the directory is missing or unreadable. */
export function copyStampOf(disk: Disk, directory: string): string | null {
  return orNull(() => copyStampToRecord(disk, directory), isStorageError);
}

/** This stamp is only weak evidence, so the inode is enough. */
export function logStampOf(disk: Disk, root: string): string | null {
  const stat = orNull(() => disk.stat(root), isStorageError);
  return stat && stampOf(stat);
}

/** Omits the device, whose number can change at each mount. */
function stampOf({ identity, birthNs }: FileStat): string {
  return `${identity.slice(identity.indexOf(':') + 1)}:${birthNs}`;
}

/** The paths of a log directory beside which `ra/` can be. */
function pathsOnVolumes({ root, aliases = [] }: LogPlace): string[] {
  return [root, ...aliases].filter(hasLogName).map((path) => resolve(path));
}

function hasRaftElsewhere(disk: Disk, place: LogPlace): boolean {
  const { raftDirectories = [] } = place;
  if (raftDirectories.length === 0) return false;
  const parents = pathsOnVolumes(place).flatMap((root) => raftParentsOf(disk, root));
  return !raftDirectories.some((path) => parents.some((ra) => containsPath(ra, resolve(path))));
}

function namesUnderRa(disk: Disk, place: LogPlace): string[] {
  const directories = pathsOnVolumes(place).flatMap((root) => nodeDirectoriesBeside(disk, root));
  return [...new Set(directories.map((path) => basename(path)))];
}

export function marksDocument({ copyStamp, logStamp, raftNames }: VolumeMarks): object {
  return { copy_stamp: copyStamp, log_stamp: logStamp, raft_names: raftNames };
}

/** Reads the key `volume` of a record. @throws InvalidInputError if it is present and invalid. */
export function parseMarks(record: JsonNode): { readonly volume?: VolumeMarks } {
  if (!record.has('volume')) return {};
  const marks = record.field('volume').object('an object');
  const stamp = (key: string) => marks.field(key).nullable((node) => node.text('a stamp'));
  const names = [...marks.field('raft_names').elements('an array')];
  const volume = {
    copyStamp: stamp('copy_stamp'),
    logStamp: stamp('log_stamp'),
    raftNames: names.map((name) => name.text('the name of a node')),
  };
  return { volume };
}
