/* Reads whatever is intact in one `ra/<node>` directory, including the members that it no longer uses. */
import { basename, dirname, join } from 'node:path';
import { DATA_LOSS } from '../../basics/next-command.js';
import { SurvivingLog } from '../../control-plane/raft/surviving-log.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { readSmallFile, withBoundedFile } from '../../disk/file-source.js';
import { hasCode, isMediaError, isMissing } from '../../errors.js';
import { MAX_RAFT_FILE_BYTES } from '../../format/raft/log-files.js';
import { HashCache } from '../../format/raft/entry-hash.js';
import { parseConfig, sharedSettings } from '../../format/raft/config.js';
import { salvageSegment, type SalvageSink } from '../../format/raft/salvage-log.js';
import { salvageWal } from '../../format/raft/salvage-wal.js';
import { textOf } from '../../format/raft/term-access.js';
import { RaftFormatError, NewerVersionError } from '../../format/raft/term.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import {
  floorOf,
  refuseRebuild,
  type Survivor,
  type SurvivingMember,
  type SurvivingSnapshot,
} from '../../policy/raft/merge/histories.js';
import { MAX_CONFIG_BYTES, pathsIn, readRaftSnapshot, newerFilesOf } from './member-directory.js';
import { START_MARKER } from './node-directory.js';
import { isMetaRow, readTable, registeredGroups } from './node-tables.js';
import { refuseNewerData } from '../../format/newer-data.js';
import { requireKnownRaft } from './raft-sources.js';

/**
 * @param caches by group, shared between the nodes.
 * @throws RefusedError `ENEWER` for a newer file, `ERAFT` for a corrupt header; StorageError.
 */
export function readSurvivors(
  disk: Disk,
  node: string,
  directory: string,
  caches: Map<string | undefined, HashCache>,
): SurvivingMember[] {
  const groups = registeredGroups(disk, directory);
  const { rows } = readTable(disk, join(directory, 'meta.dets'), isMetaRow);
  const progress = new Map(rows.map((row) => [textOf(row[0]), row]));
  const homes = pathsIn(disk, directory).filter((path) => realDirectory(disk, path) !== null);
  requireKnownStateFiles(disk, directory, homes);
  const nodeUids = [...new Set([...homes.map((home) => basename(home)), ...groups.keys()])];
  const members = nodeUids.map((uid) => {
    const home = join(directory, uid);
    const config = readOwnConfig(disk, node, home);
    const [, term = 0, , applied = 0] = (progress.get(uid) ?? []).map((column) =>
      typeof column === 'bigint' && Number.isSafeInteger(Number(column) + 1) ? Number(column) : 0,
    );
    const snapshots = pathsIn(disk, join(home, 'snapshots'));
    const group = config?.group ?? groups.get(uid);
    const cache = caches.get(group) ?? new HashCache();
    caches.set(group, cache);
    return {
      node,
      uid,
      nodeUids,
      group,
      config,
      term,
      applied: Math.max(applied, ...snapshots.map(indexInName)),
      isRegistered: group === groups.get(uid),
      snapshot: newestSnapshot(disk, snapshots),
      log: new SurvivingLog(term, cache),
    };
  });
  for (const { uid, log, snapshot } of members)
    for (const path of pathsIn(disk, join(directory, uid), '.segment')) {
      log.enterFile(path);
      salvageFile(disk, { node, uid, snapshot }, path, new Map([[uid, log]]));
    }
  const logs = new Map(members.map(({ uid, log }) => [uid, log]));
  const wals = pathsIn(disk, directory, '.wal');
  for (const path of wals) {
    for (const log of logs.values()) log.enterFile(path);
    salvageFile(disk, { node, uid: '', snapshot: null }, path, logs);
  }
  const hasLostWal =
    pathExists(disk, join(directory, START_MARKER)) &&
    wals.every((path) => disk.stat(path).size === 0);
  if (hasLostWal) for (const log of logs.values()) log.hole();
  return members;
}

/** The other readers skip what they cannot parse, and a rebuild would then replace it. */
function requireKnownStateFiles(disk: Disk, directory: string, homes: readonly string[]): void {
  requireKnownRaft([
    ...['names.dets', 'meta.dets'].flatMap(
      (name) => readTable(disk, join(directory, name), () => true).faults,
    ),
    ...homes.flatMap((home) => newerFilesOf(disk, home)),
  ]);
}

/** Passes the intact entries of a segment or WAL to the sinks, which are keyed by uid. */
export function salvageFile(
  disk: Disk,
  { node, uid, snapshot }: Pick<Survivor, 'node' | 'uid' | 'snapshot'>,
  path: string,
  sinks: ReadonlyMap<string, SalvageSink>,
): void {
  const sink = sinks.get(uid);
  try {
    withBoundedFile(disk, path, MAX_RAFT_FILE_BYTES, (file) => {
      const source = new TolerantSource(file);
      if (path.endsWith('.wal')) salvageWal(source, sinks);
      else if (sink) salvageSegment(source, floorOf(snapshot), sink);
    });
  } catch (error) {
    throw error instanceof RaftFormatError ? refusalOfFile(node, path, error) : error;
  }
}

function refusalOfFile(node: string, path: string, error: RaftFormatError): Error {
  const name = `${node}: ${join(basename(dirname(path)), basename(path))}`;
  if (error instanceof NewerVersionError) return refuseNewerData(name, error.message);
  return refuseRebuild(
    `${name}: ${error.message}. ${DATA_LOSS}move the file out of ra/. The rebuild then lacks whatever no other member has`,
  );
}

/** Returns `null` if the file is missing or corrupt. */
function unlessCorrupt<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    const isDamage = [isMissing, isMediaError, hasCode('EFBIG')].some((matches) => matches(error));
    if (isDamage || error instanceof RaftFormatError) return null;
    throw error;
  }
}

function readOwnConfig(disk: Disk, node: string, home: string) {
  const path = join(home, 'config');
  return unlessCorrupt(() => {
    const bytes = readSmallFile(disk, path, MAX_CONFIG_BYTES);
    const { config, fault, isAdmitted } = parseConfig(bytes, basename(home));
    if (fault !== null || config.node !== node) return null;
    return {
      ...config,
      bytes,
      settings: sharedSettings(bytes),
      isAdmitted,
    };
  });
}

/** Even a corrupt snapshot shows, by its name, how far the member had applied the log. */
function indexInName(directory: string): number {
  return parseInt(/_([\dA-F]{16})$/i.exec(directory)?.[1] ?? '0', 16);
}

function newestSnapshot(disk: Disk, directories: readonly string[]): SurvivingSnapshot | null {
  for (const directory of directories.toSorted((a, b) => indexInName(b) - indexInName(a))) {
    const path = join(directory, 'snapshot.dat');
    const header = unlessCorrupt(() => readRaftSnapshot(disk, path).header);
    if (header) return { ...header, directory };
  }
  return null;
}
