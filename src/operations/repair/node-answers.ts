import type { Snapshot } from '../../control-plane/snapshot.js';
import type { NodeNeeds } from '../../policy/repair/mend-limit.js';
import { startOrder } from '../../policy/repair/start-order.js';
import type { NodeRoot } from '../nodes/nodes.js';
import type { RepairOutcome, RepairedSegment } from './repair-answer.js';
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

const SOUND: ReadonlySet<RepairOutcome> = new Set([
  'whole',
  'mended',
  'healed',
  'spliced',
  'filled',
  'unsettled',
]);

/**
 * Finds out in which order to start the given nodes. A replica of a log that goes on which has lost its copy is behind
 * all others: its node must not lead.
 */
export class NodeStandings {
  readonly #standings: Map<string, { node: string; unsound: number; behind: number }>;
  readonly #snapshot: Snapshot | null;

  constructor(nodes: readonly NodeRoot[], snapshot: Snapshot | null) {
    this.#standings = new Map(nodes.map(({ node }) => [node, { node, unsound: 0, behind: 0 }]));
    this.#snapshot = snapshot;
  }

  add({ segment, copies, control }: RepairedSegment): void {
    const replicaSet = this.#snapshot?.byName.get(segment)?.replicaSet ?? [];
    const judged = copies.filter(({ outcome, replica }) => {
      return outcome !== 'skipped' || (replica !== null && replicaSet.includes(replica));
    });
    const most = judged.reduce((max, { records }) => {
      return records !== null && records > max ? records : max;
    }, 0n);
    for (const { replica, outcome, records } of judged) {
      const standing = this.#standings.get(replica ?? '');
      if (!standing) continue;
      if (!SOUND.has(outcome)) standing.unsound++;
      if (control?.state !== 'sealed' && (records ?? 0n) < most) standing.behind++;
    }
  }

  startOrder(): string[] {
    return startOrder([...this.#standings.values()]);
  }
}
