import type { GivenOption } from '../../commands/command-call.js';
import type { CopyRebuild } from '../model/rebuild.js';

/** The number of repairs planned for one node. */
export interface NodeRepairCount {
  readonly node: string;
  /** Number of segments assessed on the node. */
  readonly segments: number;
  readonly mends: number;
  /** The log directory contains neither a copy nor `malachi.format`. */
  readonly isEmpty: boolean;
}

/** Existing copies of active segments do not count: most lack a few records after any crash. */
export function countsAgainstLimit(
  rebuild: Pick<CopyRebuild, 'exists'> | null | undefined,
  isActive: boolean,
): boolean {
  return rebuild ? !(isActive && rebuild.exists) : false;
}

/** Counts the planned repairs per node. */
export class RepairCounter {
  readonly #needs = new Map<string, NodeRepairCount>();
  readonly #emptyNodes: ReadonlySet<string>;

  /** @param empty the nodes whose log directories are empty. */
  constructor(empty: readonly { readonly node: string }[]) {
    this.#emptyNodes = new Set(empty.map(({ node }) => node));
  }

  /** Records an assessed copy. `counts` is whether it counts against the limit. */
  add(node: string, counts: boolean): void {
    const needs = this.#needs.get(node) ?? {
      node,
      segments: 0,
      mends: 0,
      isEmpty: this.#emptyNodes.has(node),
    };
    this.#needs.set(node, {
      ...needs,
      segments: needs.segments + 1,
      mends: needs.mends + Number(counts),
    });
  }

  get nodes(): NodeRepairCount[] {
    return [...this.#needs.values()];
  }
}

/** The default limit is at least this many copies per node. */
export const ALWAYS_ALLOWED = 10;
const ALLOWED_FRACTION = 0.2;

/**
 * Lists the nodes that need suspiciously many repairs, which suggests an unmounted or wrong volume.
 *
 * @param maxMend the limit per node. `null` means 20% of the node's segments with a minimum of 10,
 *   or 0 if the log directory is empty.
 */
export function nodesPastLimit(
  needs: readonly NodeRepairCount[],
  maxMend: number | null,
): NodeRepairCount[] {
  return needs.filter(({ segments, mends, isEmpty }) => {
    const usualLimit = isEmpty ? 0 : Math.max(ALWAYS_ALLOWED, segments * ALLOWED_FRACTION);
    return mends > (maxMend ?? usualLimit);
  });
}

/** The `--max-mend` option that allows the repair of these nodes. */
export function limitThatPasses(nodes: readonly NodeRepairCount[]): GivenOption[] {
  if (nodes.length === 0) return [];
  return [{ flag: '--max-mend', value: `${Math.max(...nodes.map(({ mends }) => mends))}` }];
}
