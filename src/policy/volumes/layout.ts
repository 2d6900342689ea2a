/* Divides the directories below a target into the nodes' live data and everything that is passed over. */
import { basename } from 'node:path';
import { QUARANTINE_ENTRY_SUFFIX } from '../../format/layout/names.js';
import {
  BEFORE_RESTORE,
  classifyDirectory,
  hasRaftState,
  hasSegments,
  logDirectoryOf,
  logIn,
  nodeNames,
  raftDirectories,
  raftNodes,
  subdirectories,
  type DirectoryKind,
  type Listing,
} from './classify-directory.js';
import {
  backupMark,
  extendsName,
  hasBackupWord,
  isNamedAfter,
  isPlainBackup,
  isSameSeries,
} from './directory-names.js';
import { dataIn, linkDestinations, segmentsIn } from './other-data.js';
import { volumePathOf } from './other-volumes.js';
import { isLogDirectoryName, VOLUME_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';

export interface VolumePlace {
  /** The target itself or, in a parent of volumes, one of its subdirectories. */
  readonly directory: Listing;
  /** The log directory: `directory` itself, or `log/` in it. It does not have to exist. */
  readonly root: Listing;
  /** `root` has copies or a format marker. */
  readonly hasLog: boolean;
  /** If it has neither, the other log directories on the volume. They may be backups. */
  readonly otherRoots: readonly Listing[];
  /** If there are two readings of the node's directory, a message that names both. */
  readonly doubt: string | null;
  /** If a node's volume may lie one level too deep in this directory, a message that names it. */
  readonly innerVolume: string | null;
}

export interface Layout {
  readonly kind: DirectoryKind;
  /** Includes directories without Malachi's files, because a replaced disk is one. */
  readonly volumes: readonly VolumePlace[];
  /** The directories with copies or log files that belong to no live log directory. */
  readonly ignored: readonly string[];
  /** The directories that are read through a link of a live log directory. */
  readonly linked: readonly string[];
}

/** What a new file system, this program or its manual leaves in an otherwise empty directory. */
export const NO_VOLUME =
  /^(\..*|lost\+found|HOLD|malachi(-(quarantine|kept|pieces|report|toolkit\.lock\.\d+)|\..*))$/s;

export function layoutOf(target: Listing): Layout {
  const kind = classifyDirectory(target);
  const volumes =
    kind === 'parent' ? volumesIn(target) : [placeAt(target, !isLogDirectoryName(target.name))];
  if (kind === 'copy' || kind === 'other') return { kind, volumes, ignored: [], linked: [] };
  const used = volumes.filter(isUsed);
  const others = used.flatMap(({ directory, root }) => [
    ...(directory === root ? [] : savedIn(directory, [root], true)),
    // A folder of log files in a log directory is read like a copy.
    ...dataIn(root).filter((data) => !isCopyIn(root, data)),
  ]);
  if (kind === 'parent') {
    // Beside bare log directories, a folder of log files is one more input for the commands that take files.
    const hasVolumes = used.some(({ directory, root }) => directory !== root);
    const live = used.map(({ directory }) => directory);
    others.push(...savedIn(target, live, hasVolumes));
  }
  const linked = linkDestinations(
    others,
    used.map(({ root }) => root),
  );
  const unlinked = (directories: readonly Listing[]) =>
    directories.filter((data) => !linked.includes(data));
  return {
    kind,
    volumes: volumes.map((volume) => ({ ...volume, otherRoots: unlinked(volume.otherRoots) })),
    ignored: unlinked(others)
      .map(({ path }) => path)
      .sort(),
    linked: linked.map(({ path }) => path),
  };
}

/** Whether a place has a node's files, unlike a replaced disk or an unrelated directory. */
export function isUsed({ directory, root, hasLog }: VolumePlace): boolean {
  return hasLog || (directory !== root && hasRaftState(directory));
}

function placeAt(directory: Listing, isBlankVolume: boolean): VolumePlace {
  const root = logDirectoryOf(directory) ?? (isBlankVolume ? logIn(directory) : directory);
  const hasLog = logDirectoryOf(root) === root;
  const candidates = () => [...subdirectories(directory), root.child(root.name)];
  const otherRoots = hasLog ? [] : candidates().filter((one) => logDirectoryOf(one) === one);
  const doubt =
    classifyDirectory(directory) === 'ambiguous'
      ? `${directory.path}: cannot tell whether its own segments are live, or those in ${dataIn(
          directory,
        )
          .map(({ path }) => path)
          .join(
            ' and ',
          )}. Move the saved copies elsewhere, or replace the target with a --node for each live log directory`
      : null;
  return {
    directory,
    root,
    hasLog,
    otherRoots: [...new Set(otherRoots)],
    doubt,
    innerVolume: null,
  };
}

function volumesIn(parent: Listing): VolumePlace[] {
  const children = subdirectories(parent);
  const areVolumes = children.some((one) => classifyDirectory(one) === 'volume');
  const all = children.map((one) => placeAt(one, areVolumes));
  const used = all.filter(isUsed).map(({ directory }) => directory);
  const live = used.filter(
    (volume) => !used.some((other) => isBackupOf(volume, other) || isAliasOf(volume, other)),
  );
  const blanks = children.filter((one) => !used.includes(one));
  return all
    .filter(({ directory }) => live.includes(directory) || !used.includes(directory))
    .map((place) =>
      live.includes(place.directory)
        ? { ...place, doubt: place.doubt ?? describeMove(place.directory, live, blanks) }
        : { ...place, innerVolume: describeInnerVolume(place.directory, live) },
    );
}

const EMPTY_START = 'A node that starts on an empty volume can delete segments';

function describeMove(
  volume: Listing,
  live: readonly Listing[],
  blanks: readonly Listing[],
): string | null {
  const home = blanks.find((blank) => wasMovedFrom(volume, blank, live));
  if (!home) return null;
  return `${volume.path}: this volume seems to have been moved aside, because ${home.path} has no data. ${EMPTY_START}. If its node uses ${volume.path}, name each volume that the nodes will use. Otherwise move the data back`;
}

/** `disk4/backup` raises no doubt if its node has another volume. */
function describeInnerVolume(blank: Listing, live: readonly Listing[]): string | null {
  if (!live.some(({ name }) => isSameSeries(name, blank.name))) return null;
  const liveNodes = live.flatMap(raftNodes);
  const inner = subdirectories(blank).find(
    (child) =>
      hasSegments(logIn(child)) && !raftNodes(child).some((node) => liveNodes.includes(node)),
  );
  if (!inner || isLogDirectoryName(inner.name)) return null;
  return `${blank.path}: expected a volume like those beside it, found one inside, in ${inner.path}. ${EMPTY_START}. If its node uses ${inner.path}, name each volume that the nodes will use. Otherwise move the data up`;
}

function areDifferentNodes(volume: Listing, other: Listing): boolean {
  return (
    hasRaftState(volume) &&
    hasRaftState(other) &&
    raftNodes(volume).join() !== raftNodes(other).join()
  );
}

/**
 * Of two candidates for one node, `n3.bak` is the backup of `n3`. A name that can mean anything else
 * decides nothing: taking `n1-restored` for a backup would make `settle` truncate `n1-failed`.
 */
function isBackupOf(volume: Listing, other: Listing): boolean {
  if (volume === other || areDifferentNodes(volume, other)) return false;
  const nodes = raftNodes(volume);
  const mark = backupMark(volume.name, other.name);
  if (mark === 'word') return true;
  if (nodes.length === 0)
    return (
      hasRaftState(other) &&
      (mark === 'date' || isPlainBackup(volume.name) || isLogDirectoryName(volume.name))
    );
  // The live volume may be the one that has lost its Raft state.
  if (mark === 'date') return hasRaftState(other) || isNamedAfter(other.name, nodes);
  return isPlainBackup(volume.name) && hasRaftState(other) && isNamedAfter(other.name, nodes);
}

/** With the link `n3 -> n3-ssd`, both names lead to one log directory. */
function isAliasOf(volume: Listing, other: Listing): boolean {
  return (
    extendsName(volume.name, other.name) &&
    !areDifferentNodes(volume, other) &&
    logDirectoryOf(volume)?.realPath() === logDirectoryOf(other)?.realPath()
  );
}

/** After `mv n3 n3.old; mkdir n3`, the node starts on the empty `n3`, whatever `n3.old` contains. */
function wasMovedFrom(volume: Listing, blank: Listing, live: readonly Listing[]): boolean {
  if (NO_VOLUME.test(blank.name)) return false;
  const peers = live.filter((other) => other !== volume);
  const extendsBlank = ({ name }: Listing) => extendsName(name, blank.name);
  // `data` beside `data-1` and `data-2` is not the origin of either.
  if (extendsBlank(volume)) return !peers.some(extendsBlank) && isVacated(blank, volume);
  if (!isEmptyVolume(blank)) return false;
  const isNamesake = ({ name }: Listing) => isNamedAfter(name, raftNodes(volume));
  if (isNamesake(blank)) return !isNamesake(volume);
  const isInSeries = ({ name }: Listing) => peers.some((peer) => isSameSeries(peer.name, name));
  return hasBackupWord(volume.name) && isInSeries(blank) && !isInSeries(volume);
}

/**
 * A namesake with other files has another purpose: `n3` can have the configuration for `n3-data`.
 * It still counts as vacated if the volume is named like `n3.old`, or if `n3` contains a nested volume.
 */
function isVacated(namesake: Listing, volume: Listing): boolean {
  return (
    isEmptyVolume(namesake) ||
    backupMark(volume.name, namesake.name) === 'word' ||
    subdirectories(namesake).some((child) => hasSegments(logIn(child)))
  );
}

function isEmptyVolume(directory: Listing): boolean {
  // On a volume, malachi.conf or malachi.env is the operator's file.
  const isTrace = (name: string) => NO_VOLUME.test(name) && !name.startsWith('malachi.');
  return directory.entries.every(({ name }) =>
    VOLUME_DIRECTORY_NAMES.includes(name)
      ? directory.child(name).entries.every((entry) => NO_VOLUME.test(entry.name))
      : isTrace(name) || name === BEFORE_RESTORE,
  );
}

/** The saved segments and backups beside live directories. */
function savedIn(directory: Listing, live: readonly Listing[], withCopies: boolean): Listing[] {
  const others = dataIn(directory, live).filter((data) => withCopies || !isCopyIn(directory, data));
  return [...segmentsIn(directory), ...others];
}

function isCopyIn(parent: Listing, data: Listing): boolean {
  return parent.child(data.name) === data && classifyDirectory(data) === 'copy';
}

/** If a volume has no Raft state where its node will look, the directories that do, such as `ra/ra`. */
export function otherRaftDirectories({ directory, root }: VolumePlace): Listing[] {
  if (directory === root || hasRaftState(directory)) return [];
  const nested = raftDirectories(directory).flatMap(subdirectories);
  // The name of a quarantine entry starts with that of its node.
  const hasNode = (one: Listing) =>
    nodeNames(one).some((name) => !QUARANTINE_ENTRY_SUFFIX.test(name));
  return [...subdirectories(directory), ...nested].filter(hasNode);
}

/** A volume with data, and the target in which it was found. */
export interface TargetPlace {
  readonly target: string;
  readonly path: string;
  readonly root: string;
  readonly isNested: boolean;
  readonly owner: string | null;
}

/** The volumes that are the only one in their target, and are not the target itself. */
export function descendedInto<Place extends TargetPlace>(places: readonly Place[]): Place[] {
  return places.filter(
    (one) => one.isNested && places.every((other) => other === one || other.target !== one.target),
  );
}

/**
 * Describes a volume that lies one level deeper than its peers; `null` if there is none. Of the targets
 * `v/n1 v/n2 v/n3`, the third node starts on `v/n3`, and not on the `v/n3/old` that was found in it.
 * A volume that is named like its peers or after its node is no such case: `n1:/var/lib/malachi n2:/var/lib`.
 */
export function findTooDeep(places: readonly TargetPlace[]): string | null {
  const peers = places.flatMap(({ path, isNested }) => (isNested ? [] : volumePathOf(path)));
  const fits = (path: string, owner: string | null) =>
    peers.some((peer) => isSameSeries(basename(peer), basename(path))) ||
    (owner !== null && isNamedAfter(basename(path), [owner]));
  const volume = descendedInto(places).find(
    ({ target, path, owner }) => peers.length > 0 && (!fits(path, owner) || fits(target, owner)),
  );
  return volume
    ? `${volume.target}: expected a volume like the other targets, found its copies one level deeper, in ${volume.root}. A node that starts on ${volume.target} would find no data. Move the data up, or name ${volume.path} if the node uses that directory`
    : null;
}
