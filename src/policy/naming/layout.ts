/* Divides the directories below a target into the nodes' live data and everything that is passed over. */
import { basename } from 'node:path';
import { parseLogName } from '../../format/layout/names.js';
import {
  BEFORE_RESTORE,
  classifyDirectory,
  hasLogFiles,
  hasRaftState,
  hasSegments,
  isNamedLikeBackup,
  logDirectoryOf,
  logIn,
  nodeNames,
  raftDirectories,
  raftNodes,
  segmentNames,
  subdirectories,
  type DirectoryKind,
  type Listing,
} from './classify-directory.js';
import { namesakes } from './host-names.js';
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
}

export interface Layout {
  readonly kind: DirectoryKind;
  /** Includes directories without Malachi's files, because a replaced disk is one. */
  readonly volumes: readonly VolumePlace[];
  /** The directories with copies or log files that belong to no live log directory. */
  readonly ignored: readonly string[];
}

/** What a new file system, this program or its manual leaves in an otherwise empty directory. */
export const NO_VOLUME =
  /^(\..*|lost\+found|HOLD|malachi(-(quarantine|kept|pieces|report|toolkit\.lock\.\d+)|\..*))$/s;
const OWN_OUTPUT = /malachi-(quarantine|kept|pieces|report|staging|new|old)/;

