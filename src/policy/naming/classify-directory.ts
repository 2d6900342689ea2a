/*
 * Decides what a directory is. Every command, the agents and --donor use this answer.
 *
 *   copy        orders-r0-s3/00000000000000000000.log
 *   log         log/orders-r0-s3/, log/shard_0/, log/malachi.format
 *   volume      n1/log/ and n1/ra/malachi@n1/, or n1/malachi_log/ and n1/malachi_ra/malachi@n1/
 *   parent      v/n1/, v/n2/, each a volume or a log directory
 *   ambiguous   segment directories that may be live, beside a log directory that may be live too
 *
 * Operators save files wherever they work, so structure decides, and a name only chooses between
 * two candidates. One segment directory saved in v/ must not make v/ pass for a log directory:
 * `inspect v` would then miss the rot in v/n2/log.
 */
import {
  FENCE_MARKER,
  FORMAT_MARKER,
  isForeignName,
  isSegmentName,
  isShardName,
  mayHoldCopies,
  parseLogName,
} from '../../format/layout/names.js';
import {
  DIRECTORY_PAIRS,
  isLogDirectoryName,
  RAFT_DIRECTORY_NAMES,
  TEMPLATE_PAIR,
} from '../../format/layout/volume-names.js';

/** A directory tree. It may be read on demand, so no rule visits the copies in a log directory. */
export interface Listing {
  readonly path: string;
  readonly name: string;
  /** False if the directory is missing or unreadable. It then has no entries. */
  readonly isListed: boolean;
  readonly entries: readonly { name: string; kind: string; utf8: boolean }[];
  child(name: string): Listing;
  /** Resolves links. Two listings of one directory have the same real path. */
  realPath(): string;
}

export type DirectoryKind = 'copy' | 'log' | 'volume' | 'parent' | 'ambiguous' | 'other';

/** Where the runbook puts the old files of a volume during a restore. */
export const BEFORE_RESTORE = 'before-restore';

export function classifyDirectory(directory: Listing): DirectoryKind {
  const kind = ownKind(directory);
  const isParent = () => subdirectories(directory).some((one) => logDirectoryOf(one));
  return kind === 'other' && isParent() ? 'parent' : kind;
}

/** The directory itself or its `log/`, which need not exist; `null` if it cannot belong to one node. */
export function logDirectoryOf(directory: Listing): Listing | null {
  const kind = ownKind(directory);
  if (kind === 'volume') return logIn(directory);
  // A format marker beside a log file is an empty log directory with a saved file, or the reverse.
  const isMarkedCopy = kind === 'copy' && hasMarker(directory) && !isSegmentName(directory.name);
  return kind === 'log' || kind === 'ambiguous' || isMarkedCopy ? directory : null;
}

/**
 * The log directory of a volume, which need not exist. The first pair of directories that has data is the
 * live one: `malachi_log/` beside `log/` is left from a start without configuration.
 */
export function logIn(volume: Listing): Listing {
  const pairs = DIRECTORY_PAIRS.map(({ log, raft }) => ({
    log: volume.child(log),
    raft: volume.child(raft),
  }));
  const usual = volume.child(TEMPLATE_PAIR.log);
  // A log/ that is unreadable, or a link to an unmounted disk, may have data.
  if (
    !usual.isListed &&
    volume.entries.some(({ name, kind }) => name === usual.name && kind !== 'file')
  )
    return usual;
  const live =
    pairs.find(
      ({ log, raft }) => hasSegments(log) || hasMarker(log) || nodeNames(raft).length > 0,
    ) ?? pairs.find(({ log, raft }) => hasEntry(volume, log.name) || raft.isListed);
  if (!live) return usual;
  // The two directories are configured separately, so an empty log/ can belong to malachi_ra/.
  const isMixed =
    !hasEntry(volume, live.log.name) && hasEntry(volume, usual.name) && usual.entries.length === 0;
  return isMixed ? usual : live.log;
}

type OwnKind = Exclude<DirectoryKind, 'parent'>;

/** Many rules ask for the kind, and finding it takes several passes over the entries. A listing never changes. */
const ownKinds = new WeakMap<Listing, OwnKind>();

function ownKind(directory: Listing): OwnKind {
  const kind = ownKinds.get(directory) ?? findOwnKind(directory);
  ownKinds.set(directory, kind);
  return kind;
}

function findOwnKind(directory: Listing): OwnKind {
  const { name, entries } = directory;
  const hasCopies = hasSegments(directory);
  if (isSegmentName(name) && !(hasCopies && hasMarker(directory))) return 'copy';
  if (isForeignName(name) && directory.isListed && entries.length === 0) return 'copy';
  const hasFiles = hasLogFiles(directory);
  const isLog = hasCopies || (hasMarker(directory) && (isLogDirectoryName(name) || !hasFiles));
  if (isLog && isLogDirectoryName(name) && !hasRaftState(directory)) return 'log';
  const live = isLog || hasFiles ? findLiveData(directory) : 'below';
  if (live === 'either') return 'ambiguous';
  if (live === 'here' && isLog) return 'log';
  if (isVolume(directory)) return 'volume';
  return live === 'here' ? 'copy' : 'other';
}

/**
 * Whether a directory's own files and segments are live, or were saved from the log directories below it.
 * Both readings can have the same shape: `v/s0` beside `v/n1/s0` and `v/n1/s1` is a saved segment, but
 * `n1/s0` and `n1/s1` beside `n1/keep/s0` is a log directory with a backup. The strongest evidence comes first.
 */
