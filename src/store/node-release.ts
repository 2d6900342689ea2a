/*
 * Finds the rules of the Malachi server that uses a log directory. The files give only a lower bound: a node may have
 * been upgraded since it wrote them. It may also have been rolled back, as far as its format marker allows.
 */
import { dirname, join, resolve } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { readSmallFile } from '../disk/file-source.js';
import { isStorageError, orNull } from '../errors.js';
import { releasesInMarker, type MarkerReleases } from '../format/layout/markers.js';
import {
  FORMAT_MARKER,
  logRootOfCopy,
  parseCopyFileName,
  parseSegmentName,
  rangeKey,
} from '../format/layout/names.js';
import {
  namedRules,
  NEWEST_RULES,
  releaseOfMachineVersion,
  releaseOfManifest,
  rulesOf,
  SERVER_RULES,
  type RulesChoice,
  type ServerRules,
} from '../format/server-rules.js';
import { parseManifest } from '../format/sidecar/file-manifest.js';
import { machineVersionBeside } from './machine-version.js';

/** How many copies of a log directory are searched for manifests. */
const MAX_SEARCHED_COPIES = 64;
const MAX_REMEMBERED_DIRECTORIES = 256;
const MAX_FILE_BYTES = 65536;

/**
 * Returns the choice of rules for a copy: those of `release`, or else of the newest release that the format marker, a
 * manifest or the machine version proves. Nothing is read until the choice is called, and a file that cannot be read proves nothing.
 *
 * @param release a release, or a name from `other_rules`.
 */
export function rulesOfCopy(disk: Disk, directory: string, release?: string): RulesChoice {
  let rules: ServerRules | undefined;
  return () => {
    rules ??= release === undefined ? provenRules(disk, resolve(directory)) : namedRules(release);
    return rules;
  };
}

/** The rules of every release that could start on a copy's log directory. A guard must hold for all of them. */
export function possibleRules(disk: Disk, directory: string): ServerRules[] {
  const oldest = rulesOf(requiredRelease(disk, logRootOfCopy(resolve(directory))));
  return SERVER_RULES.slice(SERVER_RULES.indexOf(oldest));
}

/** The oldest release that the format marker of a log directory allows. */
export function requiredRelease(disk: Disk, root: string): string {
  return rulesOf(...readMarker(disk, root).required).since;
}

function provenRules(disk: Disk, directory: string): ServerRules {
  const { required, writtenBy } = readMarker(disk, logRootOfCopy(directory));
  const inMarker = [...required, ...writtenBy];
  if (rulesOf(...inMarker) === NEWEST_RULES) return NEWEST_RULES;

  const inManifests = [
    ...releasesInCopy(disk, directory),
    ...releasesBeside(disk, dirname(directory)),
  ];
  const inLog = [...inMarker, ...inManifests];
  if (rulesOf(...inLog) === NEWEST_RULES) return NEWEST_RULES;

  // This takes the most reading. Example: a node was upgraded to 0.30 today, and has sealed no file since.
  return rulesOf(...inLog, ...releasesInRaftState(disk, logRootOfCopy(directory)));
}

function releasesInRaftState(disk: Disk, root: string): readonly string[] {
  return remember(disk, root, 'raft', () => [
    releaseOfMachineVersion(machineVersionBeside(disk, root)),
  ]);
}

function readMarker(disk: Disk, root: string): MarkerReleases {
  const path = join(root, FORMAT_MARKER);
  const bytes = orNull(() => readSmallFile(disk, path, MAX_FILE_BYTES), isStorageError);
  return releasesInMarker(bytes ? new TextDecoder().decode(bytes) : '');
}

function releasesInCopy(disk: Disk, directory: string): string[] {
  const entries = orNull(() => disk.readDirectory(directory), isStorageError) ?? [];
  return entries
    .filter(({ name }) => parseCopyFileName(name)?.kind === 'manifest')
    .map(({ name }) => {
      const path = join(directory, name);
      const bytes = orNull(() => readSmallFile(disk, path, MAX_FILE_BYTES), isStorageError);
      return releaseOfManifest(parseManifest(bytes)?.version);
    });
}

interface Search {
  /** Changes when a copy is added to the directory or removed from it. */
  readonly stamp: string;
  readonly releases: readonly string[];
}

/** Each thread searches a directory once. A node creates a copy after each seal, which starts a new search. */
const searches = new WeakMap<Disk, Map<string, Search>>();

/** Repeats the search of a directory only once a copy was added to it or removed from it. */
function remember(
  disk: Disk,
  directory: string,
  subject: 'manifests' | 'raft',
  search: () => readonly string[],
): readonly string[] {
  const stat = orNull(() => disk.stat(directory), isStorageError);
  if (!stat) return [];

  const key = `${subject} ${directory}`;
  const stamp = `${stat.identity} ${stat.mtimeNs} ${stat.linkCount}`;
  const remembered = searches.getOrInsert(disk, new Map<string, Search>());
  const earlier = remembered.get(key);
  if (earlier?.stamp === stamp) return earlier.releases;

  const releases = search();
  if (remembered.size >= MAX_REMEMBERED_DIRECTORIES) remembered.clear();
  remembered.set(key, { stamp, releases });
  return releases;
}

/** The releases that the manifests of the copies in `parent` prove. */
function releasesBeside(disk: Disk, parent: string): readonly string[] {
  return remember(disk, parent, 'manifests', () => {
    const entries = orNull(() => disk.readDirectory(parent), isStorageError) ?? [];
    const copies = lastSealedFirst(entries.map(({ name }) => name)).slice(0, MAX_SEARCHED_COPIES);
    return [...new Set(copies.flatMap((name) => releasesInCopy(disk, join(parent, name))))];
  });
}

/**
 * Orders segments by how likely they show an upgrade. In each range, that is the last segment but one, then the earlier
 * ones. The last segment is normally active, and has no manifest.
 */
export function lastSealedFirst(names: readonly string[]): string[] {
  const segments = names.flatMap((name) => {
    const id = parseSegmentName(name);
    return id ? { name, range: rangeKey(id), number: id.segment } : [];
  });
  const ranked = Map.groupBy(segments, ({ range }) => range)
    .values()
    .flatMap((range) =>
      range
        .toSorted((a, b) => Number(b.number - a.number))
        .map(({ name }, age) => ({ name, rank: age === 0 ? names.length : age })),
    );
  return [...ranked].sort((a, b) => a.rank - b.rank).map(({ name }) => name);
}
