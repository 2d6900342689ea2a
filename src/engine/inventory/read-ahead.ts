import { basename } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { parseSegmentName, shardOf } from '../../format/layout/names.js';
import { ruleFor, type RangeRule } from '../../policy/model/held-range.js';
import { listEarly } from '../copies/copy-files.js';
import type { RootListing } from '../copies/root-listing.js';
import type { Job } from '../runtime/job-queue.js';
import type { JobRunner } from '../runtime/jobs.js';
import { totalBytes } from '../runtime/progress.js';
import {
  unreadCopy,
  type CopiesToInventory,
  type InventoriedCopy,
  type InventoryLine,
} from './inventory-copies.js';
import { inventoryJob } from './inventory-job.js';

/** A smaller copy is read again sooner than held. */
const WORTH_HOLDING_BYTES = 1024 * 1024;
/** What is held in a run tells of so many bytes at most: that takes some tens of MiB, also where records are small. */
const MOST_HELD_BYTES = 64 * 1024 ** 3;

/** Reads the copies of a segment on all nodes together, for most are the same; and holds those of later nodes. */
export class ReadAhead {
  readonly #disk: Disk;
  readonly #listings: readonly RootListing[];
  readonly #held = new Map<string, InventoriedCopy>();
  #heldBytes = 0;

  constructor(disk: Disk, listings: readonly RootListing[]) {
    this.#disk = disk;
    this.#listings = listings;
  }

  /** The copies of a node, by its number, in the order of its listing. */
  async *copiesOf(
    at: number,
    rule: RangeRule,
    runner: JobRunner,
  ): AsyncGenerator<InventoryLine, void> {
    /** Those that were begun, and who is read with them. */
    const queue: CopiesToInventory['paths'][] = [];
    for await (const outcome of runner.run(inventoryJob, this.#jobsOf(at, rule, queue))) {
      yield* this.#takeHeld(queue);
      const paths = itemAt(queue, 0);
      queue.shift();
      const [copy, ...copies] = outcome.ok ? outcome.value : [unreadCopy([outcome.problem])];
      for (const [n, other] of copies.entries()) this.#held.set(itemAt(paths, n + 1), other);
      if (copy) yield named(itemAt(paths, 0), copy);
    }
    yield* this.#takeHeld(queue);
  }

  /** Those at the front that were read with an earlier node's. */
  *#takeHeld(queue: CopiesToInventory['paths'][]): Generator<InventoryLine, void> {
    while (queue[0]) {
      const path = itemAt(queue[0], 0);
      const copy = this.#held.get(path);
      if (!copy) return;
      queue.shift();
      this.#held.delete(path);
      yield named(path, copy);
    }
  }

  /** A job for each copy that is not held, whose directories are also put into `begun`. */
  *#jobsOf(
    at: number,
    rule: RangeRule,
    queue: CopiesToInventory['paths'][],
  ): Generator<Job<CopiesToInventory>> {
    const [listing, ...later] = this.#listings.slice(at);
    const newest = newestOfEachRange(listing?.segments() ?? []);
    for (const segment of listing?.segments() ?? []) {
      const path = listing?.get(segment);
      if (!path) continue;
      const paths = [path];
      queue.push(paths);
      if (this.#held.has(path)) continue;
      const early = [listEarly(this.#disk, path)];
      const bytes = totalBytes(early);
      for (const copies of later) {
        const other = copies.get(segment);
        if (!other || bytes < WORTH_HOLDING_BYTES || this.#heldBytes >= MOST_HELD_BYTES) continue;
        this.#heldBytes += bytes;
        paths.push(other);
      }
      yield {
        path,
        bytes: bytes * paths.length,
        input: { paths, early, rule: ruleFor(rule, segment, newest.has(segment)) },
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
    const range = `${id.topic}/${id.range}`;
    const candidate = newest.get(range);
    if (!candidate || id.segment > candidate.number)
      newest.set(range, { name, number: id.segment });
  }
  return new Set([...newest.values()].map(({ name }) => name));
}

function named(path: string, copy: InventoriedCopy): InventoryLine {
  return { segment: basename(path), shard: shardOf(path), ...copy };
}
