import { basename, dirname, join, resolve } from 'node:path';
import type { Disk, DirectoryEntry } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError, isMissing, isStorageError, orNull } from '../../errors.js';
import {
  matchesLogGlob,
  parseLogName,
  parseSegmentName,
  isForeignDirectory,
  isSegmentName,
  isShardName,
} from '../../format/layout/names.js';
import { NO_SIDECARS } from '../copies/file-targets.js';
import { isLogBackupName } from '../quarantine/padded-backups.js';
import { MANIFEST_NAME, readManifest } from '../quarantine/quarantine-manifest.js';
import {
  REMOVED_RECORDS_SUFFIX,
  isEntryName,
  isKeptPieceName,
} from '../quarantine/quarantine-name.js';
import type { FileToRead } from '../reading/read-in-lockstep.js';
import { badName } from '../runtime/problem.js';
import { isOfAnotherHistory } from './loose-files.js';
import { hasMarker, hasSegments } from '../../policy/volumes/classify-directory.js';
import { isAboveLogRoot } from '../copies/find-volumes.js';

/** A read-only source of records for a repair. */
export interface Donor {
  /** The path as the user typed it; `PATH:DIRECTORY` if it has several copies of the segment. */
  readonly name: string;
  readonly segment: string;
  readonly files: readonly FileToRead[];
  /** It is only a part of what the user named, such as one copy in a backup, so it need not have records. */
  readonly mayBeEmpty?: true;
  /** The directory that contains a copy which was found by searching a backup, unless that is an archive. */
  readonly foundIn?: string;
}

interface BackupCopy extends Pick<Donor, 'files' | 'foundIn'> {
  /** The segment directory, relative to the top of the backup. */
  readonly directory: string;
  /** Counts from 1, if an archive stores the directory several times. */
  readonly version?: number;
}

/** A backup has none of the segments, as an incremental backup or that of another node may. */
export class NoSegmentError extends InvalidInputError {
  readonly donor: string;

  constructor(donor: string, finding: string, code?: string) {
    super(`--donor ${donor}: ${finding}`, code);
    this.donor = donor;
  }
}

const NAMING_ADVICE =
  'copy it into a directory named after its segment (such as orders-r0-s4), and pass the new path as --donor';

export function topicsOfSegments(segments: Iterable<string>): Set<string> {
  return new Set([...segments].flatMap((name) => parseSegmentName(name)?.topic ?? []));
}

/**
 * Resolves a `--donor` path to log files. The path can be a log file, a salvaged file, a segment
 * directory, a quarantine entry, or a directory with segment directories at any depth. Only the
 * segment name in a quarantine manifest is trusted.
 *
 * @param segments the segments being repaired. If there is only one, a donor without a segment name
 *   is assumed to belong to it.
 * @param topics the cluster's topics.
 * @param note receives a remark for each log file at the top of a backup that is not used.
 * @throws InvalidInputError if the path is missing, has no log file or belongs to another segment.
 */
export function resolveDonors(
  disk: Disk,
  name: string,
  segments: ReadonlySet<string>,
  topics: ReadonlySet<string> = topicsOfSegments(segments),
  note?: (text: string) => void,
): Donor[] {
  const path = resolve(name);
  const isDirectory = kindOf(disk, name) === 'directory';
  const files = isDirectory ? filesIn(disk, path) : [fileToRead(path)];
  // A backup can have a loose file at its top, such as backup.log or a saved log file.
  const isCopy = (): boolean =>
    files.some(isSegmentFile) &&
    segmentIn(claimedSegment(disk, path)) !== null &&
    !isAboveLogRoot(disk, path);
  if (isDirectory && !isCopy()) {
    const copies = findCopies(disk, path, segments).map((directory) => {
      const foundIn = join(name, dirname(directory));
      return { directory, foundIn, files: filesIn(disk, join(path, directory)) };
    });
    if (copies.length > 0) {
      const backup = { name, copies, segments, topics, note };
      const loose = files.flatMap((file) => looseDonor(disk, file, backup) ?? []);
      return [...donorsOfCopies(name, copies), ...loose];
    }
  }
  if (files.length === 0) {
    const expectation = 'a log file, a segment directory, a quarantine entry or a log directory';
    throw new NoSegmentError(name, `expected ${expectation}, found no log file in it`);
  }
  const directory = isDirectory ? path : dirname(path);
  const claims = [segmentIn(claimedSegment(disk, directory))];
  if (!isDirectory) claims.push(segmentInFileName(basename(path), topics));
  // The name of an entry starts with its node, which would be taken for a part of the topic.
  else if (!isEntryName(basename(path))) claims.push(segmentIn(basename(path)));
  // If the directory and the file name disagree, the name of another segment wins.
  const claim =
    claims.find((one) => one !== null && !segments.has(one)) ??
    claims.findLast((one) => one !== null) ??
    basename(directory);
  return splitByUndo({ name, segment: segmentOf(name, claim, segments, isDirectory), files });
}

