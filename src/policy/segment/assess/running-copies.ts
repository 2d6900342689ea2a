/*
 * Decides whether concurrent writes explain what looked wrong in a segment. Copies are read one after
 * another, so any copy can appear to lag. A later reading settles this: the primary writes first, so
 * by then it must have every record that any replica had in the first reading.
 */
import { larger } from '../../../basics/bigints.js';
import type { SegmentNotKnown } from '../findings/segment-facts.js';
import { notKnownOf } from '../findings/segments.js';
import type { CopyHolding } from '../model/copy-holding.js';
import { hasLogFile, stateOf, type ComparedFacts, type CopyState } from './copy-state.js';
import { areStraysHarmless, isHealthy, blockedCopies } from './health.js';
import type { RepairPreview } from './repair-preview.js';

/** Number of records by which a healthy follower may trail the longest copy. */
const USUAL_LAG = 4096n;

/** The states that an intact copy passes through while its segment is opened, written and sealed. */
const TRANSIENT_STATES: readonly CopyState[] = ['good', 'behind', 'missing', 'orphaned_fence'];

/** One reading of a segment. If `facts.primary` is `null`, any replica may be the primary. */
export interface SegmentReading {
  readonly facts: ComparedFacts;
  readonly preview: RepairPreview;
}

export interface RunningContext {
  /** The end offset, if later segments show that this one was sealed; otherwise `null`. */
  readonly sealedEnd: bigint | null;
  /** How many nodes may lack a copy, because the replica set is unknown. */
  readonly nonReplicas: number;
  /** False for a node that is described by an inventory file. */
  readonly wasReread: (node: string) => boolean;
}

export type RunningVerdict =
  | {
      readonly kind: 'explained';
      readonly notKnown: readonly SegmentNotKnown[];
      /** The files cannot show whether this failover is in progress or was interrupted. */
      readonly isFailingOver?: true;
    }
  | { readonly kind: 'unexplained' };

const UNEXPLAINED: RunningVerdict = { kind: 'unexplained' };

/** @param later a reading that began after `first` had ended on every node. */
export function explainByWrites(
  first: ComparedFacts,
  later: SegmentReading,
  { sealedEnd, nonReplicas, wasReread }: RunningContext,
): RunningVerdict {
  const { facts, preview } = later;
  const { segment, control, copies, primary } = facts;
  if (isHealthy(facts, preview)) return { kind: 'explained', notKnown: [] };
  if (control?.state !== 'active' || !differOnlyInProgress(later, sealedEnd !== null))
    return UNEXPLAINED;
  // A fence that predates the metadata has outlasted any roll.
  if (
    primary !== null &&
    sealedEnd === null &&
    isFenced(first, primary) &&
    isFenced(facts, primary)
  )
    return UNEXPLAINED;

  const { startOffset } = control;
  const endOf = (copy: CopyHolding | undefined): bigint => copy?.nextOffset ?? startOffset;
  const end = sealedEnd ?? endOfCopies(first, startOffset);
  const laterEnd = endOfCopies(facts, startOffset);
  // A failover fences the followers at their own ends, so the primary may have more records.
  if (preview.fencedFollowers && primary !== null && sealedEnd === null)
    return endOf(copies.get(primary)) < laterEnd
      ? UNEXPLAINED
      : { kind: 'explained', notKnown: notKnownOf(segment, preview), isFailingOver: true };
  const present = [...copies].filter(([, copy]) => hasLogFile(copy));
  if (end > startOffset && copies.size - present.length > nonReplicas) return UNEXPLAINED;

  const notKnown = notKnownOf(segment, preview);
  for (const [node, copy] of present) {
    // A fenced copy rejects writes, so it cannot catch up.
    if (copy.fenced === true && endOf(copy) < laterEnd) return UNEXPLAINED;
    const mayLag = primary !== null && node !== primary && sealedEnd === null;
    const isStalled = wasReread(node) && laterEnd > end && !hasGrownOn(node, first, facts);
    if (endOf(copy) >= (mayLag && !isStalled ? end - USUAL_LAG : end)) continue;
    if (wasReread(node)) return UNEXPLAINED;
    notKnown.push({ segment, what: 'keeps_up', node, first: endOf(copy), last: end - 1n });
  }
  return { kind: 'explained', notKnown };
}

/** Whether every copy is an intact prefix of the longest copy. */
function differOnlyInProgress({ facts, preview }: SegmentReading, isSealed: boolean): boolean {
  const { copies, notSupplied, unfinished } = facts;
  if (notSupplied.length + unfinished.size > 0 || !areStraysHarmless(facts, preview)) return false;
  if (blockedCopies(facts, preview).length > 0) return false;
  const states = [...copies.keys()].map((node) => stateOf(facts, node));
  const outcomes = [...copies.keys()].map((node) => preview.copies.get(node)?.outcome);
  return (
    states.every((state) => TRANSIENT_STATES.includes(state)) &&
    outcomes.every((outcome) => outcome === 'whole' || outcome === 'mended') &&
    // If the copies are in sync and still need a repair, only the markers of a seal can explain it.
    (isSealed || preview.fencedFollowers !== undefined || states.some((state) => state !== 'good'))
  );
}

export function isFenced({ copies }: ComparedFacts, node: string): boolean {
  return copies.get(node)?.fenced === true;
}

/** The end offset of the longest copy, or `startOffset` if no copy has a log file. */
export function endOfCopies({ copies }: ComparedFacts, startOffset: bigint): bigint {
  return [...copies.values()]
    .flatMap(({ nextOffset }) => nextOffset ?? [])
    .reduce(larger, startOffset);
}

/** Whether a node's copy gained records between two readings, which shows that the node runs. */
export function hasGrownOn(node: string, first: ComparedFacts, later: ComparedFacts): boolean {
  const [before, after] = [first.copies.get(node), later.copies.get(node)];
  if (!before || before.status === 'unreadable' || !after || after.records === null) return false;
  return before.records === null ? after.records > 0 : after.records > before.records;
}

/** Whether the copies of an active segment end at different offsets. */
export function hasLag({ control, copies }: ComparedFacts): boolean {
  const ends = new Set([...copies.values()].map(({ nextOffset }) => nextOffset));
  return control?.state === 'active' && ends.size > 1;
}
