/* Lists the files on a volume that may be log files, but are not where its node reads them. */
import { childPath } from '../../basics/paths.js';
import {
  isSegmentName,
  isShardName,
  logNameIn,
  LOST_AND_FOUND,
  originalSegmentOf,
  parseCopyFileName,
  parseLogName,
  successorOf,
} from '../../format/layout/names.js';
import { BEFORE_RESTORE, segmentNames, type Listing } from './classify-directory.js';
import { dataIn, OWN_OUTPUT, segmentsIn } from './other-data.js';

export interface OutsideFile {
  readonly path: string;
  /** The segment after which the nearest directory above the file is named, if any. */
  readonly segment: string | null;
  /** `null` for a file in `lost+found` that has lost its name. */
  readonly baseOffset: bigint | null;
}

interface Places {
  /** The log directory. */
  readonly root: Listing;
  /** `null` if the log directory is not known to be part of a volume. */
  readonly volume: Listing | null;
  /** The directories of fsck. They do not have to exist. */
  readonly lostAndFound: readonly Listing[];
}

/** What the directories above a file say about it. */
interface Origin {
  readonly segment: string | null;
  readonly isRecovered: boolean;
}

const UNKNOWN: Origin = { segment: null, isRecovered: false };

/** Omits saved copies such as `log/orders-r0-s0.bak`, which are compared with the replicas. */
export function filesOutsideCopies({ root, volume, lostAndFound }: Places): OutsideFile[] {
  const logDirectories = [root, ...shardsIn(root)];
  const besideLog = volume ? [...segmentsIn(volume), ...otherDataIn(volume, root.name)] : [];
  const inLog = logDirectories
    .flatMap((directory) => otherDataIn(directory))
    .filter(({ name }) => originalSegmentOf(name) === null);

  const places = [...lostAndFound, ...besideLog, ...inLog].filter(({ isListed }) => isListed);
  const live = places.length > 0 ? logDirectories.flatMap(segmentNames) : [];
  const inPlaces = filesBelow(places, UNKNOWN, new Set(live));

  const tops = volume ? [volume, ...logDirectories] : logDirectories;
  return [...inPlaces, ...tops.flatMap((directory) => filesIn(directory, UNKNOWN))];
}

/** The log files in the subdirectories of a copy. */
export function filesNestedIn(copy: Listing): OutsideFile[] {
  return filesBelow(foldersIn(copy), originOf(copy, UNKNOWN), new Set());
}

/** The segment directories of a log directory and its shards. */
export function liveCopies(root: Listing): Listing[] {
  return [root, ...shardsIn(root)].flatMap(segmentsIn).filter(({ name }) => !isShardName(name));
}

/** The segment after which a directory is named, with or without a suffix. */
export function segmentNamedBy(name: string): string | null {
  return isSegmentName(name) ? name : originalSegmentOf(name);
}

/** The offset in the name of a log file, which may have got a suffix such as `.bak`. */
export function baseOffsetNamedBy(name: string): bigint | null {
  const isSidecar = (parseCopyFileName(name)?.kind ?? 'log') !== 'log';
  const log = isSidecar ? null : logNameIn(name);
  return log === null ? null : parseLogName(log);
}

/**
 * Skips the backup of a segment that is in the log directory with its successor, and so is sealed. That spares listing
 * most of a large backup. A higher number alone shows nothing: a leftover s5 can be older than the active s0.
 *
 * @param live the names in the log directory.
 */
function filesBelow(
  folders: readonly Listing[],
  outer: Origin,
  live: ReadonlySet<string>,
): OutsideFile[] {
  const mayBeActive = ({ name }: Listing): boolean =>
    !live.has(name) || !live.has(successorOf(name));

  return folders.filter(mayBeActive).flatMap((folder) => {
    const origin = originOf(folder, outer);
    return [...filesIn(folder, origin), ...filesBelow(foldersIn(folder), origin, live)];
  });
}

/** `lost+found` is searched completely instead. A restore from a backup has set its old files aside on purpose. */
function otherDataIn(directory: Listing, ...except: readonly string[]): Listing[] {
  const skipped = [LOST_AND_FOUND, BEFORE_RESTORE, ...except].map((name) => directory.child(name));
  return dataIn(directory, skipped);
}

function shardsIn(root: Listing): Listing[] {
  return root.entries.filter(({ name }) => isShardName(name)).map(({ name }) => root.child(name));
}

function originOf({ name }: Listing, outer: Origin): Origin {
  return {
    segment: segmentNamedBy(name) ?? outer.segment,
    isRecovered: outer.isRecovered || name === LOST_AND_FOUND,
  };
}

/** Follows no link, so the search ends. */
function foldersIn(directory: Listing): Listing[] {
  return directory.entries
    .filter(({ name, kind, utf8 }) => utf8 && kind === 'directory' && !OWN_OUTPUT.test(name))
    .map(({ name }) => directory.child(name));
}

function filesIn({ path, entries }: Listing, { segment, isRecovered }: Origin): OutsideFile[] {
  return entries.flatMap(({ name, kind, utf8 }) => {
    if (kind !== 'file' || !utf8) return [];
    const baseOffset = baseOffsetNamedBy(name);
    // fsck names a file after its inode if the directory is destroyed.
    const mayBeLog = baseOffset !== null || (isRecovered && parseCopyFileName(name) === null);
    return mayBeLog ? { path: childPath(path, name), segment, baseOffset } : [];
  });
}
