/* Lists the files on a volume that may be log files, but are not where its node reads them. */
import { childPath } from '../../basics/paths.js';
import {
  isSegmentName,
  isShardName,
  LOST_AND_FOUND,
  originalSegmentOf,
  parseCopyFileName,
  parseLogName,
} from '../../format/layout/names.js';
import type { Listing } from './classify-directory.js';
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
  /** The `lost+found` directories above both. They do not have to exist. */
  readonly recovered: readonly Listing[];
}

/** What the directories above a file say about it. */
interface Origin {
  readonly segment: string | null;
  readonly isRecovered: boolean;
}

const UNKNOWN: Origin = { segment: null, isRecovered: false };

/**
 * Omits the backups of live files: in a directory that is named after a segment, only the files after the live copy's
 * last one count. Also omits saved copies such as `log/orders-r0-s0.bak`, which are compared with the replicas.
 */
export function filesOutsideCopies({ root, volume, recovered }: Places): OutsideFile[] {
  const logDirectories = [root, ...shardsIn(root)];
  const followsLiveCopy = ({ segment, baseOffset }: OutsideFile): boolean =>
    segment === null ||
    logDirectories
      .flatMap((directory) => baseOffsetsIn(directory.child(segment)))
      .every((liveOffset) => baseOffset === null || baseOffset > liveOffset);

  const besideLog = volume ? [...segmentsIn(volume), ...otherDataIn(volume, root.name)] : [];
  const inLog = logDirectories
    .flatMap((directory) => otherDataIn(directory))
    .filter(({ name }) => originalSegmentOf(name) === null);
  const tops = volume ? [volume, root] : [root];
  const lostAndFound = [...tops.map((top) => top.child(LOST_AND_FOUND)), ...recovered];

  const places = [...lostAndFound, ...besideLog, ...inLog];
  return [
    ...places.flatMap((place) => filesBelow(place, UNKNOWN)),
    ...[...tops, ...shardsIn(root)].flatMap((directory) => filesIn(directory, UNKNOWN)),
  ].filter(followsLiveCopy);
}

/** The log files in the subdirectories of a copy. */
export function filesNestedIn(copy: Listing): OutsideFile[] {
  const origin = originOf(copy, UNKNOWN);
  return foldersIn(copy)
    .flatMap((folder) => filesBelow(folder, origin))
    .filter(({ segment, baseOffset }) => segment === origin.segment && baseOffset !== null);
}

function filesBelow(directory: Listing, outer: Origin): OutsideFile[] {
  const origin = originOf(directory, outer);
  const nested = foldersIn(directory).flatMap((folder) => filesBelow(folder, origin));
  return [...filesIn(directory, origin), ...nested];
}

/** Leaves out `lost+found`, which is searched completely. */
function otherDataIn(directory: Listing, ...except: readonly string[]): Listing[] {
  const skipped = [LOST_AND_FOUND, ...except].map((name) => directory.child(name));
  return dataIn(directory, skipped);
}

/** The segment directories of a log directory and its shards. */
export function liveCopies(root: Listing): Listing[] {
  return [root, ...shardsIn(root)].flatMap(segmentsIn).filter(({ name }) => !isShardName(name));
}

function shardsIn(root: Listing): Listing[] {
  return root.entries.filter(({ name }) => isShardName(name)).map(({ name }) => root.child(name));
}

function originOf({ name }: Listing, outer: Origin): Origin {
  return {
    segment: isSegmentName(name) ? name : (originalSegmentOf(name) ?? outer.segment),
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
    const baseOffset = parseLogName(name);
    // fsck names a file after its inode if the directory is destroyed.
    const mayBeLog = baseOffset !== null || (isRecovered && parseCopyFileName(name) === null);
    return mayBeLog ? { path: childPath(path, name), segment, baseOffset } : [];
  });
}

function baseOffsetsIn({ entries }: Listing): bigint[] {
  return entries.flatMap(({ name }) => parseLogName(name) ?? []);
}
