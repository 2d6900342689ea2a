import type { UnreadStretch } from '../model/copy-holding.js';
import { joined, without, type Stretch } from '../common/offset-ranges.js';
import { wholeIn, type CopyDiagnosis, type SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { withinSeal } from '../assess/stray-copies.js';

/** Whole records that a copy holds, and no longer once the nodes were started. */
export interface StartLoss extends Stretch {
  readonly segment: string;
  readonly node: string;
}

/**
 * Tells what a start of the nodes costs, once all is done that can be done before. A node discards a torn end with all that
 * stands behind it. Of an active segment only the primary's records last, whichever node starts first: new ones take the
 * offsets of what the others have beyond. What the control plane does not list for it, a node deletes.
 *
 * @param unitedSegments segments whose replicas all get every record that one of them has, by filling or by a decision.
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
    // Where the primary stays away, the segment is sealed at the highest end of the others.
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
  /** What stands behind damage in it once the nodes are to start. */
  readonly unread: readonly UnreadStretch[];
}

/** What is still there then for sure: a frame in a damaged record's value is none of the log's, whatever offset it carries. */
function keptBy({ readable, unread }: StartedCopy): Stretch[] {
  return [...readable, ...unread.filter(({ discarded, doubtful }) => !discarded && !doubtful)];
}

/** @param isMended whether repairing a copy is sure to mend it: else it may stay as it is. */
function unreadIn(
  { need, behindDamage }: CopyDiagnosis,
  isMended: boolean,
): readonly UnreadStretch[] {
  return (need === 'repair' && isMended) || need === 'settle' ? [] : behindDamage;
}
