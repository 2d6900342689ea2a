import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { ruleFor, type RangeRule } from '../../policy/segment/model/digested-range.js';
import { RootListing, type RootOptions } from '../copies/root-listing.js';
import { emptyRoots } from '../cluster/empty-roots.js';
import { checkNodeRoots, type NodeRoot } from '../cluster/nodes.js';
import type { JobRunner } from '../runtime/jobs.js';
import { uniqueProblems, type Problem } from '../runtime/problem.js';
import { totalBytes, type Progress } from '../runtime/progress.js';
import {
  unreadCopy,
  type InventoryLine,
  type CopiesToInventory,
  type InventoriedCopy,
} from './inventory-copies.js';
import { ANY_FORMAT } from './take-inventory.js';
import { basename } from 'node:path';
import { parseSegmentName, rangeKey, shardOf } from '../../format/layout/names.js';
import { prefetchListing } from '../copies/copy-files.js';
import type { Job } from '../runtime/job-queue.js';
import { inventoryJob } from './inventory-job.js';
import { heldLocks } from '../copies/held-locks.js';

/** Each node produces `node`, then a `copy` per copy, then `node_end` with any listing errors. */
export type RecordsPart =
  | { readonly kind: 'node'; readonly node: NodeRoot }
  | { readonly kind: 'copy'; readonly copy: InventoryLine }
  | {
      readonly kind: 'node_end';
      readonly isEmpty: boolean;
      readonly complete: boolean;
      readonly errors: readonly Problem[];
    };

export interface RecordsOptions extends RootOptions {
  readonly rule: RangeRule;
  /** Inventory only these segments. Absent or empty means all segments. */
  readonly segments?: readonly string[];
  /** Segments to leave out. */
  readonly except?: readonly string[];
  readonly progress?: Progress | undefined;
}

/**
 * Reads every copy and streams its inventory entry, without retaining entries that were yielded.
 * Read errors are included in the output and do not stop the inventory.
 *
 * @throws {InvalidInputError} for a duplicate node, or a missing or duplicate log directory.
 */
export async function* takeRecords(
  disk: Disk,
  nodes: readonly NodeRoot[],
  options: RecordsOptions,
  runner: JobRunner,
): AsyncGenerator<RecordsPart, void> {
  checkNodeRoots(disk, nodes, { ...ANY_FORMAT, onlyLooks: true });
  // The path can be the same on every host.
  const locksOf = ({ node, root }: NodeRoot) =>
    heldLocks(disk, [root]).map((lock) => ({ ...lock, message: `${node}: ${lock.message}` }));
  const locks = nodes.map(locksOf);
  const listings: RootListing[] = [];
  for (const node of nodes) {
    listings.push(await RootListing.of(disk, node.root, options, options.progress));
  }
  const selection = new Set(options.segments);
  const excluded = new Set(options.except);
  const isSelected = (segment: string): boolean =>
    (selection.size === 0 || selection.has(segment)) && !excluded.has(segment);
  const ahead = new ReadAhead(disk, listings, isSelected);
  for (const [at, node] of nodes.entries()) {
    yield { kind: 'node', node };
    const listing = itemAt(listings, at);
    for await (const copy of ahead.copiesOf(at, options.rule, runner)) yield { kind: 'copy', copy };
    for (const segment of listing.segments()) {
      if (!isSelected(segment) || !listing.obstacleOf(segment)) continue;
      yield { kind: 'copy', copy: { segment, shard: null, ...unreadCopy([]) } };
    }
    yield {
      kind: 'node_end',
      isEmpty: emptyRoots(disk, [node]).length > 0,
      complete: listing.complete,
      errors: [...listing.problems, ...uniqueProblems([...itemAt(locks, at), ...locksOf(node)])],
    };
  }
}

/** Smaller copies are cheaper to read separately than to cache. */
const MIN_CACHED_COPY_BYTES = 1024 * 1024;
/** Total size of the copies whose entries are cached. The entries take tens of MiB at most. */
const MAX_CACHED_COPY_BYTES = 64 * 1024 ** 3;

