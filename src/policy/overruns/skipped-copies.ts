import { compareSegmentNames, type NamedSegment } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type { SavedSkip } from '../../documents/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { isForeignName, originalSegmentOf, parseSegmentName } from '../../format/layout/names.js';
import {
  probeIntegrity,
  type MeasuredAgainstSeal,
  type ProbeAnswer,
  type ProbeSkip,
  type ProbeSkipReason,
} from './integrity-probe.js';

/**
 * - `foreign_id`: the segment ID cannot be mapped to a directory
 * - `not_in_metadata`: the metadata does not list the segment
 * - `not_a_replica`: the node is not in the segment's replica set, and its copy has no record beyond the seal or is on a running node
 */
export type SkipReason =
  ProbeSkipReason | 'foreign_id' | 'not_in_metadata' | 'not_a_replica' | 'uncertain';

export interface SkippedCopy {
  readonly segment: string;
  /** `null` if the reason applies to the entire segment. */
  readonly replica: string | null;
  readonly reason: SkipReason;
}

/** Whether the directory is a backup such as `orders-r0-s0.bak`. No metadata lists it, and no seal applies to it. */
export function isSavedDirectory({ segment, reason }: SavedSkip): boolean {
  return reason === 'not_in_metadata' && originalSegmentOf(segment) !== null;
}

/** Omits the reasons that do not occur. */
export type SkipCounts = Readonly<Partial<Record<SkipReason, number>>>;

export function countSkips(skipped: readonly SkippedCopy[]): SkipCounts {
  const groups = Map.groupBy(skipped, ({ reason }) => reason);
  return Object.fromEntries([...groups].map(([reason, { length }]) => [reason, length]));
}

interface NamedSkip extends NamedSegment {
  readonly replica: string | null;
  readonly reason: SkipReason;
}

/** Lists every copy that was not compared with a seal, including those the probe never visits. */
export function listSkipped(
  snapshot: Snapshot,
  nodes: Iterable<NodeCopies>,
  probeSkips: readonly ProbeSkip[],
): SkippedCopy[] {
  const skips: NamedSkip[] = probeSkips.map(({ segment, replica, reason }) => ({
    name: segment.name,
    id: segment,
    replica,
    reason,
  }));
  for (const segment of snapshot.segments) {
    if (segment.state !== 'active' && segment.uncertain)
      skips.push({ name: segment.name, id: segment, replica: null, reason: 'uncertain' });
  }
  for (const { label } of snapshot.foreign) {
    skips.push({ name: label, id: null, replica: null, reason: 'foreign_id' });
  }
  for (const node of nodes) for (const skip of unlisted(snapshot, node)) skips.push(skip);
  return skips
    .sort((a, b) => compareSegmentNames(a, b) || compareReplicas(a.replica, b.replica))
    .map(({ name, replica, reason }) => ({ segment: name, replica, reason }));
}

/**
 * Lists the uncertain segments that would need a change if their seal were committed. The copies of
 * any other uncertain segment need none, whether or not the seal survives.
 *
 * @param failed the `SEGMENT/NODE` keys of copies to ignore.
 */
export function blockedByUncertainty(
  snapshot: Snapshot,
  nodes: readonly NodeCopies[],
  failed: ReadonlySet<string>,
): string[] {
  const segments = snapshot.segments.flatMap((segment) => {
    if (!segment.uncertain) return [];
    const committed = { ...segment };
    delete committed.uncertain;
    return committed;
  });
  const { unsettled, short } = probeAll({ ...snapshot, segments }, nodes, failed);
  return segmentsAmong(segments, [...unsettled, ...short]);
}

function probeAll(
  snapshot: Snapshot,
  nodes: readonly NodeCopies[],
  failed: ReadonlySet<string>,
): ProbeAnswer {
  const byName = new Map(nodes.map((copies) => [copies.node, copies]));
  return probeIntegrity(snapshot, byName, { replicationFactor: null, partial: true, failed });
}

/** The names of the segments that have one of the copies, in the order of `segments`. */
function segmentsAmong(
  segments: readonly { readonly name: string }[],
  copies: readonly MeasuredAgainstSeal[],
): string[] {
  const names = new Set(copies.map(({ segment }) => segment.name));
  return segments.flatMap(({ name }) => (names.has(name) ? name : []));
}

/** The copies on a node that the metadata does not assign to it. */
function* unlisted(
  snapshot: Snapshot,
  { node, copies, strayOverruns }: NodeCopies,
): Generator<NamedSkip> {
  for (const name of copies.keys()) {
    const segment = snapshot.byName.get(name);
    if (segment?.replicaSet.includes(node)) continue;
    if (segment?.state === 'sealed' && strayOverruns?.has(name)) continue;
    const id = segment ?? parseSegmentName(name);
    yield { name, id, replica: node, reason: reasonOf(name, segment !== undefined, id !== null) };
  }
}

function reasonOf(name: string, isListed: boolean, isParsed: boolean): SkipReason {
  if (isListed) return 'not_a_replica';
  return !isParsed && isForeignName(name) ? 'foreign_id' : 'not_in_metadata';
}

/** Segment-wide entries (`null`) sort first. */
function compareReplicas(a: string | null, b: string | null): number {
  return a === null || b === null ? Number(b === null) - Number(a === null) : compareUtf8(a, b);
}