/**
 * After an undo, an entry can have records from before and from after its repair. If the repair replaced a
 * divergent copy, the two sets conflict, and `--prefer` must be able to choose one.
 */
function splitByUndo(donor: Donor): Donor[] {
  const removed = donor.files.filter(({ path }) => isKeptPieceName(basename(path)));
  const backedUp = donor.files.filter((file) => !removed.includes(file));
  if (removed.length === 0 || backedUp.length === 0) return [donor];

  return [
    // If the copy ended inside its first record, its backup has no intact record.
    { ...donor, files: backedUp, mayBeEmpty: true },
    { ...donor, name: donor.name + REMOVED_RECORDS_SUFFIX, files: removed },
  ];
}

interface SearchedBackup {
  readonly name: string;
  /** The backup's copies of `segments`. */
  readonly copies: readonly BackupCopy[];
  readonly segments: ReadonlySet<string>;
  readonly topics: ReadonlySet<string>;
  readonly note: ((text: string) => void) | undefined;
}

/**
 * Assigns a file at the top of a backup to the segment in its name. A log file without such a name
 * belongs to the only segment being repaired, unless the backup's copies of that segment contradict it.
 */
function looseDonor(disk: Disk, file: FileToRead, backup: SearchedBackup): Donor | null {
  const { name, copies, segments, topics, note } = backup;
  const named = segmentInFileName(basename(file.path), topics);
  if (named !== null) return segments.has(named) ? { name, segment: named, files: [file] } : null;
  if (!isSegmentFile(file)) return null;
  const [only] = segments.size === 1 ? segments : [];
  const ownFiles = copies.flatMap(({ files }) => files);
  if (only !== undefined && !isOfAnotherHistory(disk, file, ownFiles))
    return { name, segment: only, files: [file] };
  const reason =
    only === undefined
      ? 'its path has no segment name'
      : `it starts with a different record than the backup's copy of ${only}`;
  note?.(
    `--donor ${name}: ignored ${basename(file.path)}, because ${reason}. To use the file, ${NAMING_ADVICE}.`,
  );
  return null;
}

/** Lists the log files in or below a path that is no archive, for every segment that a directory is named after. */
export function listDonorFiles(disk: Disk, name: string): (FileToRead & { segment: string })[] {
  const path = resolve(name);
  const inSegment = (directory: string, files: FileToRead[]) => {
    const segment = segmentIn(claimedSegment(disk, directory));
    return segment === null ? [] : files.map((file) => ({ ...file, segment }));
  };
  if (kindOf(disk, name) !== 'directory') return inSegment(dirname(path), [fileToRead(path)]);
  return ['', ...findCopies(disk, path, { has: isSegmentName })]
    .map((directory) => join(path, directory))
    .flatMap((directory) => inSegment(directory, filesIn(disk, directory)));
}

/** Makes each copy in a backup a separate donor, so that copies that differ cause a conflict. */
export function donorsOfCopies(backup: string, copies: readonly BackupCopy[]): Donor[] {
  return [...Map.groupBy(copies, ({ directory }) => basename(directory))].flatMap(
    ([segment, group]) =>
      group.map(({ directory, version = 1, ...copy }): Donor => {
        const name =
          group.length > 1
            ? `${backup}:${dirname(directory)}${version > 1 ? `@${version}` : ''}`
            : backup;
        return { ...copy, name, segment, mayBeEmpty: true };
      }),
  );
}

function isSegmentFile({ path, baseOffset }: FileToRead): boolean {
  return baseOffset !== null || isLogBackupName(basename(path));
}

function kindOf(disk: Disk, path: string): string {
  try {
    return disk.stat(path).kind;
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new InvalidInputError(`--donor ${path}: no such file or directory`, 'ENOENT');
  }
}