/**
 * Reads all local copies of a segment together, because most are identical. The output is ordered
 * by node, so the entries of later nodes are cached until they are needed.
 */
class ReadAhead {
  readonly #disk: Disk;
  readonly #listings: readonly RootListing[];
  readonly #isSelected: (segment: string) => boolean;
  readonly #cached = new Map<string, InventoriedCopy>();
  #cachedBytes = 0;

  constructor(
    disk: Disk,
    listings: readonly RootListing[],
    isSelected: (segment: string) => boolean,
  ) {
    this.#disk = disk;
    this.#listings = listings;
    this.#isSelected = isSelected;
  }

  /** Yields the entries of the node at index `at`, in listing order. */
  async *copiesOf(
    at: number,
    rule: RangeRule,
    runner: JobRunner,
  ): AsyncGenerator<InventoryLine, void> {
    /** Pending copies, each followed by the other nodes' copies that are read with it. */
    const queue: CopiesToInventory['paths'][] = [];
    for await (const outcome of runner.run(inventoryJob, this.#jobsOf(at, rule, queue))) {
      yield* this.#takeCached(queue);
      const paths = itemAt(queue, 0);
      queue.shift();
      const [copy, ...copies] = outcome.ok ? outcome.value : [unreadCopy([outcome.problem])];
      for (const [n, other] of copies.entries()) this.#cached.set(itemAt(paths, n + 1), other);
      if (copy) yield named(itemAt(paths, 0), copy);
    }
    yield* this.#takeCached(queue);
  }

  /** Yields the cached entries at the front of the queue. */
  *#takeCached(queue: CopiesToInventory['paths'][]): Generator<InventoryLine, void> {
    while (queue[0]) {
      const path = itemAt(queue[0], 0);
      const copy = this.#cached.get(path);
      if (!copy) return;
      queue.shift();
      this.#cached.delete(path);
      yield named(path, copy);
    }
  }

  /** Adds every copy to `queue`, and yields a job for each copy that is not cached. */
  *#jobsOf(
    at: number,
    rule: RangeRule,
    queue: CopiesToInventory['paths'][],
  ): Generator<Job<CopiesToInventory>> {
    const [listing, ...later] = this.#listings.slice(at);
    const segments = [...(listing?.segments() ?? [])].filter(this.#isSelected);
    const newest = newestOfEachRange(segments);
    for (const segment of segments) {
      const path = listing?.get(segment);
      if (!path) continue;
      const paths = [path];
      queue.push(paths);
      if (this.#cached.has(path)) continue;
      const cachedListings = [prefetchListing(this.#disk, path)];
      const bytes = totalBytes(cachedListings);
      for (const copies of later) {
        const other = copies.get(segment);
        if (!other || bytes < MIN_CACHED_COPY_BYTES || this.#cachedBytes >= MAX_CACHED_COPY_BYTES)
          continue;
        this.#cachedBytes += bytes;
        paths.push(other);
      }
      yield {
        path,
        bytes: bytes * paths.length,
        input: { paths, cachedListings, rule: ruleFor(rule, segment, newest.has(segment)) },
      };
    }
  }
}

/** Only the newest segment of a range can be active. */
function newestOfEachRange(segments: Iterable<string>): Set<string> {
  const newest = new Map<string, { name: string; number: bigint }>();
  for (const name of segments) {
    const id = parseSegmentName(name);
    if (!id) continue;
    const range = rangeKey(id);
    const candidate = newest.get(range);
    if (!candidate || id.segment > candidate.number)
      newest.set(range, { name, number: id.segment });
  }
  return new Set([...newest.values()].map(({ name }) => name));
}

function named(path: string, copy: InventoriedCopy): InventoryLine {
  return { segment: basename(path), shard: shardOf(path), ...copy };
}
