import { basename, dirname } from 'node:path';
import type { MeasuredCopy, NodeCopies } from '../../control-plane/inventory.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import type { SettledClaim } from '../../format/layout/markers.js';
import { isShardName, mayHoldCopies } from '../../format/layout/names.js';
import { takesBatches } from '../copies/root-release.js';
import { probeFile } from '../reading/probe.js';
import { breathe } from '../work/breathe.js';
import { isWithoutLog, unfinishedIn, type CopyFiles } from '../copies/copy-files.js';
import { claimOf, readSettled } from '../copies/settled-marker.js';
import { checkFormat, copiesBelow, readFormat } from '../copies/log-root.js';
import { checkNodeRoots, type NodeRoot } from '../nodes/nodes.js';
import { orProblem, toProblem, type Problem } from '../work/problem.js';
import { withProgress, type Progress } from '../work/progress.js';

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

export interface InventoryOptions {
  /** Also read log roots whose `malachi.format` is not understood. */
  readonly ignoreFormat?: boolean;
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
  options: InventoryOptions,
  progress?: Progress,
): Promise<NodeInventory[]> {
  checkNodeRoots(disk, nodes, { ...ANY_FORMAT, onlyLooks: true });
  const inventories: NodeInventory[] = [];
  for (const node of nodes) inventories.push(await measureNode(disk, node, options, progress));
  return inventories;
}

/** The inventory as the plan takes it. */
export function toNodeCopies({ node, complete, copies }: NodeInventory): NodeCopies {
  const measured = copies.map((copy): [string, MeasuredCopy | null] => {
    const { segment, storedBytes, fenced, unfinished } = copy;
    const isMeasured = storedBytes !== null && fenced !== null;
    return [
      segment,
      isMeasured
        ? { storedBytes, fenced, ...claimOf(copy), ...(unfinished && { unfinished }) }
        : null,
    ];
  });
  return { node, complete, copies: new Map(measured) };
}

async function measureNode(
  disk: Disk,
  { node, root }: NodeRoot,
  options: InventoryOptions,
  progress: Progress | undefined,
): Promise<NodeInventory> {
  const errors: Problem[] = [];
  const unlisted: Problem[] = [];
  const found = new Map<string, { path: string; copy: CopyInventory }>();
  const add = (path: string, measured: MeasuredCopy | null): void => {
    const segment = basename(path);
    const shard = shardOf(path);
    const other = found.get(segment);
    const copy = { segment, shard, ...(other ? UNMEASURED : (measured ?? UNMEASURED)) };
    found.set(segment, { path, copy });
    if (!other) return;
    const message = `${path}: expected one copy of a segment on a node, found another at ${other.path}`;
    errors.push(toProblem(path, new StorageError('EDUPLICATE', path, message)));
  };
  let complete = true;
  try {
    const marker = options.ignoreFormat === true ? undefined : readFormat(disk, root);
    if (marker) errors.push(...checkFormat(disk, root, marker));
    const hasBatches = marker === undefined || takesBatches(disk, root, marker);
    await withProgress(progress, null, 'copies', async () => {
      for (const files of copiesBelow(disk, root, unlisted)) {
        await breathe();
        add(
          files.path,
          orProblem(files.path, errors, () => measureCopy(disk, files, hasBatches)),
        );
        progress?.advance(1);
      }
    });
  } catch (error) {
    errors.push(toProblem(root, error));
    complete = false;
  }
  for (const problem of unlisted) {
    const name = basename(problem.path);
    if (!mayHoldCopies(name)) continue;
    errors.push(problem);
    if (isShardName(name)) complete = false;
    else add(problem.path, null);
  }
  return { node, root, complete, copies: [...found.values()].map(({ copy }) => copy), errors };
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

/** Number of the shard directory that a copy lies in. */
export function shardOf(copyPath: string): bigint | null {
  const parent = basename(dirname(copyPath));
  return isShardName(parent) ? BigInt(parent.slice('shard_'.length)) : null;
}
