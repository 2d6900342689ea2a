/* The rule by which `plan-overrun` and `settle` choose copies. It sees only the metadata and the measured sizes. */
import { renderCopyKey, compareCopyKeys, type CopyKey } from '../../control-plane/copy-key.js';
import type { NodeCopies, SizeDetails } from '../../documents/inventory.js';
import { sealOf } from '../../control-plane/seal.js';
import type { PlannedAction, SavedOverrun } from '../../documents/overrun-plan-document.js';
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
import * as SealedOverrun from './sealed-overrun.js';
import type { UnreachedSegment } from './seal-standing.js';
import { savedOverrun } from './select-copies.js';
import { findUnreached } from './unreached-segments.js';
import { countSkips, listSkipped, type SkipCounts, type SkippedCopy } from './skipped-copies.js';

export interface ShortCopy extends CopyName, SizeDetails {
  readonly recordedBytes: bigint;
  readonly storedBytes: bigint;
}

/** One batch of settle actions, plus a summary of all other copies. */
export interface OverrunPlan {
  readonly batchSize: number;
  /** `SEGMENT/NODE`, as are all keys here. */
  readonly after: string | null;
  readonly actions: readonly (PlannedAction & SizeDetails)[];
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
  readonly onSkippedOverrun?: (copy: SavedOverrun) => void;
}

/**
 * Chooses one batch among the copies that are larger than their sealed size, and classifies all other copies.
 *
 * @throws {InvalidInputError} for a batch size below 1, or a duplicate or unknown node.
 */
export function planBySize(
  snapshot: Snapshot,
  nodeCopies: readonly NodeCopies[],
  options: OverrunPlanOptions,
): OverrunPlan {
  const { batchSize, after, wraps = true, dropRot = false, selects = () => true } = options;
  const nodeNames = nodeCopies.map(({ node }) => node);
  validateNodeNames(snapshot, nodeNames);
  const nodes = new Map(nodeCopies.map((copies) => [copies.node, copies]));

  // Compare the size of each copy with its sealed size.
  const probe = probeIntegrity(snapshot, nodes, options);
  for (const copy of probe.unsettled) options.onUnsettled?.(savedOverrunOf(copy));

  // A confirmed copy was settled before, and kept its rot. Only `--drop-rot` settles it again.
  const overrun = dropRot ? [...probe.unsettled, ...probe.confirmed] : probe.unsettled;
  const candidates = overrun.filter((copy) => selects(nameOf(copy)));

  // The batch starts after the cursor. It wraps around only if it may use the earlier candidates too.
  const afterCursor = candidates.filter((copy) => !after || compareCopyKeys(copy, after) > 0);
  const batch = SealedOverrun.plan(snapshot, wraps ? candidates : afterCursor, batchSize, after);
  const last = batch.at(-1);

  const skipped = listSkipped(snapshot, nodeCopies, probe.skipped);
  const skippedOverruns = findSkippedOverruns(snapshot, nodeCopies, probe, options).filter(selects);
  for (const copy of skippedOverruns) options.onSkippedOverrun?.(copy);

  return {
    batchSize,
    after: after && renderCopyKey(after),
    actions: batch.map((action) => describeAction(action, nodes)),
    nextAfter: last ? renderCopyKey(last) : null,
    isLast: afterCursor.length <= batchSize,
    measured: probe.measured,
    unsettled: probe.unsettled.length,
    remaining: candidates.length - batch.length,
    short: probe.short.map((copy) => shortCopyOf(copy, nodes)),
    confirmed: probe.confirmed.map(nameOf),
    skipped,
    skippedByReason: countSkips(skipped),
    skippedOverruns: skippedOverruns.length,
    orphanedFences: findOrphanedFences(snapshot, nodes),
    unreached: findUnreached(snapshot, nodes),
  };
}

/**
 * Lists the overrun copies of the sealed segments that the probe has skipped. Example: n3 is overrun, but n1 was not
 * given, so no copy of that segment was compared.
 */
