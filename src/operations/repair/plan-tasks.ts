import { join } from 'node:path';
import { nearest } from '../../basics/nearest.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import type { RepairTask, TaskCopy } from '../../engine/repair/repair-task.js';
import { isUnlisted, segmentNames } from '../../engine/cluster/segment-targets.js';
import type { NodeAccess } from '../../engine/commit/write-session.js';
import { prefetchListing, listCopyFiles } from '../../engine/copies/copy-files.js';
import type { RootListing } from '../../engine/copies/root-listing.js';
import type { Donor } from '../../engine/donors/donors.js';
import { toProblem, orProblem } from '../../engine/runtime/problem.js';
import { InvalidInputError, RefusedError } from '../../errors.js';
import { formatOf, type FormatName } from '../../format/frame-format.js';
import { segmentName } from '../../format/layout/names.js';
import { isAllZero, readBytes } from '../../format/scan/byte-source.js';
import { segmentTargetOf, whySkipped } from '../../policy/segment/model/assessment-request.js';
import type { ReconstructionOptions } from '../../policy/segment/model/reconstructed-record.js';
import { unprovenChoice } from '../../policy/segment/model/unproven.js';
import { isSavedCopy } from '../../engine/copies/saved-copies.js';

/** A node to repair, with the listing of its log directory. */
export interface NodeToRepair {
  readonly access: NodeAccess;
  /** `null` if the log directory is unreadable. */
  readonly listing: RootListing | null;
}

export type DonorsBySegment = ReadonlyMap<string, readonly Donor[]>;

export interface TaskInputs {
  readonly nodes: readonly NodeToRepair[];
  readonly snapshot: Snapshot | null;
  /** The nodes that are seen running. */
  readonly runningNodes: readonly string[];
  /** Segment names; empty selects all segments. */
  readonly segments: readonly string[];
  /** Proceed without these nodes' replicas. */
  readonly without: readonly string[];
  /** Shard in which to create a missing copy if the node has no other segment of the topic. */
  readonly shard?: bigint | null;
  /** By segment, the default of `shard`. */
  readonly formerShards?: ReadonlyMap<string, bigint | null>;
  readonly prefer: string | null;
  readonly reconstruction: ReconstructionOptions;
  readonly discardUnproven?: readonly string[] | undefined;
  /** New log directory for the repaired copies; `null` repairs in place. */
  readonly out: string | null;
}

/**
 * Creates a task for each segment that a given node has or should have. The task lists every copy
 * and donor that may contain the segment's records.
 *
 * @throws InvalidInputError for an unknown segment.
 */
export function planTasks(
  disk: Disk,
  inputs: TaskInputs,
  donors: DonorsBySegment,
): Iterable<RepairTask> {
  const names = chooseNames(inputs);
  const unknownName = inputs.discardUnproven?.find((name) => !names.includes(name));
  if (unknownName !== undefined)
    throw new InvalidInputError(
      `--discard-unproven ${unknownName}: expected one of the segments to repair`,
    );
  return tasksOf(disk, names, inputs, donors);
}

/** Creates the tasks lazily. */
export function* tasksOf(
  disk: Disk,
  names: readonly string[],
  inputs: TaskInputs,
  donors: DonorsBySegment,
): Generator<RepairTask, void> {
  for (const name of names) yield taskOf(disk, name, inputs, donors.get(name) ?? []);
}

/** Lists the segments to repair. */
export function chooseNames({ nodes, snapshot, segments }: TaskInputs): string[] {
  const listings = nodes.flatMap(({ listing }) => listing ?? []);
  const nodeNames = new Set(nodes.map(({ access }) => access.node));
  const copyNames = listings.flatMap((listing) => [...listing.segments()]);
  const names = [...segmentNames(copyNames, snapshot)].filter((name) => {
    const replicaSet = snapshot?.byName.get(name)?.replicaSet ?? [];
    return (
      replicaSet.some((node) => nodeNames.has(node)) ||
      listings.some((listing) => listing.has(name))
    );
  });
  if (segments.length === 0) return names;
  const nameSet = new Set(names);
  const unknownName = segments.find((name) => !nameSet.has(name));
  const selection = new Set(segments);
  if (unknownName === undefined) return names.filter((name) => selection.has(name));
  const suggestion = nearest(unknownName, names);
  const hint = suggestion === null ? '' : `, did you mean ${suggestion}?`;
  throw new InvalidInputError(
    `--segment ${unknownName}: expected a segment that a given node holds or should hold${hint}`,
  );
}

