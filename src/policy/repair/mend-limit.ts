import type { GivenOption } from '../common/command-call.js';
import type { CopyMend } from '../model/repair-plan.js';

/** What one node's log root needs. */
export interface NodeNeeds {
  readonly node: string;
  /** Segments that were judged on it. */
  readonly segments: number;
  readonly mends: number;
  /** Its log root has neither a copy nor `malachi.format`. */
  readonly isEmpty: boolean;
}

/** After a hard stop most copies of active segments lack a few records: that tells nothing of the volume. */
export function countsAgainstLimit(
  mend: Pick<CopyMend, 'exists'> | null | undefined,
  isActive: boolean,
): boolean {
  return mend ? !(isActive && mend.exists) : false;
}

/** Counts what is to be mended on each node. */
export class MendNeeds {
  readonly #needs = new Map<string, NodeNeeds>();
  readonly #emptyNodes: ReadonlySet<string>;

  /** @param empty those whose log roots hold nothing. */
  constructor(empty: readonly { readonly node: string }[]) {
    this.#emptyNodes = new Set(empty.map(({ node }) => node));
  }

  /** Takes a copy that was judged. */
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

  get nodes(): NodeNeeds[] {
    return [...this.#needs.values()];
  }
}

/** So many copies may be mended on a node, whatever part of its segments they are. */
export const ALWAYS_ALLOWED = 10;
const ALLOWED_PART = 0.2;

/**
 * The nodes on which so much is to be mended that most likely something else is wrong: a volume that is not
 * mounted, or another's.
 *
 * @param maxMend copies that may be mended on one node; `null`: 20 % of its segments, and 10 at any rate, but none
 *   where the log root is empty.
 */
export function nodesPastLimit(needs: readonly NodeNeeds[], maxMend: number | null): NodeNeeds[] {
  return needs.filter(({ segments, mends, isEmpty }) => {
    const usualLimit = isEmpty ? 0 : Math.max(ALWAYS_ALLOWED, segments * ALLOWED_PART);
    return mends > (maxMend ?? usualLimit);
  });
}

/** The option that lets a repair pass where such nodes are meant. */
export function limitThatPasses(nodes: readonly NodeNeeds[]): GivenOption[] {
  if (nodes.length === 0) return [];
  return [{ flag: '--max-mend', value: `${Math.max(...nodes.map(({ mends }) => mends))}` }];
}
