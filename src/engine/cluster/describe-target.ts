/* Collects, on a target's own host, what `nameVolumes` needs to know about its volumes. */
import { hostname } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import { runToEnd } from '../../format/scan/walk.js';
import { isNodeName } from '../../control-plane/copy-key.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, hasCode, isStorageError, orNull, unlessMissing } from '../../errors.js';
import type { FoundVolume } from '../../policy/volumes/name-volumes.js';
import { requireNoArchive } from '../archive/archive-kind.js';
import {
  hasLogName,
  namesIn,
  kindAt,
  listingOf,
  logRootOn,
  raftParentsOf,
} from '../copies/find-volumes.js';
import { interruptedPlanOn, raftEntriesAt, readPlanMarker } from '../copies/plan-traces.js';
import { readNode } from '../raft/node-directory.js';
import { reportRaftNode } from '../raft/node-report.js';
import { describeMembers, marksIn } from '../raft/sibling-directories.js';
import { runCooperatively } from '../runtime/event-loop.js';
import { nodeBeside, nodeDirectoriesBeside } from './volumes.js';
import {
  BEFORE_RESTORE,
  logDirectoryOf,
  subdirectories,
} from '../../policy/volumes/classify-directory.js';
import {
  NO_VOLUME,
  layoutOf,
  otherRaftDirectories,
  type VolumePlace,
} from '../../policy/volumes/layout.js';
import { isLogDirectoryName, VOLUME_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';
import { isSegmentName } from '../../format/layout/names.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { shellWord } from '../../basics/safe-text.js';

/** @throws InvalidInputError if the target is not a directory, or a node's directory is in doubt. */
export function describeTarget(disk: Disk, target: string): FoundVolume[] {
  return runToEnd(volumesOf(disk, target));
}

/** Like `describeTarget`, but lets signals be handled. A target can have thousands of unrelated directories. */
export function searchTarget(disk: Disk, target: string): Promise<FoundVolume[]> {
  return runCooperatively(volumesOf(disk, target));
}

/** What the volumes of one target share. */
interface Search {
  readonly target: string;
  /** Whether each ancestor is a volume. Finding out lists all of its children, so it is done once. */
  readonly isVolume: Map<string, boolean>;
}

function* volumesOf(disk: Disk, target: string): Interruptible<FoundVolume[]> {
  requireDirectory(disk, target);
  const listing = listingOf(disk, target);
  // A listing remembers what it has read, so `layoutOf` does not have to wait for the disk again.
  for (const [at, child] of subdirectories(listing).entries()) {
    logDirectoryOf(child);
    yield at;
  }
  const { volumes, ignored } = layoutOf(listing);

  const search: Search = { target, isVolume: new Map() };
  const described: FoundVolume[] = [];
  for (const [at, volume] of volumes.entries()) {
    described.push(describeVolume(disk, volume, at === 0 ? ignored : [], search));
    yield at;
  }
  return described;
}

function describeVolume(
  disk: Disk,
  volume: VolumePlace,
  ignored: readonly string[],
  search: Search,
): FoundVolume {
  const { hasLog, doubt, innerVolume } = volume;
  if (doubt !== null) throw new InvalidInputError(doubt);
  const [path, root] = [volume.directory.path, volume.root.path];
  const [isNested, isBare] = [path !== search.target, path === root];
  const real = volume.directory.realPath();
  const names = [resolve(path), real].flatMap((one) =>
    isBare && !isNested ? [basename(one), basename(dirname(one))] : basename(one),
  );
  // Log directories side by side cannot all belong to the node whose Raft state is beside them.
  const { planned, ...interrupted } = interruptionAt(disk, root);
  const owner = planned ?? (isNested && isBare ? null : nodeBeside(disk, root));
  const isBlank = !hasLog && owner === null;
  return {
    path,
    root,
    owner,
    ...interrupted,
    marks: hasLogName(root)
      ? raftParentsOf(disk, root).flatMap((parent) => marksIn(disk, parent))
      : [],
    isNested,
    isBlank,
    isDenied: isBlank && [path, root].some((one) => isDenied(disk, one)),
    directoryNames: [...new Set(names)].filter(
      (name) => !isLogDirectoryName(name) && isNodeName(name),
    ),
    hostname: hostname(),
    hasLog,
    directories: hasLogName(root) ? volumeDirectoriesBeside(disk, root) : [],
    otherRoots: volume.otherRoots.map((one) => one.path),
    otherRaft: otherRaftDirectories(volume).map((one) => one.path),
    ignored,
    ...(innerVolume !== null && { innerVolume }),
    obstacle: hasLog ? null : obstacleOf(disk, { root, owner, isNested }, search),
  };
}

function volumeDirectoriesBeside(disk: Disk, root: string): string[] {
  const exists = (path: string) => orNull(() => disk.lstat(path), isStorageError) !== null;
  return VOLUME_DIRECTORY_NAMES.filter((name) => exists(join(root, '..', name)));
}

/** During a plan, the names in `ra/` do not identify the node. Its marker or its old directory does. */
function interruptionAt(
  disk: Disk,
  root: string,
): Pick<FoundVolume, 'planNodes' | 'interruption'> & { planned?: string | null } {
  if (!interruptedPlanOn(disk, { root }, 'cluster')) return {};
  const marker = readPlanMarker(disk, root);
  const old = raftEntriesAt(disk, { root }).find(({ role }) => role === 'superseded');
  const problem = interruptedPlanOn(disk, { root });
  return {
    planned:
      marker?.node ?? (old && hasLogName(root) ? describeMembers(disk, old.path).owner : null),
    planNodes: marker?.nodes ?? [],
    ...(problem && { interruption: problem.message }),
  };
}

function isDenied(disk: Disk, directory: string): boolean {
  const isListable = () => orNull(() => disk.readDirectory(directory), hasCode('EACCES')) !== null;
  return orNull(isListable, isStorageError) === false;
}

function requireDirectory(disk: Disk, path: string): void {
  // Any other error is reported when the directory is read.
  const stat = orNull(() => unlessMissing(() => disk.stat(path)) ?? 'missing', isStorageError);
  if (stat === 'missing')
    throw new InvalidInputError(`${path}: no such file or directory`, 'ENOENT');
  if (stat?.kind !== 'file') return;
  requireNoArchive(disk, path);
  const advice = path.endsWith('.json')
    ? `. For a metadata snapshot, use --metadata ${shellWord(path)}. For a cluster file, use --cluster ${shellWord(path)}`
    : '';
  throw new InvalidInputError(`${path}: expected a directory, found a file${advice}`);
}

/** Tells a replaced disk from a mistyped path, because a plan would fill either with a node's data. */
function obstacleOf(
  disk: Disk,
  { root, owner, isNested }: Pick<FoundVolume, 'root' | 'owner' | 'isNested'>,
  search: Search,
): string | null {
  const isLink = orNull(() => disk.lstat(root), isStorageError)?.kind === 'link';
  if (isLink && orNull(() => unlessMissing(() => disk.stat(root)) === null, isStorageError))
    return `${root}: no such file or directory. It is a link to ${disk.readLink(root)}: mount that disk, or remove the link if the disk is lost`;
  if (owner !== null) return null;
  const volume = hasLogName(root) ? join(root, '..') : root;
  if (isSegmentName(basename(resolve(volume)))) return segmentTargetText(volume);
  const outer = enclosingVolume(disk, volume, search);
  if (outer !== null)
    return `${volume}: expected a volume, found a directory inside the volume ${outer}. Name that volume instead`;
  const own = [BEFORE_RESTORE, ...VOLUME_DIRECTORY_NAMES];
  const entries = [...new Set([volume, root])].flatMap((directory) =>
    (namesIn(disk, directory) ?? [])
      .filter((name) => !NO_VOLUME.test(name) && (directory === root || !own.includes(name)))
      .map((name) => join(directory, name)),
  );
  // Beside other nodes' volumes, an empty file is a note that an operator has left.
  const foreign = entries.find((path) => !(isNested && isEmptyFile(disk, path)));
  return foreign === undefined
    ? null
    : `${volume}: expected a Malachi volume or an empty disk, found other data, such as ${foreign}. Check the path. To use this directory anyway, name ${root} with --node or in a cluster file`;
}

function segmentTargetText(copy: string): string {
  const root = logRootOfCopy(isSegmentName(basename(copy)) ? copy : resolve(copy));
  return `${copy}: expected a volume or a log directory, found one segment. Give ${root} as the target, and select the segment with --segment ${basename(resolve(copy))}`;
}

function isEmptyFile(disk: Disk, path: string): boolean {
  const stat = orNull(() => disk.lstat(path), isStorageError);
  return stat?.kind === 'file' && stat.size === 0;
}

function enclosingVolume(disk: Disk, path: string, { isVolume }: Search): string | null {
  const real = listingOf(disk, path).realPath();
  for (let child = real; child !== dirname(child); child = dirname(child)) {
    const parent = dirname(child);
    if (isVolume.getOrInsertComputed(parent, () => hasNodeData(disk, parent))) return parent;
  }
  return null;
}

function hasNodeData(disk: Disk, directory: string): boolean {
  const root = logRootOn(disk, directory);
  return nodeBeside(disk, root) !== null || kindAt(disk, root) === 'log';
}

/** The nodes that the Raft state beside a log directory knows. Takes a replay, because `config` misses membership changes. */
export function knownNodes(disk: Disk, root: string): string[] {
  const reports = nodeDirectoriesBeside(disk, root).map((directory) =>
    reportRaftNode(disk, readNode(disk, directory)),
  );
  const voters = reports.flatMap(({ state }) => state.members).flatMap((member) => member.voters);
  const replicas = reports
    .flatMap(({ members }) => members.flatMap(({ replay }) => replay?.topics ?? []))
    .flatMap(({ ranges }) => ranges.flatMap(({ segments }) => segments))
    .flatMap((segment) => segment.replicas);
  return [...new Set([...voters, ...replicas])];
}
