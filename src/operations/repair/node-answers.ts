import type { NodeNeeds } from '../../policy/repair/mend-limit.js';
import type { NodeRoot } from '../nodes/nodes.js';
import type { PlannedSegment } from './segment-answer.js';

/** Counts what is to be mended on each node. */
export class MendNeeds {
  readonly #needs = new Map<string, { -readonly [Key in keyof NodeNeeds]: NodeNeeds[Key] }>();
  readonly #emptyNodes: ReadonlySet<string>;

  /** @param empty those whose log roots hold nothing. */
  constructor(empty: readonly NodeRoot[]) {
    this.#emptyNodes = new Set(empty.map(({ node }) => node));
  }

  add({ segment, mends }: PlannedSegment): void {
    const isActive = segment.control?.state === 'active';
    for (const [at, { replica, outcome }] of segment.copies.entries()) {
      if (replica === null || outcome === 'skipped') continue;
      const isEmpty = this.#emptyNodes.has(replica);
      const of = this.#needs.get(replica) ?? { node: replica, segments: 0, mends: 0, isEmpty };
      this.#needs.set(replica, of);
      of.segments++;
      const mend = mends[at];
      // After a hard stop most copies of logs that go on lack a few records: that tells nothing of the volume.
      if (mend && !(isActive && mend.exists)) of.mends++;
    }
  }

  get nodes(): NodeNeeds[] {
    return [...this.#needs.values()];
  }
}
