import { renderCopyKey, compareCopyKeys, type CopyKey } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import { endOffset as endOf } from '../../control-plane/listed-segment.js';
import type { PlannedAction, SavedOverrun } from '../../control-plane/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { InvalidInputError } from '../../errors.js';
import {
  probeIntegrity,
  type MeasuredAgainstSeal,
  type ProbeAnswer,
  type ProbeOptions,
} from './integrity-probe.js';
import { findOrphanedFences, type CopyName } from './orphaned-fence.js';
import { plan, type SealAction } from './sealed-overrun.js';
import type { UnreachedSegment } from './seal-standing.js';
import { findUnreached } from './unreached-segments.js';
import { countSkips, listSkipped, type SkipCounts, type SkippedCopy } from './skipped-copies.js';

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
  /** The batch reaches the end of the list. */
  readonly isLast: boolean;
  /** Number of copies compared with their seal. */
  readonly measured: number;
  /** Number of copies above the sealed size, including this batch. */
  readonly unsettled: number;
  /** Unsettled copies that the batch leaves out. */
  readonly remaining: number;
  readonly short: readonly ShortCopy[];
  readonly confirmed: readonly CopyName[];
  readonly skipped: readonly SkippedCopy[];
  readonly skippedByReason: SkipCounts;
  /** Copies above the sealed size in segments that `skipped` excludes from every batch. */
  readonly skippedOverruns: number;
  readonly orphanedFences: readonly CopyName[];
  /** Segments for which every supplied copy is below the sealed size. */
  readonly unreached: readonly UnreachedSegment[];
}

export interface OverrunPlanOptions extends ProbeOptions {
  readonly batchSize: number;
  readonly after: CopyKey | null;
  /** `false` ends the last batch at the end of the list. By default it continues at the start, like the server's. */
  readonly wraps?: boolean;
  /** Selects the copies that can be settled. By default, all. */
  readonly selects?: (copy: CopyName) => boolean;
  /** Also plan the copies that were confirmed with rot after their sealed records. */
  readonly dropRot?: boolean;
  /** Receives every unsettled copy, in this batch or not. */
  readonly onUnsettled?: (copy: SavedOverrun) => void;
  /** Receives the copies that `skippedOverruns` counts. */
  readonly onSkippedOverrun?: (copy: CopyName) => void;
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
  const { batchSize, after, wraps = true, selects = () => true } = options;
  const isSelected = ({ replica, segment }: MeasuredAgainstSeal): boolean =>
    selects({ replica, segment: segment.name });
  const probe = probeIntegrity(snapshot, nodes, options);
  const candidates = [...probe.unsettled, ...(options.dropRot ? probe.confirmed : [])].filter(
    isSelected,
  );
  for (const { replica, segment } of probe.unsettled) {
    const { name, startOffset, byteSize: recordedBytes } = segment;
    options.onUnsettled?.({
      replica,
      segment: name,
      startOffset,
      endOffset: endOf(segment),
      recordedBytes,
    });
  }
  const later = candidates.filter((copy) => !after || compareCopyKeys(copy, after) > 0);
  const batch = plan(snapshot, wraps ? candidates : later, batchSize, after);
  const last = batch.at(-1);
  const skipped = listSkipped(snapshot, nodeCopies, probe.skipped);
  const skippedOverruns = findSkippedOverruns(snapshot, nodes, probe, options).filter(selects);
  for (const copy of skippedOverruns) options.onSkippedOverrun?.(copy);
  return {
    batchSize,
    after: after && renderCopyKey(after),
    actions: batch.map((action) => describeAction(action, nodes)),
    nextAfter: last ? renderCopyKey(last) : null,
    isLast: later.length <= batchSize,
    measured: probe.measured,
    unsettled: probe.unsettled.length,
    remaining: candidates.length - batch.length,
    short: probe.short.map(({ replica, segment, storedBytes }) => ({
      replica,
      segment: segment.name,
      recordedBytes: segment.byteSize,
      storedBytes,
    })),
    confirmed: probe.confirmed.map(({ replica, segment }) => ({ replica, segment: segment.name })),
    skipped,
    skippedByReason: countSkips(skipped),
    skippedOverruns: skippedOverruns.length,
    orphanedFences: findOrphanedFences(snapshot, nodes),
    unreached: findUnreached(snapshot, nodes),
  };
}

function findSkippedOverruns(
  snapshot: Snapshot,
  nodes: ReadonlyMap<string, NodeCopies>,
  { skipped, unsettled }: ProbeAnswer,
  { failed }: ProbeOptions,
): CopyName[] {
  if (skipped.every(({ reason }) => reason === 'active')) return [];
  const measured = new Set(unsettled.map(({ segment }) => segment));
  const everyCopy = probeIntegrity(snapshot, nodes, {
    replicationFactor: null,
    partial: true,
    failed,
  });
  return everyCopy.unsettled
    .filter(({ segment }) => !measured.has(segment))
    .map(({ replica, segment }) => ({ replica, segment: segment.name }));
}

/** @throws {InvalidInputError} for a duplicate or misnamed node, and for metadata that lists no range. */
export function validateNodeNames(snapshot: Snapshot, names: readonly string[]): void {
  const earlierNames = new Set<string>();
  for (const name of names) {
    if (earlierNames.has(name)) {
      throw new InvalidInputError(
        `node ${JSON.stringify(name)}: expected each node once, found it again`,
      );
    }
    earlierNames.add(name);
  }
  const isBlank = snapshot.nodes.size === 0 && !snapshot.emptyRanges;
  const unknownName = isBlank ? names[0] : misnamedNode(snapshot, names);
  if (unknownName !== undefined)
    throw new InvalidInputError(unknownNodeText(snapshot, unknownName));
}

/**
 * While a listed node is missing, an unknown name is probably a typo for it. Otherwise the extra
 * node has no replica: it stores other topics, or its replicas have moved or expired.
 */
export function misnamedNode({ nodes }: Snapshot, names: readonly string[]): string | undefined {
  if ([...nodes].every((node) => names.includes(node))) return undefined;
  return names.find((name) => !nodes.has(name));
}

/** The error message for an unknown node, with the list of valid names. */
export function unknownNodeText({ nodes }: Snapshot, name: string): string {
  const names = [...nodes].sort(compareUtf8).join(', ');
  const finding = names ? `its nodes are ${names}` : 'it lists no segment';
  return `node ${JSON.stringify(name)} is in no replica set of the metadata: ${finding}`;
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
