import { mergeRanges, subtractRanges, type OffsetRange } from '../../../basics/offset-ranges.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import type { SegmentOffsets } from './plan.js';

/**
 * What a plan leaves to do for a segment:
 *
 * - `resolved`: nothing.
 * - `loss_open`: the operator must decide about records that the plan does not recover.
 * - `unresolved`: something else. For example, the plan reconstructs offset 56 on n3, but without
 *   metadata it cannot resync n1 and n2, which end at offset 54.
 */
export type SegmentOutcome = 'resolved' | 'loss_open' | 'unresolved';

export interface PlanEffects {
  readonly unresolved: readonly { readonly segment: string }[];
  readonly reconstructed: readonly SegmentOffsets[];
  readonly donated?: readonly SegmentOffsets[] | undefined;
}

interface DiagnosedSegment {
  readonly segment: string;
  /** The offsets that are not intact on any replica. */
  readonly lost: readonly OffsetRange[];
  readonly unwritten?: readonly OffsetRange[];
}

/** @param plan null if no plan was written. */
export function segmentOutcome(
  { segment, lost }: DiagnosedSegment,
  plan: PlanEffects | null,
): SegmentOutcome {
  if (plan?.unresolved.every((one) => one.segment !== segment)) return 'resolved';
  const recovered = [...(plan?.reconstructed ?? []), ...(plan?.donated ?? [])]
    .filter((one) => one.segment === segment)
    .flatMap(({ offsets }) => offsets);
  return subtractRanges(lost, mergeRanges(recovered)).length > 0 ? 'loss_open' : 'unresolved';
}

/**
 * Whether the operator has to back up a copy although a plan is used. A plan backs up whatever it changes,
 * so lost records need only a decision, or nothing if the plan resolves the segment.
 */
export function needsOwnBackup(
  { need, swept, toRemove }: CopyDiagnosis,
  segment: DiagnosedSegment,
  plan: PlanEffects | null,
): boolean {
  if (need !== 'keep' || toRemove) return false;
  // The plan that fills the unwritten offsets rewrites every replica.
  if (segment.unwritten && !swept) return false;
  return swept || segment.lost.length === 0 || segmentOutcome(segment, plan) === 'unresolved';
}

export function segmentsToBackUp(
  segments: readonly SegmentDiagnosis[],
  plan: PlanEffects,
): string[] {
  return segments
    .filter((one) => one.copies.some((copy) => needsOwnBackup(copy, one, plan)))
    .map(({ segment }) => segment);
}
