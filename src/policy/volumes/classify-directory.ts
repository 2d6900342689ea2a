/*
 * Decides what a directory is. Every command, the agents and --donor use this answer.
 *
 *   copy        orders-r0-s3/00000000000000000000.log
 *   log         log/orders-r0-s3/, log/shard_0/, log/malachi.format
 *   volume      n1/log/ and n1/ra/malachi@n1/, or n1/malachi_log/ and n1/malachi_ra/malachi@n1/
 *   parent      v/n1/, v/n2/, each a volume or a log directory
 *   ambiguous   segment directories that may be live, beside a log directory that may be live too
 *
 * Operators save files wherever they work. One segment directory saved in v/ must not make v/ pass for a log
 * directory: `inspect v` would then miss the rot in v/n2/log. So the structure is examined first. If both a directory
 * and its subdirectories have segments, a name like `backup` counts against a subdirectory, even one with a marker.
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
  const usual = volume.child(TEMPLATE_PAIR.log);
  // A log/ that is unreadable, or a link to an unmounted disk, may have data.
  const isUnreadable =
    !usual.isListed &&
    volume.entries.some(({ name, kind }) => name === usual.name && kind !== 'file');
  if (isUnreadable) return usual;

  const pairs = DIRECTORY_PAIRS.map(({ log, raft }) => ({
    log: volume.child(log),
    raft: volume.child(raft),
  }));
  const withData = pairs.find(({ log, raft }) => hasLogData(log) || nodeNames(raft).length > 0);
  const live =
    withData ?? pairs.find(({ log, raft }) => hasEntry(volume, log.name) || raft.isListed);
  // The volume is blank.
  if (!live) return usual;
  if (hasEntry(volume, live.log.name)) return live.log;

  // The two directories are configured separately, so an empty log/ can belong to malachi_ra/.
  if (hasEntry(volume, usual.name) && usual.entries.length === 0) return usual;

  return live.log;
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
  if (isCopyByName(directory)) return 'copy';

  const mayBeLog = looksLikeLogDirectory(directory);
  // A log/ with segments or a marker is live, whatever was saved inside.
  // With Raft state, it may be a volume of that name.
  if (mayBeLog && isLogDirectoryName(directory.name) && !hasRaftState(directory)) return 'log';

  const hasOwnData = mayBeLog || hasLogFiles(directory);
  const live = hasOwnData ? findLiveData(directory) : 'below';
  if (live === 'either') return 'ambiguous';
  if (live === 'here' && mayBeLog) return 'log';

  // This precedes the test for a copy, so that a saved log file hides no volume, even an empty one.
  if (isVolume(directory)) return 'volume';
  return live === 'here' ? 'copy' : 'other';
}

/** Whether the name identifies a copy, even one that has no log file. */
function isCopyByName(directory: Listing): boolean {
  const { name, entries } = directory;
  // A log directory can be named like a segment, but only both segments and a marker prove that.
  if (isSegmentName(name)) return !(hasSegments(directory) && hasMarker(directory));

  // An encoded ID counts only for an empty directory. Any other is classified by its contents.
  return isForeignName(name) && directory.isListed && entries.length === 0;
}

/** Judges by the directory's own entries, which may have been saved from a log directory below it. */
function looksLikeLogDirectory(directory: Listing): boolean {
  if (hasSegments(directory)) return true;
  if (!hasMarker(directory)) return false;

  // A marker beside a log file may have been saved in a copy, unless the directory is named log/.
  return isLogDirectoryName(directory.name) || !hasLogFiles(directory);
}

/** Where the live data is: in a directory itself, in its subdirectories, or possibly in either. */
type LiveData = 'here' | 'below' | 'either';

/**
 * Whether a directory's own files and segments are live, or were saved from the log directories below it.
 * Both readings can have the same shape: `v/s0` beside `v/n1/s0` and `v/n1/s1` is a saved segment, but
 * `n1/s0` and `n1/s1` beside `n1/keep/s0` is a log directory with a backup. The strongest evidence comes first.
 */
function findLiveData(directory: Listing): LiveData {
  const sources = findSources(directory);
  const log = logIn(directory);
  const isMarked = hasMarker(directory);

  // A directory with log/ and Raft state is a volume, and one with the volumes of several nodes is their parent.
  if (log.isListed && hasRaftState(directory)) return 'below';
  if (new Set(sources.flatMap(({ nodes }) => nodes)).size > 1) return 'below';

  // Only a format marker lets the directory compete with a log/ that has data.
  if (!isMarked && hasLogData(log)) return 'below';

  // There is nothing from which the files could have been saved.
  if (sources.length === 0) return 'here';

  // Without segments here, the data is below, unless this is an empty log directory with its marker and one backup.
  if (!hasSegments(directory)) return isMarked && isSingleBackup(sources) ? 'here' : 'below';

  // A node's directory has a format marker or Raft state. A few saved segments have neither.
  // A backup of a node's directory also has them, so subdirectories with a backup name are skipped.
  if (!isMarked && sources.filter(isLikelyLive).some(isWrittenByNode)) return 'below';

  return findLiveSegments(directory, sources);
}

