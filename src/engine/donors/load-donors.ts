/* Resolves `--donor` paths, including archives, and checks their cluster and format. */
import { basename, dirname, join } from 'node:path';
import { smaller } from '../../basics/bigints.js';
import { addTo, itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError, isStorageError, orNull } from '../../errors.js';
import {
  CLUSTER_MARKER,
  FORMAT_MARKER,
  isSegmentName,
  parseLogName,
} from '../../format/layout/names.js';
import {
  ArchiveError,
  ZstdOptionsError,
  archiveKindOf,
  type ArchiveKind,
} from '../archive/archive-kind.js';
import { clusterInputAt, requireOneCluster, type ClusterInput } from '../cluster/one-cluster.js';
import { checkFormat, enclosingLogRoot, readFormat } from '../copies/log-root.js';
import { REMOVED_RECORDS_SUFFIX } from '../quarantine/quarantine-name.js';
import { yieldToEventLoop } from '../runtime/event-loop.js';
import type { Progress } from '../runtime/progress.js';
import { isMarker, type DonorArchives, type Extraction } from './donor-archives.js';
import {
  donorsOfCopies,
  fileToRead,
  listDonorFiles,
  resolveDonors,
  NoSegmentError,
  topicsOfSegments,
  type Donor,
} from './donors.js';
import { splitDonors } from './run-donors.js';

export interface DonorRequest {
  /** The paths as the user typed them. */
  readonly names: readonly string[];
  /** The segments being repaired. */
  readonly segments: ReadonlySet<string>;
  /** All segments of the cluster. A file name counts only if it has one of their topics. */
  readonly clusterSegments: Iterable<string>;
  /** Selects the segments to extract. Only called if a donor is an archive. */
  readonly needed: () => Promise<ReadonlySet<string>>;
  /** Local log directories and other inputs that identify the cluster. */
  readonly roots: readonly { readonly root: string }[];
  readonly clusters?: readonly ClusterInput[];
  readonly prefer: string | null;
  readonly ignoreFormat: boolean;
  readonly archives: DonorArchives;
  readonly progress?: Progress | undefined;
  readonly note?: ((text: string) => void) | undefined;
}

/**
 * Returns the donors of each segment.
 *
 * @throws InvalidInputError for an unusable path, or if no backup has any of the segments.
 * @throws RefusedError `ECLUSTER` or `EFORMAT`; StorageError.
 */
export async function loadDonors(disk: Disk, request: DonorRequest): Promise<Map<string, Donor[]>> {
  const { segments, archives, progress, ignoreFormat } = request;
  const clusters = [...(request.clusters ?? [])];
  const bySegment = new Map<string, Donor[]>();
  const topics = topicsOfSegments(request.clusterSegments);
  const unused: NoSegmentError[] = [];
  let needed: ReadonlySet<string> | undefined;
  const load = async (name: string): Promise<Donor[]> => {
    const kind = donorKindOf(disk, name);
    if (kind === null) {
      const donors = resolveDonors(disk, name, segments, topics, request.note);
      for (const path of new Set([name, ...donors.flatMap(({ foundIn }) => foundIn ?? [])])) {
        clusters.push(clusterInputAt(disk, path));
        if (!ignoreFormat) checkDonorFormat(disk, path);
      }
      return donors;
    }
    needed ??= await request.needed();
    const extraction = await archives.extract({ path: name, kind, segments, needed, progress });
    if (extraction.parents.size === 0)
      throw new NoSegmentError(
        name,
        'expected a directory of a segment being repaired, found none',
        'EARCHIVE',
      );
    if (extraction.hasText)
      request.note?.(`--donor ${name}: ignored text outside the compressed data.`);
    for (const marker of markersOf(extraction, CLUSTER_MARKER))
      clusters.push({ ...clusterInputAt(disk, marker.directory), name: marker.root });
    for (const { root, directory } of ignoreFormat ? [] : markersOf(extraction, FORMAT_MARKER))
      checkFormat(disk, root, readFormat(disk, directory));
    return donorsIn(extraction);
  };
  const names = await donorPaths(
    disk,
    request.names,
    (segment) => segments.has(segment),
    request.note,
  );
  for (const name of names) {
    await yieldToEventLoop();
    const donors = await load(name).catch((error: unknown) => {
      if (
        !(error instanceof NoSegmentError) ||
        (request.prefer !== null && isPartOfDonor(request.prefer, name))
      )
        throw asDonorError(name, error);
      unused.push(error);
      return [];
    });
    if (request.prefer !== null) requireOneHistory(request.prefer, name, donors);
    for (const donor of donors) addTo(bySegment, donor.segment, donor);
  }
  requireOneCluster(disk, request.roots, clusters);

  if (unused[0] && unused.length === names.size) throw unused[0];
  for (const { donor } of unused)
    request.note?.(`--donor ${donor}: not used, it has no segment that is being repaired.`);
  return bySegment;
}

/**
 * Replaces each `QUARANTINE:RUN` with its entries for the wanted segments.
 *
 * @throws InvalidInputError if an entry is unreadable.
 */