export function layoutOf(target: Listing): Layout {
  const kind = classifyDirectory(target);
  const volumes =
    kind === 'parent' ? volumesIn(target) : [placeAt(target, !isLogDirectoryName(target.name))];
  if (kind === 'copy' || kind === 'other') return { kind, volumes, ignored: [] };
  const used = volumes.filter(isUsed);
  const ignored = used.flatMap(({ directory, root }) => [
    ...(directory === root ? [] : savedIn(directory, [root], true)),
    ...dataIn(root).filter((one) => classifyDirectory(one) !== 'copy'),
  ]);
  if (kind === 'parent') {
    // Beside bare log directories, a folder of log files is one more input for the commands that take files.
    const hasVolumes = used.some(({ directory, root }) => directory !== root);
    const live = used.map(({ directory }) => directory);
    ignored.push(...savedIn(target, live, hasVolumes));
  }
  return { kind, volumes, ignored: ignored.map(({ path }) => path).sort() };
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
          )}. Move the saved copies elsewhere, or name the live log directory with --node`
      : null;
  return { directory, root, hasLog, otherRoots: [...new Set(otherRoots)], doubt };
}

function volumesIn(parent: Listing): VolumePlace[] {
  const children = subdirectories(parent);
  const areVolumes = children.some((one) => classifyDirectory(one) === 'volume');
  const all = children.map((one) => placeAt(one, areVolumes));
  const used = all.filter(isUsed).map(({ directory }) => directory);
  const live = used.filter((one) => !used.some((other) => isBackupOf(one, other)));
  const blanks = children.filter((one) => !used.includes(one));
  return all
    .filter(({ directory }) => live.includes(directory) || blanks.includes(directory))
    .map((place) => ({
      ...place,
      doubt: place.doubt ?? misplacement(place.directory, live, blanks),
    }));
}

const EMPTY_START = 'A node that starts on an empty volume can delete segments';

/** Describes a subdirectory whose data is not where its node will look; `null` for any other. */
function misplacement(directory: Listing, live: readonly Listing[], blanks: readonly Listing[]) {
  if (live.includes(directory)) {
    const home = blanks.find((one) => wasMovedFrom(directory, one, live));
    return home
      ? `${directory.path}: this volume seems to have been moved aside, because ${home.path} has no data. ${EMPTY_START}. Move the data back, or name each volume that the nodes will use`
      : null;
  }
  const isPeer = live.some(({ name }) => isSameSeries(name, directory.name));
  const inner = isPeer && subdirectories(directory).find((one) => hasSegments(logIn(one)));
  return inner && !isLogDirectoryName(inner.name)
    ? `${directory.path}: expected a volume like those beside it, found one inside, in ${inner.path}. ${EMPTY_START}. Move the data up, or name each volume that the nodes will use`
    : null;
}

/** Names that say nothing about a node. */
const PLAIN_BACKUP = /^(log|((log|data)[-._])?(bak|backup|copy|old|orig|saved))$/i;

/** Of two candidates for one node, `n3.bak` is the backup of `n3`. Two nodes' volumes are never compared. */
function isBackupOf(one: Listing, other: Listing): boolean {
  const [nodes, otherNodes] = [raftNodes(one), raftNodes(other)];
  const isNamedSo = isNamedLikeBackup(one) && !isNamedLikeBackup(other);
  if (nodes.length > 0 && otherNodes.length > 0)
    return nodes.join() === otherNodes.join() && (isNamedSo || extendsName(one, other));
  // The live volume may be the one that has lost its Raft state.
  const isDerived =
    extendsName(one, other) && (isNamedLikeBackup(one) || isNamedAfter(other, nodes));
  return isDerived || (PLAIN_BACKUP.test(one.name) && otherNodes.length > 0);
}

/** Whether a directory has the host name of one of these nodes. */
function isNamedAfter({ name }: Pick<Listing, 'name'>, nodes: readonly string[]): boolean {
  return namesakes(name, nodes)[1]?.length === 1;
}

/** After `mv n3 n3.old; mkdir n3`, the node starts on the empty `n3`, whatever `n3.old` contains. */
function wasMovedFrom(volume: Listing, blank: Listing, live: readonly Listing[]): boolean {
  const isOwn = (name: string) => VOLUME_DIRECTORY_NAMES.includes(name) || NO_VOLUME.test(name);
  if (NO_VOLUME.test(blank.name)) return false;
  const peers = live.filter((one) => one !== volume);
  // `data` beside `data-1` and `data-2` is not the origin of either.
  if (extendsName(volume, blank)) return !peers.some((one) => extendsName(one, blank));
  if (!blank.entries.every(({ name }) => isOwn(name))) return false;
  const isNamesake = (one: Listing) => isNamedAfter(one, raftNodes(volume));
  const isInSeries = ({ name }: Listing) => peers.some((one) => isSameSeries(one.name, name));
  return (
    (isNamesake(blank) && !isNamesake(volume)) ||
    (isNamedLikeBackup(volume) && isInSeries(blank) && !isInSeries(volume))
  );
}

/** `n3.old` and `old-n3` extend `n3`, but `n30` does not. */
function extendsName({ name }: Listing, base: Listing): boolean {
  const words = (text: string) => ` ${text.replace(/[^a-z\d]+/gi, ' ')} `;
  return name.length > base.name.length && words(name).includes(words(base.name));
}

/** Whether two names differ only in numbers. */
export function isSameSeries(a: string, b: string): boolean {
  return a.replace(/\d+/g, '0') === b.replace(/\d+/g, '0');
}

/** The saved segments and backups beside live directories. */
function savedIn(directory: Listing, live: readonly Listing[], withCopies: boolean): Listing[] {
  const others = dataIn(directory, live).filter(
    (one) => withCopies || classifyDirectory(one) !== 'copy',
  );
  return [...segmentNames(directory).map((name) => directory.child(name)), ...others];
}

/** The copies, log directories and volumes in a directory, or in a folder in it. */
function dataIn(directory: Listing, except: readonly Listing[] = []): Listing[] {
  const hasData = (one: Listing) => hasSegments(one) || hasLogFiles(one) || hasSegments(logIn(one));
  return [...subdirectories(directory), directory.child(BEFORE_RESTORE)]
    .filter((one) => !except.includes(one) && !OWN_OUTPUT.test(one.name))
    .flatMap((one) => (hasData(one) ? one : subdirectories(one).filter(hasData)));
}

/** If a volume has no Raft state where its node will look, the directories that do, such as `ra/ra`. */
export function otherRaftDirectories({ directory, root }: VolumePlace): Listing[] {
  if (directory === root || hasRaftState(directory)) return [];
  const nested = raftDirectories(directory).flatMap(subdirectories);
  return [...subdirectories(directory), ...nested].filter((one) => nodeNames(one).length > 0);
}

/** Any directory with a log file, at any depth. Follows no link, and passes over this program's backups. */
export function findLogFiles(directory: Listing): Listing | null {
  if (directory.entries.some(({ name }) => parseLogName(name) !== null)) return directory;
  for (const { name, kind } of directory.entries) {
    const match =
      kind === 'directory' && !OWN_OUTPUT.test(name) && findLogFiles(directory.child(name));
    if (match) return match;
  }
  return null;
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
    (owner !== null && isNamedAfter({ name: basename(path) }, [owner]));
  const volume = descendedInto(places).find(
    ({ target, path, owner }) => peers.length > 0 && (!fits(path, owner) || fits(target, owner)),
  );
  return volume
    ? `${volume.target}: expected a volume like the other targets, found its copies one level deeper, in ${volume.root}. A node that starts on ${volume.target} would find no data. Move the data up, or name ${volume.path} if the node uses that directory`
    : null;
}
