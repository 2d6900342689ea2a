/*
 * An inventory is a JSON summary of a node's copies, used to compare replicas across hosts without
 * transferring logs. This file takes size-only inventories. take-records.ts adds digests of record
 * ranges, and open-inventories.ts reads those back.
 */
import type { FileFault, MeasuredCopy, SizeDetails } from '../../documents/inventory.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import type { SettledClaim } from '../../format/layout/markers.js';
import { shardOf } from '../../format/layout/names.js';
import { RootListing, type RootOptions } from '../copies/root-listing.js';
import { probeFileInDetail, type ProbedFile } from '../reading/probe.js';
import { isTimeSliceOver, yieldToEventLoop } from '../runtime/event-loop.js';
import { unfinishedIn, type CopyFiles, listCopyFiles } from '../copies/copy-files.js';
import { declaredHolesOf } from '../copies/declared-holes.js';
import { readSettled } from '../copies/settled-marker.js';
import { checkNodeRoots, type NodeRoot } from '../cluster/nodes.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { withProgress, type Progress } from '../runtime/progress.js';

/** Defers the format check, so that an unsupported format fails only the affected node. */
export const ANY_FORMAT = { ignoreFormat: true };

/** A copy's entry in a size-only inventory. Fields are `null` where measuring failed. */
export interface CopyInventory extends SettledClaim, SizeDetails {
  /** The name of the segment directory. */
  readonly segment: string;
  /** The shard number; `null` if the copy is directly in the log directory. */
  readonly shard: bigint | null;
  readonly storedBytes: bigint | null;
  readonly fenced: boolean | null;
  readonly unfinished?: string;
}

export interface NodeInventory {
  readonly node: string;
  readonly root: string;
  /** Every directory that can hold copies was listed. */
  readonly complete: boolean;
  readonly copies: readonly CopyInventory[];
  readonly errors: readonly Problem[];
  /** Present if there is no copy: whether the format marker is missing too, as on an empty mount point. */
  readonly empty?: boolean;
}

/**
 * Measures the copies in each node's log directory from file sizes and markers. Log files are
 * opened only if the directory allows batch frames. Failures are recorded in the node's `errors`.
 *
 * @throws {InvalidInputError} for a duplicate node, or a missing or duplicate log directory.
 */
export async function takeInventory(
  disk: Disk,
  nodes: readonly NodeRoot[],
  options: RootOptions,
  progress?: Progress,
): Promise<NodeInventory[]> {
  checkNodeRoots(disk, nodes, { ...ANY_FORMAT, onlyLooks: true });
  const inventories: NodeInventory[] = [];
  for (const { node, root } of nodes) {
    const copies: CopyInventory[] = [];
    const { listing, errors } = await measureRoot(
      disk,
      root,
      { ...options, mayHaveHoles: () => true },
      progress,
      (segment, copy, path) => {
        copies.push({ segment, shard: shardOf(path), ...inventoriedMeasures(copy) });
      },
    );
    const emptiness = copies.length === 0 && { empty: listing.looksUnmounted };
    inventories.push({ node, root, complete: listing.complete, copies, errors, ...emptiness });
  }
  return inventories;
}

export interface MeasuredRoot {
  readonly listing: RootListing;
  readonly errors: readonly Problem[];
  /**
   * Whether every `storedBytes` is known to equal the copy's `logicalBytes`. A misnamed log file adds only to
   * the former. If the format marker is missing or rules out batches, no file was opened to find its format.
   */
  readonly hasLogicalSizes: boolean;
}

export interface MeasureOptions extends RootOptions {
  /**
   * Selects the copies whose manifests are searched for holes, which costs a system call for each sealed file.
   * Where batches are allowed, every manifest is read anyway.
   */
  readonly mayHaveHoles?: (segment: string, fileBytes: bigint) => boolean;
}

/** Calls `take` with the measurement of each copy in a log directory, or `null` on failure. */
export async function measureRoot(
  disk: Disk,
  root: string,
  options: MeasureOptions,
  progress: Progress | undefined,
  take: (segment: string, copy: MeasuredCopy | null, directory: string) => void,
): Promise<MeasuredRoot> {
  const listing = await RootListing.of(disk, root, options);
  const errors = [...listing.problems];
  const selection = new Set(options.segments);
  let hasLogicalSizes = listing.mayHoldBatches;
  await withProgress(progress, null, 'copies', async () => {
    for (const segment of listing.segments()) {
      if (selection.size > 0 && !selection.has(segment)) continue;
      const path = listing.directoryOf(segment);
      const measure = () => {
        const files = listCopyFiles(disk, path);
        hasLogicalSizes &&= !files.problems.some(isMisnamedLog);
        const copy = measureCopy(disk, files, listing.mayHoldBatches);
        const isInDoubt =
          !listing.mayHoldBatches && options.mayHaveHoles?.(segment, copy.storedBytes);
        return isInDoubt && hasDeclaredHoles(disk, files) ? measureCopy(disk, files, true) : copy;
      };
      take(segment, listing.obstacleOf(segment) ? null : orProblem(path, errors, measure), path);
      progress?.advance(1);
      if (isTimeSliceOver()) await yieldToEventLoop();
    }
  });
  return { listing, errors, hasLogicalSizes };
}

const isMisnamedLog = ({ code }: Problem): boolean => code === 'EBADNAME';

/** The manifest of such a file has its logical size, which omits the corrupt frames and the blank tail. */
export function hasDeclaredHoles(disk: Disk, { logFiles }: CopyFiles): boolean {
  return logFiles.some((file) => declaredHolesOf(disk, file).length > 0);
}

/**
 * Sums the logical sizes of all `*.log` files, including misnamed ones, as a node does.
 *
 * @param probesFiles a logical size may differ from the file size, because of batch frames or declared holes.
 */
export function measureCopy(disk: Disk, files: CopyFiles, probesFiles: boolean): MeasuredCopy {
  let storedBytes = 0n;
  let fileBytes = 0n;
  let fileFault: FileFault | undefined;
  let verifiedEndOffset: bigint | undefined;
  for (const file of [...files.logFiles, ...files.problems.filter(isMisnamedLog)]) {
    const { path } = file;
    const { kind, size } = disk.stat(path);
    if (kind !== 'file') throw new StorageError('ENOTREG', path, `${path} is not a regular file`);
    const probed: ProbedFile =
      probesFiles && 'baseOffset' in file ? probeFileInDetail(disk, file) : { bytes: size };
    storedBytes += BigInt(probed.bytes);
    fileBytes += BigInt(size);
    fileFault ??= probed.fault;
    verifiedEndOffset = probed.endOffset ?? verifiedEndOffset;
  }
  const claim = readSettled(disk, files);
  const copy = { storedBytes, fenced: files.fenced, ...claim, ...unfinishedIn(files) };

  // Most copies have no details, and this runs for every copy.
  if (fileBytes === storedBytes && !fileFault && verifiedEndOffset === undefined) return copy;
  return {
    ...copy,
    ...(fileBytes !== storedBytes && { fileBytes }),
    ...(fileFault && { fileFault }),
    ...(verifiedEndOffset !== undefined && { verifiedEndOffset }),
  };
}

/** The part of a measurement that an inventory stores. */
export function inventoriedMeasures(
  copy: MeasuredCopy | null,
): Omit<CopyInventory, 'segment' | 'shard'> {
  if (!copy) return UNMEASURED;
  const { verifiedEndOffset: _, ...measures } = copy;
  return measures;
}

export const UNMEASURED = { storedBytes: null, fenced: null, settled: null };
