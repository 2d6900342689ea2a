import { renderCopyKey, compareCopyKeys, type CopyKey } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import type { PlannedAction } from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { InvalidInputError } from '../../errors.js';
import { probeIntegrity, type ProbeOptions } from './integrity-probe.js';
import { findOrphanedFences, type CopyName } from './orphaned-fence.js';
import { plan, type SealAction } from './sealed-overrun.js';
import type { UnreachedSegment } from './seal-standing.js';
import { findUnreached } from './unreached-segments.js';
import { listSkipped, type SkippedCopy } from './skipped-copies.js';

export interface ShortCopy extends CopyName {
  readonly recordedBytes: bigint;
  readonly storedBytes: bigint;
}

/** One batch of settle actions, plus a summary of all other copies. */
export interface OverrunPlan {
  readonly batchSize: number;
  /** `SEGMENT/NODE`, as are all keys here. */
  readonly after: string | null;
  readonly actions: readonly PlannedAction[];
  /** The key of the last action; `null` if there is none. */
  readonly nextAfter: string | null;
  /** The batch reaches the end of the list, but leaves out earlier copies. */
  readonly isLast?: true;
  /** Number of copies compared with their seal. */
  readonly measured: number;
  /** Number of copies above the sealed size, including this batch. */
  readonly unsettled: number;
  /** Unsettled copies that the batch leaves out. */
  readonly remaining: number;
  readonly short: readonly ShortCopy[];
  readonly confirmed: readonly CopyName[];
  readonly skipped: readonly SkippedCopy[];
  readonly orphanedFences: readonly CopyName[];
  /** Segments for which every supplied copy is below the sealed size. */
  readonly unreached: readonly UnreachedSegment[];
}

export interface OverrunPlanOptions extends ProbeOptions {
  readonly batchSize: number;
  readonly after: CopyKey | null;
}

/**
 * Compares the supplied copies with the metadata and plans one batch of settle actions.
 *
 * @throws {InvalidInputError} for a batch size below 1, or a duplicate or unknown node.
 */
export function planOverrun(
  snapshot: Snapshot,
  nodeCopies: readonly NodeCopies[],
  options: OverrunPlanOptions,
): OverrunPlan {
  validateNodeNames(
    snapshot,
    nodeCopies.map(({ node }) => node),
  );
  const nodes = new Map(nodeCopies.map((copies) => [copies.node, copies]));
  const { batchSize, after } = options;
  const probe = probeIntegrity(snapshot, nodes, options);
  const batch = plan(snapshot, probe.unsettled, batchSize, after);
  const last = batch.at(-1);
  const later = after && probe.unsettled.filter((copy) => compareCopyKeys(copy, after) > 0).length;
  const isLast = later !== null && later <= batch.length && batch.length < probe.unsettled.length;
  return {
    batchSize,
    after: after && renderCopyKey(after),
    actions: batch.map((action) => describeAction(action, nodes)),
    nextAfter: last ? renderCopyKey(last) : null,
    ...(isLast && { isLast }),
    measured: probe.measured,
    unsettled: probe.unsettled.length,
    remaining: probe.unsettled.length - batch.length,
    short: probe.short.map(({ replica, segment, storedBytes }) => ({
      replica,
      segment: segment.name,
      recordedBytes: segment.byteSize,
      storedBytes,
    })),
    confirmed: probe.confirmed.map(({ replica, segment }) => ({ replica, segment: segment.name })),
    skipped: listSkipped(snapshot, nodeCopies, probe.skipped),
    orphanedFences: findOrphanedFences(snapshot, nodes),
    unreached: findUnreached(snapshot, nodes),
  };
}

/**
 * @throws {InvalidInputError} for a duplicate node, or a node that is in no replica set. An unknown
 *   name is probably a typo, and the node's copies would be ignored.
 */
export function validateNodeNames(snapshot: Snapshot, names: readonly string[]): void {
  const earlierNames = new Set<string>();
  for (const name of names) {
    if (earlierNames.has(name)) {
      throw new InvalidInputError(
        `node ${JSON.stringify(name)}: expected each node once, found it again`,
      );
    }
    earlierNames.add(name);
    if (!snapshot.nodes.has(name)) throw new InvalidInputError(unknownNodeText(snapshot, name));
  }
}

/** The error message for an unknown node, with the list of valid names. */
export function unknownNodeText({ nodes }: Snapshot, name: string): string {
  const names = [...nodes].sort(compareUtf8).join(', ') || 'none';
  return `node ${JSON.stringify(name)}: expected a node of the metadata's replica sets (${names}), found it in none`;
}

function describeAction(
  { replica, segment, startOffset, endOffset }: SealAction,
  nodes: ReadonlyMap<string, NodeCopies>,
): PlannedAction {
  const recordedBytes = segment.byteSize;
  const copy = nodes.get(replica)?.copies.get(segment.name);
  if (!copy) throw new RangeError(`${segment.name} on ${replica} was planned but not measured`);
  const { storedBytes } = copy;
  return {
    replica,
    segment: segment.name,
    startOffset,
    endOffset,
    recordedBytes,
    storedBytes,
    surplusBytes: storedBytes - recordedBytes,
  };
}