function findLiveData(directory: Listing): 'here' | 'below' | 'either' {
  const below = subdirectories(directory).filter(
    (one) => hasSegments(one) || hasSegments(logIn(one)) || hasRaftState(one),
  );
  const volumes = below.filter((one) => !hasSegments(one) || hasSegments(logIn(one)));
  const roots = below.map((one) => (volumes.includes(one) ? logIn(one) : one));
  const likely = below.filter((one) => !isNamedLikeBackup(one));
  const nodes = new Set(below.flatMap(raftNodes)).size;
  const log = logIn(directory);
  const isMarked = hasMarker(directory);
  // No log directory contains its own volume's log/ and ra/, or the volumes of several nodes.
  if ((log.isListed && hasRaftState(directory)) || nodes > 1) return 'below';
  if (!isMarked && (hasSegments(log) || hasMarker(log))) return 'below';
  if (below.length === 0) return 'here';

  const own = segmentNames(directory);
  const isOneBackup = below.length === 1 && likely.length + nodes === 0;
  // Loose files never hide the only log directory. A marker can belong to an empty one.
  if (own.length === 0) return isMarked && isOneBackup ? 'here' : 'below';
  // A node's directory has a format marker or Raft state. A few saved segments have neither.
  const isWrittenByNode = (one: Listing) =>
    hasRaftState(one) || hasMarker(one) || hasMarker(logIn(one));
  if (!isMarked && likely.some(isWrittenByNode)) return 'below';
  // Saved segments are some of those below. A live log directory has all those of its backup, or newer ones.
  const all = new Set(roots.flatMap(segmentNames));
  const isSaved = own.length < all.size && own.every((name) => all.has(name));
  const likelyVolumes = likely.filter((one) => volumes.includes(one)).length;
  if (!isSaved) return hasSegments(log) || likelyVolumes > 1 ? 'either' : 'here';
  if (hasSegments(log) || likely.length > 1 || likelyVolumes > 0) return 'below';
  return isOneBackup ? 'here' : 'either';
}

/** Other programs have a `log/` too, and several log directories can share the `ra/` beside them. */
function isVolume(directory: Listing): boolean {
  const log = logIn(directory);
  const raft = raftIn(directory);
  const others = () => subdirectories(directory).filter((one) => one !== log && one !== raft);
  // Without Raft state of its own, a log/ beside the volumes of several nodes was saved from one of them.
  if (!raft && new Set(others().flatMap(raftNodes)).size > 1) return false;
  if (hasSegments(log) || hasMarker(log)) return true;
  if (!raft) return log.isListed && log.entries.length === 0;
  const nodes = nodeNames(raft).length;
  // A collection has one directory for each node, such as ra/n1/malachi@n1.
  const isCollection = () =>
    subdirectories(raft).some((one) => !isNamedLikeBackup(one) && nodeNames(one).length > 0);
  const isShared = nodes > 1 || (nodes === 0 && isCollection());
  return !isShared || !others().some((one) => hasSegments(one) || hasMarker(one));
}

/** The subdirectories that may be a volume or a log directory. Links count, because they may lead to one. */
export function subdirectories(directory: Listing): Listing[] {
  return directory.entries
    .filter(({ kind, utf8 }) => utf8 && (kind === 'directory' || kind === 'link'))
    .filter(({ name }) => !isSegmentName(name) && !isShardName(name) && name !== BEFORE_RESTORE)
    .map(({ name }) => directory.child(name))
    .filter((one) => !mayHoldCopies(one.name) || !hasSegments(directory));
}

/** A weak hint, which never chooses between two volumes. `snap1` can also be a live volume. */
export function isNamedLikeBackup({ name }: Pick<Listing, 'name'>): boolean {
  return /^\.|^(malachi_)?log[^a-z]|~$|bak|backup|cop(y|ies)|(^|[^a-z]|log|data)old|orig|prev|restore|sav|snap/i.test(
    name,
  );
}

type Entries = Pick<Listing, 'entries'>;

function isSegmentEntry({ name, kind }: Listing['entries'][number]): boolean {
  return kind !== 'file' && (isSegmentName(name) || isShardName(name));
}

export function segmentNames({ entries }: Entries): string[] {
  return entries.filter(isSegmentEntry).map(({ name }) => name);
}

export function hasSegments({ entries }: Entries): boolean {
  return entries.some(isSegmentEntry);
}

/** A dangling link counts too. */
function hasEntry({ entries }: Entries, name: string): boolean {
  return entries.some((entry) => entry.name === name);
}

export function hasMarker(directory: Entries): boolean {
  return hasEntry(directory, FORMAT_MARKER);
}

export function hasLogFiles({ entries }: Entries): boolean {
  return entries.some(({ name }) => parseLogName(name) !== null || name === FENCE_MARKER);
}

export function raftDirectories(volume: Listing): Listing[] {
  return RAFT_DIRECTORY_NAMES.map((name) => volume.child(name));
}

/** The first of a volume's Raft directories that has a node's state, or else the first that exists. */
function raftIn(volume: Listing): Listing | undefined {
  const existing = raftDirectories(volume).filter(({ isListed }) => isListed);
  return existing.find((raft) => nodeNames(raft).length > 0) ?? existing[0];
}

/** The nodes that have a directory in a Raft directory. */
export function nodeNames({ entries }: Entries): string[] {
  return entries.flatMap(({ name, kind }) => (kind !== 'file' && name.includes('@') ? name : []));
}

export function raftNodes(volume: Listing): string[] {
  const raft = raftIn(volume);
  return raft ? nodeNames(raft) : [];
}

export function hasRaftState(volume: Listing): boolean {
  return raftNodes(volume).length > 0;
}