function filesIn(disk: Disk, directory: string): FileToRead[] {
  return disk
    .readDirectory(directory)
    .filter(({ name, kind }) => {
      return kind !== 'directory' && (matchesLogGlob(name) || isLogBackupName(name));
    })
    .map(({ name }) => fileToRead(join(directory, name)));
}

/** @param name the original name of the file, which contains its base offset. */
export function fileToRead(path: string, name = basename(path)): FileToRead {
  return { path, baseOffset: parseLogName(name), ...NO_SIDECARS };
}

function claimedSegment(disk: Disk, directory: string): string {
  if (!pathExists(disk, join(directory, MANIFEST_NAME))) return basename(directory);
  try {
    return readManifest(disk, directory).segment;
  } catch (error) {
    if (error instanceof InvalidInputError) return '';
    throw error;
  }
}

/** Extracts the segment from a name such as `orders-r0-s4.120-139.log` or `orders-r0-s4.bak`. */
function segmentIn(name: string): string | null {
  return /^.+-r\d+-s\d+(?=$|[._-])/.exec(name)?.[0] ?? null;
}

/** People add prefixes to file names, so only a topic of the cluster counts. The longest wins. */
function segmentInFileName(name: string, topics: ReadonlySet<string>): string | null {
  const claim = segmentIn(name);
  if (claim === null) return null;
  const endings = [...claim.matchAll(/(?<=^|[._-])/g)].map(({ index }) => claim.slice(index));
  return (
    endings.find((one) => [...topicsOfSegments([one])].some((topic) => topics.has(topic))) ?? null
  );
}

function segmentOf(
  name: string,
  claim: string,
  segments: ReadonlySet<string>,
  isDirectory: boolean,
): string {
  if (segments.has(claim)) return claim;
  const [only] = segments;
  const isOther = parseSegmentName(claim) !== null;
  if (only !== undefined && segments.size === 1 && !isOther) return only;
  if (isOther)
    throw new InvalidInputError(
      `--donor ${name}: expected records of a segment being repaired, found records of ${claim}`,
    );
  const advice = isDirectory
    ? 'Rename the directory after its segment (such as orders-r0-s4)'
    : `To use the file, ${NAMING_ADVICE}`;
  throw new InvalidInputError(
    `--donor ${name}: the path has no segment name. ${advice}. With malachi repair, you can instead give exactly one --segment`,
  );
}

/**
 * Finds the directories of these segments at any depth. Follows a symlink only at the top level or
 * if it is named like a segment or shard, because other links in a backup point into the live system.
 *
 * @returns paths relative to `top`.
 * @throws StorageError if a directory that could contain a copy is unreadable.
 */
function findCopies(disk: Disk, top: string, segments: Pick<Set<string>, 'has'>): string[] {
  const copies: string[] = [];
  const visited = new Set([disk.stat(top).identity]);
  /** Returns `null` for a file, or a directory that was already visited. */
  const list = (path: string, { utf8 }: DirectoryEntry): DirectoryEntry[] | null => {
    if (!utf8) throw badName(path, 'a directory name in UTF-8');
    const { kind, identity } = disk.stat(path);
    if (kind !== 'directory' || visited.has(identity)) return null;
    visited.add(identity);
    return disk.readDirectory(path);
  };
  const search = (
    parent: string,
    entries: readonly DirectoryEntry[],
    isBelowRoot: boolean,
  ): void => {
    const isInRoot = isBelowRoot || hasMarker({ entries }) || hasSegments({ entries });
    for (const entry of entries) {
      const { name, kind } = entry;
      const isExpected = segments.has(name) || isShardName(name);
      if (isSegmentName(name) && !isExpected) continue;
      if (kind !== 'directory' && !(kind === 'link' && (isExpected || parent === ''))) continue;
      // Ignore errors in directories that a node would not read, such as lost+found.
      const isOptional = isInRoot || isForeignDirectory(name);
      const isIgnored = (error: unknown): boolean =>
        !isExpected && (isOptional ? isStorageError(error) : isMissing(error));
      const path = join(parent, name);
      const contents = orNull(() => list(join(top, path), entry), isIgnored);
      if (!contents) continue;
      if (segments.has(name)) copies.push(path);
      else search(path, contents, isInRoot);
    }
  };
  search('', disk.readDirectory(top), false);
  return copies;
}
