import type { UnreachableRange } from '../../segment/model/copy-holding.js';
import { mergeRanges, subtractFromRange, type OffsetRange } from '../../../basics/offset-ranges.js';
import {
  intactOffsetsIn,
  type CopyDiagnosis,
  type SegmentDiagnosis,
} from '../../segment/assess/diagnose-segment.js';
import { withinSeal } from '../../segment/assess/stray-copies.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { isMisnamed } from '../../../format/layout/names.js';
import type { ClusterFiles, CopyProbe } from '../../metadata/cluster-files.js';
import { sealIn } from '../../segment/model/compare-verdict.js';

/** Intact records that a copy loses when the nodes start. */
export interface StartLoss extends OffsetRange {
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
 * @param convergingSegments segments whose replicas converge through a `decide` or `fill` step.
 */
export function startLosses(
  segments: readonly SegmentDiagnosis[],
  convergingSegments: ReadonlySet<SegmentDiagnosis>,
): StartLoss[] {
  return segments.flatMap((diagnosis) => {
    const { segment, control, primary, unsure } = diagnosis;
    const seal = sealIn(control);
    if (seal && convergingSegments.has(diagnosis)) return [];
    const copies = diagnosis.copies.map((copy) => ({
      ...copy,
      unread: unreadIn(copy, unsure.length === 0),
    }));
    const replicas = copies.filter(({ swept }) => !swept);
    const leader = replicas.find(({ node, state }) => node === primary && state !== 'unknown');
    // If the primary stays down, the segment is sealed at the end of the longest follower.
    const keepers = leader ? [leader] : replicas;
    const survivors = convergingSegments.has(diagnosis)
      ? mergeRanges(intactOffsetsIn(replicas).map(({ last }) => ({ first: 0n, last })))
      : mergeRanges(keepers.flatMap(survivingRecords));
    return copies.flatMap((copy) => {
      const { node, readable, unread } = copy;
      const atRisk = keepers.includes(copy)
        ? unread.filter(({ discarded }) => discarded)
        : [...readable, ...unread];
      return mergeRanges(seal ? withinSeal(atRisk, seal) : atRisk)
        .flatMap((range) => subtractFromRange(range, survivors))
        .map((range) => ({ segment, node, ...range }));
    });
  });
}

/**
 * Drops the losses in directories without a segment's name, which a node ignores. They stay if such a directory may
 * continue an active segment. Example: the only copy of s0 was renamed to `broken`, so new records would reuse its offsets.
 */
export function withoutIgnored(
  losses: readonly StartLoss[],
  snapshot: Snapshot | null,
  files: ClusterFiles,
): StartLoss[] {
  const misnamed = new Set(losses.map(({ segment }) => segment).filter(isMisnamed));
  if (misnamed.size === 0) return [...losses];
  // A probe reads its copy on demand, so all directories share the same probes.
  const active = (snapshot?.segments ?? [])
    .filter(({ state }) => state === 'active')
    .map((entry) => ({ entry, replicas: files.copiesOf(entry.name) }));
  const mayBeNeeded = (directory: CopyProbe): boolean =>
    active.some(({ entry, replicas }) => mayContinue(directory, entry, replicas));
  const ignored = [...misnamed].filter((name) => !files.copiesOf(name).some(mayBeNeeded));
  return losses.filter(({ segment }) => !ignored.includes(segment));
}

function mayContinue(
  directory: CopyProbe,
  { startOffset, replicaSet }: ListedSegment,
  replicas: readonly CopyProbe[],
): boolean {
  const { node } = directory;
  const [base, end] = [directory.baseOffset() ?? startOffset, directory.endOffset()];
  const isRenamed =
    replicaSet.includes(node) &&
    replicas.every((one) => one.node !== node || one.baseOffset() === null);
  // The directory may have lost its first file too.
  if (base !== startOffset && !(base > startOffset && isRenamed)) return false;
  const time = base === startOffset ? directory.firstTimestamp() : null;
  return !replicas.some((replica) => {
    const [ownTime, ownEnd] = [replica.firstTimestamp(), replica.endOffset()];
    if (time !== null && ownTime !== null && time !== ownTime) return true;
    return end !== null && ownEnd !== null && end <= ownEnd;
  });
}

interface StartedCopy extends CopyDiagnosis {
  /** The records that still follow corruption when the nodes start. */
  readonly unread: readonly UnreachableRange[];
}

/** The records certain to survive. Excludes frames that may be embedded in a corrupt value. */
function survivingRecords({ readable, unread }: StartedCopy): OffsetRange[] {
  return [...readable, ...unread.filter(({ discarded, doubtful }) => !discarded && !doubtful)];
}

/** @param isRepairCertain whether the repair is certain to succeed. */
function unreadIn(
  { need, behindDamage }: CopyDiagnosis,
  isRepairCertain: boolean,
): readonly UnreachableRange[] {
  return (need === 'repair' && isRepairCertain) || need === 'settle' ? [] : behindDamage;
}
