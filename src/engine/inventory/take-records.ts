import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import type { RangeRule } from '../../policy/model/digested-range.js';
import { RootListing, type RootOptions } from '../copies/root-listing.js';
import { emptyRoots } from '../cluster/empty-roots.js';
import { checkNodeRoots, type NodeRoot } from '../cluster/nodes.js';
import type { JobRunner } from '../runtime/jobs.js';
import type { Problem } from '../runtime/problem.js';
import type { Progress } from '../runtime/progress.js';
import { ReadAhead } from './read-ahead.js';
import { unreadCopy, type InventoryLine } from './inventory-copies.js';
import { ANY_FORMAT } from './take-inventory.js';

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
  const listings: RootListing[] = [];
  for (const node of nodes) {
    listings.push(await RootListing.of(disk, node.root, options, options.progress));
  }
  const selection = new Set(options.segments);
  const isSelected = (segment: string): boolean => selection.size === 0 || selection.has(segment);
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
      errors: listing.problems,
    };
  }
}