function findSkippedOverruns(
  snapshot: Snapshot,
  nodeCopies: readonly NodeCopies[],
  { skipped, unsettled }: ProbeAnswer,
  { failed }: ProbeOptions,
): SavedOverrun[] {
  if (skipped.every(({ reason }) => reason === 'active' || reason === 'lost_offsets')) return [];

  const covered = new Set(unsettled.map(({ segment }) => segment.name));
  return listOverruns(snapshot, nodeCopies, failed).filter(({ segment }) => !covered.has(segment));
}

/**
 * Lists every unsettled copy on these nodes, whether or not a batch would skip its segment.
 *
 * @param failed the `SEGMENT/NODE` keys of copies to ignore.
 */
export function listOverruns(
  snapshot: Snapshot,
  nodeCopies: readonly NodeCopies[],
  failed: ReadonlySet<string> = new Set(),
): SavedOverrun[] {
  const nodes = new Map(nodeCopies.map((copies) => [copies.node, copies]));
  const unrestricted = { replicationFactor: null, partial: true, failed };
  return probeIntegrity(snapshot, nodes, unrestricted).unsettled.map(savedOverrunOf);
}

function nameOf({ replica, segment }: MeasuredAgainstSeal): CopyName {
  return { replica, segment: segment.name };
}

function shortCopyOf(
  { replica, segment, storedBytes }: MeasuredAgainstSeal,
  nodes: ReadonlyMap<string, NodeCopies>,
): ShortCopy {
  const copy = nodes.get(replica)?.copies.get(segment.name);
  return {
    replica,
    segment: segment.name,
    recordedBytes: segment.byteSize,
    storedBytes,
    ...(copy && sizeDetailsOf(copy)),
  };
}

function sizeDetailsOf({ fileBytes, fileFault }: SizeDetails): SizeDetails {
  return { ...(fileBytes !== undefined && { fileBytes }), ...(fileFault && { fileFault }) };
}

function savedOverrunOf({
  replica,
  segment,
}: Pick<MeasuredAgainstSeal, 'replica' | 'segment'>): SavedOverrun {
  return savedOverrun({ replica, segment: segment.name }, sealOf(segment));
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
  if (unknownName !== undefined) {
    throw new InvalidInputError(misnamedNodeText(snapshot, unknownName));
  }
}

/**
 * While a listed node is missing, an unknown name is probably a typo for it. Otherwise the extra
 * node has no replica: it stores other topics, or its replicas have moved or expired.
 */
export function misnamedNode({ nodes }: Snapshot, names: readonly string[]): string | undefined {
  if ([...nodes].every((node) => names.includes(node))) return undefined;
  return names.find((name) => !nodes.has(name));
}

export function misnamedNodeText(snapshot: Snapshot, name: string): string {
  const remedy = 'If the name is wrong, correct it with --node NAME=DIR or in the cluster file';
  return unknownNodeText(snapshot, name) + (snapshot.nodes.size > 0 ? `. ${remedy}` : '');
}

/** The error message for an unknown node, with the list of valid names. */
export function unknownNodeText({ nodes }: Snapshot, name: string): string {
  const names = [...nodes].sort(compareUtf8).join(', ');
  const finding = names ? `its nodes are ${names}` : 'it lists no segment';
  return `node ${JSON.stringify(name)} is in no replica set of the metadata: ${finding}`;
}

function describeAction(
  { replica, segment }: SealedOverrun.SealAction,
  nodes: ReadonlyMap<string, NodeCopies>,
): PlannedAction & SizeDetails {
  const copy = nodes.get(replica)?.copies.get(segment.name);
  if (!copy) throw new RangeError(`${segment.name} on ${replica} was planned but not measured`);

  const { storedBytes } = copy;
  return {
    ...savedOverrunOf({ replica, segment }),
    storedBytes,
    surplusBytes: storedBytes - segment.byteSize,
    ...sizeDetailsOf(copy),
    ...(!segment.replicaSet.includes(replica) && { isStray: true }),
  };
}