/** Decides by the names of the segments, for a directory that has segments both in and below it. */
function findLiveSegments(directory: Listing, sources: readonly Source[]): LiveData {
  const hasSegmentsInLog = hasSegments(logIn(directory));
  const likelyLive = sources.filter(isLikelyLive);
  const likelyVolumes = likelyLive.filter((source) => source.isVolume);

  // Segments that are a strict subset of those below were probably saved from there.
  const own = segmentNames(directory);
  const below = new Set(sources.flatMap(({ log }) => segmentNames(log)));
  const looksSaved = own.length < below.size && own.every((name) => below.has(name));

  if (!looksSaved) {
    // The segments look live, but so does a log/ beside them, or a set of volumes such as n1/log and n2/log.
    if (hasSegmentsInLog || likelyVolumes.length > 1) return 'either';
    return 'here';
  }

  // The segments look saved, and the layout agrees: there is a log/, a volume, or several log directories.
  if (hasSegmentsInLog || likelyVolumes.length > 0 || likelyLive.length > 1) return 'below';

  // A backup can have more segments than the live directory. Example: s0 beside backup/s0 and backup/s1.
  if (isSingleBackup(sources)) return 'here';

  // Example: s0 beside a/s0 and a/s1, where a/ may be a backup or the live log directory.
  return 'either';
}

/** A subdirectory with segments or Raft state. It is either the source of the files beside it, or their backup. */
interface Source {
  readonly directory: Listing;
  /** False for a log directory. */
  readonly isVolume: boolean;
  /** The volume's `log/`, or else the subdirectory itself. */
  readonly log: Listing;
  /** The nodes whose Raft state it has. */
  readonly nodes: readonly string[];
}

function findSources(parent: Listing): Source[] {
  return subdirectories(parent).flatMap((directory) => {
    const log = logIn(directory);
    const nodes = raftNodes(directory);

    // Segments in log/ take precedence over those beside it, which may have been saved.
    if (hasSegments(log)) return { directory, isVolume: true, log, nodes };
    if (hasSegments(directory)) return { directory, isVolume: false, log: directory, nodes };
    if (nodes.length > 0) return { directory, isVolume: true, log, nodes };
    return [];
  });
}

function isLikelyLive({ directory }: Source): boolean {
  return !isNamedLikeBackup(directory);
}

function isWrittenByNode({ directory, nodes }: Source): boolean {
  return nodes.length > 0 || hasMarker(directory) || hasMarker(logIn(directory));
}

/** Whether there is only one source, which is named like a backup and has no Raft state. */
function isSingleBackup(sources: readonly Source[]): boolean {
  return (
    sources.length === 1 && sources.every((one) => !isLikelyLive(one) && one.nodes.length === 0)
  );
}

/** Whether the directory's `log/` or `ra/` belongs to one node. Neither name proves that. */
function isVolume(directory: Listing): boolean {
  const log = logIn(directory);
  const raft = raftIn(directory);
  const others = () => subdirectories(directory).filter((one) => one !== log && one !== raft);

  // If there is no ra/, not even an empty one, a log/ beside the volumes of several nodes was saved from one of them.
  if (!raft && new Set(others().flatMap(raftNodes)).size > 1) return false;
  if (hasLogData(log)) return true;

  // Other programs have a log/ too, so one without data counts only if it is empty.
  if (!raft) return log.isListed && log.entries.length === 0;

  // Several log directories can share the ra/ beside them.
  if (mayBeShared(raft) && others().some(hasLogData)) return false;

  return true;
}

/** Whether a Raft directory has several nodes, or is a collection such as `ra/n1/malachi@n1`. */
function mayBeShared(raft: Listing): boolean {
  const nodes = nodeNames(raft);
  if (nodes.length > 0) return nodes.length > 1;

  return subdirectories(raft).some((one) => !isNamedLikeBackup(one) && nodeNames(one).length > 0);
}

/** The subdirectories that may be a volume or a log directory. Links count, because they may lead to one. */
export function subdirectories(directory: Listing): Listing[] {
  return directory.entries
    .filter(({ kind, utf8 }) => utf8 && (kind === 'directory' || kind === 'link'))
    .filter(({ name }) => !isSegmentName(name) && !isShardName(name) && name !== BEFORE_RESTORE)
    .map(({ name }) => directory.child(name))
    .filter((one) => !mayHoldCopies(one.name) || !hasSegments(directory));
}

const BACKUP_NAMES = [
  // A hidden directory, such as .n1.
  /^\./,
  // A trailing tilde, as in n1~.
  /~$/,
  // log2 or malachi_log.1, but not logs.
  /^(malachi_)?log[^a-z]/i,
  // n1.old or dataold, but not cold or folder.
  /(^|[^a-z]|log|data)old/i,
  // Anywhere in the name: n1.bak, previous, saved or snap1.
  /bak|backup|copy|copies|orig|prev|restore|sav|snap/i,
];

/** Only a hint: `snap1` can also be a live volume, so a name never hides the only candidate. */
export function isNamedLikeBackup({ name }: Pick<Listing, 'name'>): boolean {
  return BACKUP_NAMES.some((pattern) => pattern.test(name));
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

/** Whether the directory has segments or a format marker, as a log directory does. */
function hasLogData(directory: Entries): boolean {
  return hasSegments(directory) || hasMarker(directory);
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
