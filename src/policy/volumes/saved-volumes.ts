/*
 * Decides whether the data that a scan has passed over is a backup. A volume is one only if the live volume of the
 * same node was read. Beside v/n1 and v/n2, the volume in v/n3/var/lib/malachi is all that n3 has.
 */
import { basename, dirname, relative, resolve, sep } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import { isSegmentName, isShardName, LOST_AND_FOUND } from '../../format/layout/names.js';
import { isLogDirectoryName } from '../../format/layout/volume-names.js';
import {
  BEFORE_RESTORE,
  classifyDirectory,
  hasMarker,
  logDirectoryOf,
  raftNodes,
  subdirectories,
  type Listing,
} from './classify-directory.js';
import {
  backupMark,
  extendsName,
  hasBackupWord,
  isNamedAfter,
  isPlainBackup,
} from './directory-names.js';
import { linksIn } from './other-data.js';
import { SEARCH_LIMIT } from './unread-folders.js';

/** A volume, or a log directory that is on none. */
export interface NodeDirectory {
  /** Absolute. */
  readonly path: string;
  /** The nodes whose Raft state it has. */
  readonly nodes: readonly string[];
}

/** Whether each volume and log directory in a folder is a backup. A folder that cannot be searched completely is none. */
export function hasOnlyBackups(folder: Listing, live: readonly NodeDirectory[]): boolean {
  // The runbook moves the old files of a volume there, under any node name.
  if (folder.name === BEFORE_RESTORE) return true;
  if (isSegmentName(folder.name) || isShardName(folder.name)) return true;

  const queue = [folder];
  for (const directory of queue) {
    if (queue.length > SEARCH_LIMIT) return false;
    if (!directory.isListed && directory.name !== LOST_AND_FOUND) return false;

    if (belongsToNode(directory)) {
      const found = { path: resolve(directory.path), nodes: raftNodes(directory) };
      if (!live.some((volume) => isBackupOf(found, volume))) return false;
    }

    // One saved segment makes any folder look like a log directory, so only a volume ends the search.
    if (classifyDirectory(directory) === 'volume') continue;
    const links = linksIn(directory);
    for (const child of subdirectories(directory))
      if (!links.includes(child) || logDirectoryOf(child)) queue.push(child);
  }
  return true;
}

/** Saved segments alone, as in incident/copies/orders-r0-s0, are no node's log directory. */
function belongsToNode(directory: Listing): boolean {
  const log = logDirectoryOf(directory);
  return log !== null && (isLogDirectoryName(log.name) || hasMarker(log));
}

/** The Raft state decides if both have one. Otherwise only the paths can show that they belong to one node. */
export function isBackupOf(found: NodeDirectory, live: NodeDirectory): boolean {
  if (found.nodes.length > 0 && live.nodes.length > 0)
    return found.nodes.some((node) => live.nodes.includes(node));

  // n1/log2 or n1/keep/log. With Raft state, it could be any node of a cluster below one saved segment.
  const isInside = containsPath(live.path, found.path);
  if (isInside && found.nodes.length === 0) return true;

  // The live volume n3 has lost the Raft state of malachi@n3.
  const liveName = basename(live.path);
  if (isNamedAfter(liveName, found.nodes)) return true;

  const names = relative(isInside ? live.path : dirname(live.path), found.path).split(sep);
  // A log/ beside the volumes was saved from one of them.
  if (names.length === 1 && names.every(isLogDirectoryName)) return true;

  // backups/monday/data, or 20261230/n3 beside n3.
  const meansBackup = (name: string): boolean => hasBackupWord(name) || isPlainBackup(name);
  const meansLiveNode = (name: string): boolean =>
    name === liveName ||
    extendsName(name, liveName) ||
    backupMark(name, liveName) !== null ||
    isNamedAfter(name, live.nodes);
  return names.some((name) => meansBackup(name) || meansLiveNode(name));
}
