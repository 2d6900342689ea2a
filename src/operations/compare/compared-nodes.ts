import { itemAt } from '../../basics/lists.js';
import type { InventoryHead } from '../../documents/inventory-head.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import type { Donor } from '../../engine/donors/donors.js';
import { InvalidInputError } from '../../errors.js';
import type { RangeRule } from '../../policy/segment/model/digested-range.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { openInventories, type InventoriedNodes } from '../../engine/inventory/open-inventories.js';
import type { EntryLocation } from '../../engine/inventory/entry-index.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import { checkNodeRoots, type NodeRoot } from '../../engine/cluster/nodes.js';
import { requireOneCluster } from '../../engine/cluster/one-cluster.js';
import { isUnlisted, type Copies } from '../../engine/cluster/segment-targets.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { ReconstructionOptions } from '../../policy/segment/model/reconstructed-record.js';

/** One node whose copies are compared. */
export interface ComparedNode {
  readonly node: string;
  /** The log directory on the node's host; `null` if the inventory does not record it. */
  readonly root: string | null;
  /** By segment name, the copy's directory or position in an inventory; `null` if unreadable. */
  readonly copies: Copies<string | EntryLocation | null>;
  /** Whether every directory was listed. Only then is an unlisted copy known to be missing. */
  readonly complete: boolean;
  readonly problems: readonly Problem[];
}

type ListedNode = ComparedNode & { readonly copies: RootListing };

/** The given nodes, indexed by name because there may be hundreds. */
export class ComparedNodes {
  readonly nodes: readonly ComparedNode[];
  /** How the inventories split records into digest ranges; `null` without inventories. */
  readonly rule: RangeRule | null;
  readonly #listings: readonly ListedNode[];
  readonly #remoteNodes: InventoriedNodes;
  readonly #numbers: ReadonlyMap<string, number>;

  constructor(
    nodes: readonly ComparedNode[],
    listings: readonly ListedNode[],
    remoteNodes: InventoriedNodes,
  ) {
    this.nodes = nodes;
    this.rule = remoteNodes.rule;
    this.#listings = listings;
    this.#remoteNodes = remoteNodes;
    this.#numbers = new Map(nodes.map(({ node }, number) => [node, number]));
  }

  /** Time of the oldest inventory in epoch milliseconds; `null` without inventories. */
  get takenAt(): bigint | null {
    return this.#remoteNodes.nodes.reduce<bigint | null>((oldest, { takenAt }) => {
      return oldest === null || takenAt < oldest ? takenAt : oldest;
    }, null);
  }

  /** Yields the segments that have a copy on any node, in no particular order. */
  *segments(): Generator<string, void> {
    for (const { copies } of this.#listings) yield* copies.segments();
    yield* this.#remoteNodes.places.segments();
  }

  /** The nodes that have a copy of the segment, in input order. */
  holders(segment: string): ComparedNode[] {
    const { nodes, places } = this.#remoteNodes;
    const names = this.#listings
      .filter(({ copies }) => copies.has(segment))
      .map(({ node }) => node);
    for (const number of places.holders(segment)) names.push(itemAt(nodes, number).node);
    return this.#named(names);
  }

  /** The nodes that should have a copy of the segment, in input order. */
  expected(
    segment: string,
    entry: ListedSegment | null,
    snapshot: Snapshot | null,
  ): readonly ComparedNode[] {
    if (entry) return this.#named(entry.replicaSet);
    // A directory with a foreign name has no known replica set, so compare its existing copies.
    const isUnknown = snapshot !== null && !isUnlisted(segment, snapshot);
    return isUnknown ? this.holders(segment) : this.nodes;
  }

  /** The path at which a node's missing copy belongs; `null` if unknown. */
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
  /** Also read log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
  /** Paths of record-level inventories, for nodes on other hosts. */
  readonly inventories?: readonly string[];
  /** The inventories' hash algorithm (default: SHA-256). Local copies require the default. */
  readonly algorithm?: string | undefined;
  /** Names of the segments to compare; all if not given. */
  readonly segments?: readonly string[];
  /** Segments to leave out. */
  readonly except?: ReadonlySet<string> | undefined;
  /** Is asked once about each other segment, and returns whether to leave it out too. */
  readonly omits?: (segment: string) => boolean;
  /** Reject any node name that looks like a typo, because recovery steps depend on the names. */
  readonly refusesMisnamed?: boolean;
  /** The findings will not be acted on. See `checkNodeRoots`. */
  readonly onlyLooks?: boolean;
  readonly progress?: Progress | undefined;
  /** Receives the inventory headers. */
  readonly onInventories?: ((heads: readonly InventoryHead[]) => void) | undefined;
  /** Requests a repair preview for each segment. Stray copies are then read as well. */
  readonly previewOptions?: {
    readonly without: readonly string[];
    /** Backup directories by segment. */
    readonly kept: ReadonlyMap<string, readonly string[]>;
    readonly donors?: ReadonlyMap<string, readonly Donor[]> | undefined;
    readonly prefer?: ReadonlyMap<string, string>;
    readonly discardUnproven?: readonly string[] | undefined;
    readonly reconstruction?: ReconstructionOptions | undefined;
  };
  /** Build corruption maps of local files for the HTML report. */
  readonly drawn?: boolean;
  /**
   * Whether the caller outputs MD5 digests (default: true). If not, the digest fields may contain
   * labels, which are only comparable between the copies of one segment.
   */
  readonly md5?: boolean;
  /** Spend more CPU time so that local copies that differ are read only once, because their nodes are serving. */
  readonly readsOnce?: boolean;
  /** The nodes that are seen running, if the cluster serves. */
  readonly running?: readonly string[];
}

/**
 * Lists each node's copies from its log directory or inventory.
 *
 * @throws InvalidInputError for a duplicate node, a missing or duplicate log directory, or an
 *   incompatible inventory.
 */
export async function listNodes(
  disk: Disk,
  roots: readonly NodeRoot[],
  options: ListOptions,
): Promise<ComparedNodes> {
  const { inventories = [], progress, onlyLooks = false } = options;
  checkNodeRoots(disk, roots, { ...ANY_FORMAT, onlyLooks });
  const remoteNodes = openInventories(disk, inventories, options.algorithm);
  options.onInventories?.(remoteNodes.inventories);
  if (!onlyLooks || inventories.length > 0) requireOneCluster(disk, roots, remoteNodes.inventories);
  const names = new Set(roots.map(({ node }) => node));
  for (const { node } of remoteNodes.nodes) {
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
  const nodes = [...listings, ...remoteNodes.nodes];
  // The input order is unknown when log directories and inventories are mixed, so sort by name.
  if (roots.length > 0 && remoteNodes.nodes.length > 0) {
    nodes.sort((a, b) => compareUtf8(a.node, b.node));
  }
  return new ComparedNodes(nodes, listings, remoteNodes);
}
