/* Describes a segment as the running cluster treats it, instead of as an offline repair would. */
import type { CopyState } from '../../segment/assess/copy-state.js';
import {
  compareCopySeverity,
  diagnoseSegment,
  type CopyDiagnosis,
  type SegmentDiagnosis,
} from '../../segment/assess/diagnose-segment.js';
import { EMPTY_REPAIR_PREVIEW, type RepairPreview } from '../../segment/assess/repair-preview.js';
import type { SegmentReading } from '../../segment/assess/running-copies.js';
import type { Need } from '../../segment/model/need.js';
import type { SegmentJudgement } from './judge-segment.js';
import { verdictOf, type Cause } from './verdicts.js';

/** Without an obstacle, a copy is `damaged` only by a torn write. */
const LAGGING: readonly CopyState[] = ['missing', 'short', 'behind', 'damaged'];

/** Any other cause leaves the need that an offline repair has. */
const NEED_OF: Readonly<Partial<Record<Cause, Need>>> = {
  stale_metadata: 'retake',
  changing: 'retake',
  failover: 'seal',
  overrun: 'settle',
  lasting_overrun: 'settle',
  expired: 'repair',
  fenced: 'repair',
  unfillable: 'repair',
  corrupt: 'repair',
};

/**
 * Returns `null` if no copy needs attention.
 *
 * @param returning the nodes whose lag is reported. The others may lag in an active segment.
 */
export function diagnoseLiveSegment(
  { facts, preview }: SegmentReading,
  judgement: SegmentJudgement,
  returning: readonly string[],
): SegmentDiagnosis | null {
  const { obstacles, faulty } = judgement;
  const isSerious = faulty.length > 0 || verdictOf(obstacles) === 'stop_cluster';
  const relevant = withOwnDivergence(isSerious ? preview : withoutLosses(preview), judgement);
  const diagnosis = diagnoseSegment(facts, relevant);
  const needOf = ({ node, need, state }: CopyDiagnosis): Need => {
    const obstacle = obstacles.find((one) => one.node === node);
    if (obstacle) return NEED_OF[obstacle.cause] ?? (need === 'nothing' ? 'keep' : need);
    if (faulty.includes(node) || state === 'bad_index') return need;
    const mayLag = facts.control?.state === 'active' && !returning.includes(node);
    if (mayLag || need === 'nothing' || facts.unlisted) return 'nothing';
    if (need === 'seal' || state === 'orphaned_fence') return 'seal';
    return LAGGING.includes(state) ? 'backfill' : 'nothing';
  };
  const copies = diagnosis.copies.map((copy) => ({ ...copy, need: needOf(copy) }));
  if (copies.every(({ need }) => need === 'nothing')) return null;
  return {
    ...diagnosis,
    copies: copies.sort(compareCopySeverity),
    ...(!isSerious && { atRisk: [] }),
  };
}

/** A peer has not diverged just because a stopped node differs from it. */
function withOwnDivergence(
  preview: RepairPreview,
  { obstacles, diverged }: SegmentJudgement,
): RepairPreview {
  const suspects = [...diverged, ...obstacles.map(({ node }) => node)];
  const copies = [...preview.copies].map(
    ([node, copy]) =>
      [node, { ...copy, isDiverged: copy.isDiverged && suspects.includes(node) }] as const,
  );
  return { ...preview, copies: new Map(copies), notKnown: [] };
}

/** Keeps the comparison of the copies, and drops what an offline repair would truncate, fence or give up. */
function withoutLosses(preview: RepairPreview): RepairPreview {
  const { conflictRecords, differing, leftovers, foreignCopies } = preview;
  const copies = [...preview.copies].map(
    ([node, { reasonCode, ...copy }]) =>
      [node, reasonCode ? { ...copy, reason: null } : copy] as const,
  );
  return {
    ...EMPTY_REPAIR_PREVIEW,
    conflictRecords,
    differing,
    leftovers,
    foreignCopies,
    copies: new Map(copies),
  };
}
