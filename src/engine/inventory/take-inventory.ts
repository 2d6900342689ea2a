import type { MeasuredCopy } from '../../control-plane/inventory.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import type { SettledClaim } from '../../format/layout/markers.js';
import { shardOf } from '../../format/layout/names.js';
import { RootListing, type RootOptions } from '../copies/root-listing.js';
import { probeFile } from '../reading/probe.js';
import { breathe } from '../runtime/breathe.js';
import { isWithoutLog, unfinishedIn, type CopyFiles, listCopyFiles } from '../copies/copy-files.js';
import { readSettled } from '../copies/settled-marker.js';
import { checkNodeRoots, type NodeRoot } from '../cluster/nodes.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { withProgress, type Progress } from '../runtime/progress.js';

/** A root of an unknown format is refused by itself, beside the answers for the others. */
export const ANY_FORMAT = { ignoreFormat: true };

/** One copy as an inventory lists it; null for what could not be measured. */
export interface CopyInventory extends SettledClaim {
  /** Name of its directory. */
  readonly segment: string;
  /** Number of the shard directory that it lies in; null for the root itself. */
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
}

/**
 * Measures the copies in each node's log root. It lists directories, asks for sizes and reads the toolkit's
 * own markers: no segment file is opened. What cannot be measured is among a node's errors and stops nothing.
 *
 * @throws {InvalidInputError} for a node given twice, and for a root that is missing or under two names.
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
    const { complete, errors } = await measureRoot(
      disk,
      root,
      options,
      progress,
      (segment, copy, path) => {
        copies.push({ segment, shard: shardOf(path), ...(copy ?? UNMEASURED) });
      },
    );
    inventories.push({ node, root, complete, copies, errors });
  }
  return inventories;
}

/** Measures the copies of one root. @param take gets each; `null` for one that could not be measured. */
export async function measureRoot(
  disk: Disk,
  root: string,
  options: RootOptions,
  progress: Progress | undefined,
  take: (segment: string, copy: MeasuredCopy | null, directory: string) => void,
): Promise<Pick<NodeInventory, 'complete' | 'errors'>> {
  const listing = await RootListing.of(disk, root, options);
  const errors = [...listing.problems];
  const selection = new Set(options.segments);
  await withProgress(progress, null, 'copies', async () => {
    for (const segment of listing.segments()) {
      if (selection.size > 0 && !selection.has(segment)) continue;
      const path = listing.directoryOf(segment);
      const measure = () => measureCopy(disk, listCopyFiles(disk, path), listing.mayHoldBatches);
      take(segment, listing.obstacleOf(segment) ? null : orProblem(path, errors, measure), path);
      progress?.advance(1);
      await breathe();
    }
  });
  return { complete: listing.complete, errors };
}

/**
 * Sums the sizes of every `*.log`, as a node does, whether or not it is named as the log's files are.
 *
 * @param hasBatches some may be of batches, whose sizes tell nothing.
 */
export function measureCopy(disk: Disk, files: CopyFiles, hasBatches: boolean): MeasuredCopy {
  let storedBytes = 0n;
  for (const file of [...files.logFiles, ...files.problems.filter((one) => !isWithoutLog(one))]) {
    const { path } = file;
    const { kind, size } = disk.stat(path);
    if (kind !== 'file') throw new StorageError('ENOTREG', path, `${path} is no regular file`);
    storedBytes += BigInt(hasBatches && 'baseOffset' in file ? probeFile(disk, file) : size);
  }
  const claim = readSettled(disk, files);
  return { storedBytes, fenced: files.fenced, ...claim, ...unfinishedIn(files) };
}

export const UNMEASURED = { storedBytes: null, fenced: null, settled: null };
