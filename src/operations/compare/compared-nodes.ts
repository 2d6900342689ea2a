import { itemAt } from '../../basics/lists.js';
import type { InventoryHead } from '../../control-plane/inventory-head.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError } from '../../errors.js';
import type { RangeRule } from '../../policy/model/held-range.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { openInventories, type InventoriedNodes } from '../../engine/inventory/open-inventories.js';
import type { EntryPlace } from '../../engine/inventory/entry-places.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import { checkNodeRoots, type NodeRoot } from '../../engine/cluster/nodes.js';
import { requireOneCluster } from '../../engine/cluster/one-cluster.js';
import { isUnlisted, type Copies } from '../../engine/cluster/segment-targets.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';

/** One node whose copies are compared. */
export interface ComparedNode {
  readonly node: string;
  /** Its log root, on its own host; `null` where an inventory does not tell. */
  readonly root: string | null;
  /** By segment name, a copy's directory, or where an inventory has it; `null` for one that cannot be read. */
  readonly copies: Copies<string | EntryPlace | null>;
  /** Whether every directory that can hold copies was listed: only then a copy that is not here is missing. */
  readonly complete: boolean;
  readonly problems: readonly Problem[];
}

type ListedNode = ComparedNode & { readonly copies: RootListing };

/** The nodes that were given; there may be hundreds, so that none is looked at where another is wanted. */
export class ComparedNodes {
  readonly nodes: readonly ComparedNode[];
  /** How inventories digested their records; `null` without an inventory. */
  readonly rule: RangeRule | null;
  readonly #listings: readonly ListedNode[];
  readonly #distantNodes: InventoriedNodes;
  readonly #numbers: ReadonlyMap<string, number>;

  constructor(
    nodes: readonly ComparedNode[],
    listings: readonly ListedNode[],
    distantNodes: InventoriedNodes,
  ) {
    this.nodes = nodes;
    this.rule = distantNodes.rule;
    this.#listings = listings;
    this.#distantNodes = distantNodes;
    this.#numbers = new Map(nodes.map(({ node }, number) => [node, number]));
  }

  /** When the oldest inventory was taken, in milliseconds since the Unix epoch; `null` without one. */
  get takenAt(): bigint | null {
    return this.#distantNodes.nodes.reduce<bigint | null>((oldest, { takenAt }) => {
      return oldest === null || takenAt < oldest ? takenAt : oldest;
    }, null);
  }

  /** Every segment that one of them has a copy of, in any order. */
  *segments(): Generator<string, void> {
    for (const { copies } of this.#listings) yield* copies.segments();
    yield* this.#distantNodes.places.segments();
  }

  /** Those that have a copy of a segment, in the order given. */
  holders(segment: string): ComparedNode[] {
    const { nodes, places } = this.#distantNodes;
    const names = this.#listings
      .filter(({ copies }) => copies.has(segment))
      .map(({ node }) => node);
    for (const number of places.holders(segment)) names.push(itemAt(nodes, number).node);
    return this.#named(names);
  }

  /** Those that are to have a copy of a segment, in the order given. */
  expected(
    segment: string,
    entry: ListedSegment | null,
    snapshot: Snapshot | null,
  ): readonly ComparedNode[] {
    if (entry) return this.#named(entry.replicaSet);
    // Which replica set a foreign directory has cannot be told, so those that hold it are compared.
    const isUnknown = snapshot !== null && !isUnlisted(segment, snapshot);
    return isUnknown ? this.holders(segment) : this.nodes;
  }

  /** Where a node's missing copy belongs; `null` if that is not known here. */
  placeFor(name: string, segment: string): string | null {
    const listing = this.#listings.find(({ node }) => node === name)?.copies;
    return listing
      ? listing.placeFor(
          segment,
          this.#listings.map(({ copies }) => copies),
        )
      : null;
  }

  #named(names: readonly string[]): ComparedNode[] {
    const numbers: number[] = [];
    for (const name of names) {
      const number = this.#numbers.get(name);
      if (number !== undefined) numbers.push(number);
    }
    return numbers.sort((a, b) => a - b).flatMap((number) => itemAt(this.nodes, number));
  }
}

export interface ListOptions {
  /** Also read log roots whose `malachi.format` is not understood. */
  readonly ignoreFormat?: boolean;
  /** Paths of inventories of records, of nodes whose log roots are elsewhere. */
  readonly inventories?: readonly string[];
  /** Names of the segments to compare; all if not given. */
  readonly segments?: readonly string[];
  /** Refuses a node whose name seems to be a slip, also one among others: steps follow from what is there. */
  readonly refusesMisnamed?: boolean;
  /** Nothing is done about what is found: see `checkNodeRoots`. */
  readonly onlyLooks?: boolean;
  readonly progress?: Progress | undefined;
  /** Hears what the inventories say of themselves. */
  readonly onInventories?: ((heads: readonly InventoryHead[]) => void) | undefined;
  /** Asks how the copies of each segment can be mended; those outside of its replica set are read then, too. */
  readonly judging?: {
    readonly without: readonly string[];
    /** By segment, the directories of copies that were kept before. */
    readonly kept: ReadonlyMap<string, readonly string[]>;
  };
  /** Make pictures of the damaged files that are here. */
  readonly drawn?: boolean;
}

/**
 * Lists the copies of nodes, from their log roots and from inventories.
 *
 * @throws InvalidInputError for a node given twice, for a root that is missing or under two names, and for an
 *   inventory that cannot be compared.
 */
export async function listNodes(
  disk: Disk,
  roots: readonly NodeRoot[],
  options: ListOptions,
): Promise<ComparedNodes> {
  const { inventories = [], progress, onlyLooks = false } = options;
  checkNodeRoots(disk, roots, { ...ANY_FORMAT, onlyLooks });
  const distantNodes = openInventories(disk, inventories);
  options.onInventories?.(distantNodes.inventories);
  if (!onlyLooks || inventories.length > 0)
    requireOneCluster(disk, roots, distantNodes.inventories);
  const names = new Set(roots.map(({ node }) => node));
  for (const { node } of distantNodes.nodes) {
    if (names.has(node)) {
      const message = `--inventory: expected each node once, found ${JSON.stringify(node)} again`;
      throw new InvalidInputError(message);
    }
    names.add(node);
  }
  const listings: ListedNode[] = [];
  for (const { node, root } of roots) {
    const copies = await RootListing.of(disk, root, options, progress);
    listings.push({ node, root, copies, complete: copies.complete, problems: copies.problems });
  }
  const nodes = [...listings, ...distantNodes.nodes];
  // Which was given first is not known where one came from a log root and the other from an inventory.
  if (roots.length > 0 && distantNodes.nodes.length > 0) {
    nodes.sort((a, b) => compareUtf8(a.node, b.node));
  }
  return new ComparedNodes(nodes, listings, distantNodes);
}