async function donorPaths(
  disk: Disk,
  names: readonly string[],
  isWanted: (segment: string) => boolean,
  note?: (text: string) => void,
): Promise<Set<string>> {
  const { paths, entries, problems } = await splitDonors(disk, names);
  const [problem] = problems;
  if (problem) throw new InvalidInputError(`--donor: ${problem.message}`, problem.code);

  const result = new Set(paths);
  for (const { entry, segment } of entries) {
    if (isWanted(segment)) result.add(entry);
    else note?.(`--donor ${entry}: not used, because ${segment} is not being repaired.`);
  }
  return result;
}

/**
 * Lists every segment in the donors, with the lowest offset in the names of its log files. Reads no record, and
 * leaves the checks of cluster and format to `loadDonors`.
 *
 * @throws InvalidInputError for an unusable path; StorageError.
 */
export async function listDonorSegments(
  disk: Disk,
  names: readonly string[],
  progress?: Progress,
): Promise<{ readonly segment: string; readonly start: bigint }[]> {
  const starts = new Map<string, bigint>();
  const add = (segment: string, start: bigint | null): void => {
    if (start !== null && isSegmentName(segment))
      starts.set(segment, smaller(starts.get(segment) ?? start, start));
  };
  const list = async (name: string): Promise<void> => {
    const kind = donorKindOf(disk, name);
    if (kind === null)
      return listDonorFiles(disk, name).forEach((file) => add(file.segment, file.baseOffset));
    const { tarMembers } = await import('../archive/tar-members.js');
    for await (const member of tarMembers(disk, name, kind, progress))
      add(basename(dirname(member.name)), parseLogName(basename(member.name)));
  };
  for (const name of await donorPaths(disk, names, () => true))
    await list(name).catch((error: unknown) => {
      throw asDonorError(name, error);
    });
  return [...starts].map(([segment, start]) => ({ segment, start }));
}

/** Returns `null` for a path that is no archive. */
function donorKindOf(disk: Disk, name: string): ArchiveKind | null {
  if (isPipe(disk, name))
    throw new InvalidInputError(
      `--donor ${name}: expected a regular file or a directory, found a pipe or device. Save the backup to a file first`,
    );
  return archiveKindOf(disk, name);
}

function asDonorError(name: string, error: unknown): unknown {
  if (!(error instanceof ArchiveError)) return error;
  const advice = error instanceof ZstdOptionsError ? `. ${error.adviceFor(name)}` : '';
  return new InvalidInputError(`--donor ${name}: ${error.message}${advice}`, error.code);
}

/** @throws RefusedError `EFORMAT` if the donor is in a log directory with an unsupported format. */
export function checkDonorFormat(disk: Disk, name: string): void {
  // Loading the donor reports a missing path or a pipe.
  if (!pathExists(disk, name) || isPipe(disk, name)) return;
  const root = enclosingLogRoot(disk, disk.realPath(name), []);
  if (root !== null) checkFormat(disk, root);
}

function isPipe(disk: Disk, path: string): boolean {
  return orNull(() => disk.stat(path), isStorageError)?.kind === 'other';
}

/** Whether `name` is the donor, or could name one of the log directories in it. */
export function isPartOfDonor(name: string, donor: string): boolean {
  return name === donor || name.startsWith(`${donor}:`);
}

/** Several copies in one backup can diverge from each other, so `--prefer` must select one. */
function requireOneHistory(prefer: string, name: string, donors: readonly Donor[]): void {
  if (!isPartOfDonor(prefer, name)) return;
  const names = new Set(donors.map((donor) => donor.name));
  const isWhole = (one: string): boolean => one === name || one === name + REMOVED_RECORDS_SUFFIX;
  const isValid = prefer === name ? [...names].every(isWhole) : names.has(prefer);
  if (isValid || names.size === 0) return;
  const options = [...names].filter((one) => one !== prefer).join(', ');
  throw new InvalidInputError(`--prefer ${prefer}: expected one copy in the backup: ${options}`);
}

/** Finds every version of the nearest marker above each segment directory. */
function markersOf({ request, files, parents }: Extraction, marker: string) {
  const versions = Map.groupBy(files, ({ member }) => member);
  return [...parents].flatMap((parent) => {
    for (let at = parent; ; at = dirname(at)) {
      const root = at === '.' ? request.path : `${request.path}:${at}`;
      const markers = versions.get(join(at, marker));
      if (markers) return markers.map(({ path }) => ({ root, directory: dirname(path) }));
      if (at === dirname(at)) return [];
    }
  });
}

/** An archive that was appended to or joined can store a file several times. Each version is a donor. */
function donorsIn({ request, files }: Extraction): Donor[] {
  const logs = [
    ...Map.groupBy(
      files.filter(({ member }) => !isMarker(member)),
      ({ member }) => member,
    ),
  ]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([member, stored]) =>
      [...new Set(stored.map(({ path }) => path))].map((path, at) => ({
        directory: dirname(member),
        version: at + 1,
        file: fileToRead(path, basename(member)),
      })),
    );
  const copies = [
    ...Map.groupBy(logs, ({ directory, version }) => `${version} ${directory}`).values(),
  ].map((group) => {
    const { directory, version } = itemAt(group, 0);
    return { directory, version, files: group.map(({ file }) => file) };
  });
  return donorsOfCopies(request.path, copies);
}