function taskOf(
  disk: Disk,
  segment: string,
  inputs: TaskInputs,
  donors: readonly Donor[],
): RepairTask {
  const { nodes, snapshot, without, prefer, reconstruction, out, discardUnproven } = inputs;
  const shard = inputs.shard ?? inputs.formerShards?.get(segment);
  const entry = snapshot?.byName.get(segment) ?? null;
  const nodeNames = nodes.map(({ access }) => access.node);
  const listings = nodes.flatMap((node) => node.listing ?? []);
  const isBackup =
    listings.some((listing) => isSavedCopy(disk, listing.directoryOf(segment))) &&
    !inputs.segments.includes(segment);
  const leftOut =
    whySkipped(isUnlisted(segment, snapshot), false) ??
    (isBackup ? 'the directory is a saved copy' : null);
  const placeIn = (listing: RootListing) => listing.placeFor(segment, listings, shard);
  const { runningNodes } = inputs;
  const isLive = entry?.state === 'active' && runningNodes.some((node) => node === entry.primary);
  return {
    segment,
    ...(isLive && { runningNodes }),
    ...segmentTargetOf(entry, nodeNames, without, snapshot),
    copies: nodes.flatMap((node) => copyOf(disk, segment, node, entry, leftOut, placeIn) ?? []),
    donors,
    savedCopies: listings.flatMap((listing) => listing.savedCopiesOf(segment)),
    prefer,
    reconstruction,
    unproven: unprovenChoice(segment, discardUnproven),
    ...(entry &&
      reconstruction.fillLost && {
        defaultFormat: entry.format ?? neighbourFormat(disk, entry, listings),
      }),
    out: out === null ? null : { logRoot: out, directory: join(out, segment) },
  };
}

/**
 * Returns `null` if the node has no copy and is not expected to have one.
 *
 * @param leftOut why every copy of the segment is skipped, if that is so.
 */
function copyOf(
  disk: Disk,
  segment: string,
  { access, listing }: NodeToRepair,
  entry: ListedSegment | null,
  leftOut: string | null,
  placeIn: (listing: RootListing) => string | null,
): TaskCopy | null {
  const { node, realRoot } = access;
  // Without metadata, a log directory that cannot be listed may contain any segment.
  const isReplica = entry ? entry.replicaSet.includes(node) : listing?.complete !== true;
  const exists = listing?.has(segment) === true;
  if (!exists && !isReplica) return null;
  const place = listing && (exists ? listing.directoryOf(segment) : placeIn(listing));
  const directory = place ?? join(realRoot, segment);
  const readError = listing
    ? listing.obstacleOf(segment)
    : access.accessError && toProblem(directory, access.accessError);
  const cachedListing = exists && !readError ? prefetchListing(disk, directory) : null;
  const skipped = leftOut ?? whySkipped(false, entry !== null && !isReplica);
  const refusal =
    (access.readable ? access.accessError : null) ??
    (listing && place === null ? unknownShardError(directory) : null);
  const writeError = refusal && toProblem(directory, refusal);
  return {
    node,
    logRoot: realRoot,
    directory,
    exists,
    cachedListing: cachedListing,
    skipped,
    readError: readError,
    writeError: writeError,
    begun: null,
  };
}

function unknownShardError(directory: string): RefusedError {
  return new RefusedError(
    'ENOSHARD',
    `${directory}: refused, cannot determine which of the node's data shards stores this topic: add --shard N`,
  );
}

const MAX_DISTANCE = 64n;

/**
 * The format of the nearest segment of the same range. The metadata does not record formats, so
 * this is the best guess for a segment that has no data left.
 */
function neighbourFormat(
  disk: Disk,
  entry: ListedSegment,
  listings: readonly RootListing[],
): FormatName | undefined {
  for (let distance = 1n; distance <= MAX_DISTANCE; distance++) {
    for (const segment of [entry.segment - distance, entry.segment + distance]) {
      const name = segmentName({ ...entry, segment });
      for (const listing of listings.filter((one) => one.has(name))) {
        const directory = listing.directoryOf(name);
        // A neighbor is only a hint, so try the next one if it is unreadable.
        const format = directory && orProblem(directory, [], () => formatOfCopy(disk, directory));
        if (format) return format;
      }
    }
  }
  return undefined;
}

function formatOfCopy(disk: Disk, directory: string): FormatName | null {
  const [file] = listCopyFiles(disk, directory).logFiles;
  if (!file) return null;
  return withFile(disk, file.path, (source) =>
    isAllZero(readBytes(source, 0, Math.min(2, source.size))) ? null : formatOf(source).name,
  );
}
