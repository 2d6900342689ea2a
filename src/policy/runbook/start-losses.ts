import type { UnreadStretch } from '../model/copy-holding.js';
import { joined, without, type Stretch } from '../common/offset-ranges.js';
import { wholeIn, type CopyDiagnosis, type SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { withinSeal } from '../assess/stray-copies.js';

/** Intact records that a copy loses when the nodes start. */
export interface StartLoss extends Stretch {
  readonly segment: string;
  readonly node: string;
}

/**
 * Predicts the records lost by starting the nodes after all offline steps are complete:
 * - A node discards a torn tail and everything after it.
 * - In an active segment only the primary's records survive, regardless of start order. New records
 *   reuse the offsets that only followers have.
 * - A node deletes copies that the control plane does not assign to it.
 *
 * @param unitedSegments segments whose replicas converge through a `decide` or `fill` step.
 */
export function startLosses(
  segments: readonly SegmentDiagnosis[],
  unitedSegments: ReadonlySet<SegmentDiagnosis>,
): StartLoss[] {
  return segments.flatMap((diagnosis) => {
    const { segment, control, primary, unsure } = diagnosis;
    const isSealed = control?.state === 'sealed';
    if (isSealed && unitedSegments.has(diagnosis)) return [];
    const copies = diagnosis.copies.map((copy) => ({
      ...copy,
      unread: unreadIn(copy, unsure.length === 0),
    }));
    const replicas = copies.filter(({ swept }) => !swept);
    const leader = replicas.find(({ node, state }) => node === primary && state !== 'unknown');
    // If the primary stays down, the segment is sealed at the end of the longest follower.
    const keepers = leader ? [leader] : replicas;
    const survivors = unitedSegments.has(diagnosis)
      ? joined(wholeIn(replicas).map(({ last }) => ({ first: 0n, last })))
      : joined(keepers.flatMap(keptBy));
    return copies.flatMap((copy) => {
      const { node, readable, unread } = copy;
      const stakes = keepers.includes(copy)
        ? unread.filter(({ discarded }) => discarded)
        : [...readable, ...unread];
      return joined(isSealed ? withinSeal(stakes, control) : stakes)
        .flatMap((stretch) => without(stretch, survivors))
        .map((stretch) => ({ segment, node, ...stretch }));
    });
  });
}

interface StartedCopy extends CopyDiagnosis {
  /** The records that still follow corruption when the nodes start. */
  readonly unread: readonly UnreadStretch[];
}

/** The records certain to survive. Excludes frames that may be embedded in a corrupt value. */
function keptBy({ readable, unread }: StartedCopy): Stretch[] {
  return [...readable, ...unread.filter(({ discarded, doubtful }) => !discarded && !doubtful)];
}

/** @param isMended whether the repair is certain to succeed. */
function unreadIn(
  { need, behindDamage }: CopyDiagnosis,
  isMended: boolean,
): readonly UnreadStretch[] {
  return (need === 'repair' && isMended) || need === 'settle' ? [] : behindDamage;
}
