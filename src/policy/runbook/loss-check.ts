/* Decides whether a diagnosis may state that no record is lost. */
import type { SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { truncatesCorruption } from '../findings/segments.js';
import type { Need } from '../model/need.js';
import { does, type Step } from './step.js';

export interface LossFacts {
  /** The segments that need attention. */
  readonly segments: readonly SegmentDiagnosis[];
  readonly steps: readonly Step[];
  /** Something outside those segments shows or suggests a loss, such as a placeholder or a consumer position. */
  readonly hasOtherEvidence: boolean;
  /** Some records were left out on purpose, as with `--quick` or `--without`. */
  readonly hasUnreadRecords: boolean;
}

/**
 * - `none`: every expected record is intact on a replica
 * - `none_in_read`: the same, for the records that were read
 * - `open`: records are lost, or that is not known
 */
export type LossCheck = 'none' | 'none_in_read' | 'open';

/*
 * Both lists name what is harmless, so that a new need or step withholds the statement until it is added here.
 * Example: a segment that awaits newer metadata lists no lost offsets, but it needs `retake`.
 */
const LOSSLESS_NEEDS: readonly Need[] = ['repair', 'settle', 'seal', 'backfill', 'nothing'];
const isRoutine = does(
  'stop',
  'revive_nodes',
  'confirm_stopped',
  'check_mount',
  'make_writable',
  'create_log_directory',
  'remove_stray_files',
  'chown_log_directory',
  'chown_raft',
  'back_up_raft',
  'move_raft_aside',
  'export',
  'copy',
  'unpack',
  'repair',
  'reindex',
  'set_aside',
  'settle',
  'inventory',
  'diagnose',
  'create_plan',
  'start',
  'rejoin',
  'seal',
  'await_seal',
  'check',
);

export function checkForLoss(facts: LossFacts): LossCheck {
  const { segments, steps, hasOtherEvidence, hasUnreadRecords } = facts;
  if (hasOtherEvidence || !segments.every(hasEveryRecord) || !steps.every(isLossless))
    return 'open';
  return hasUnreadRecords ? 'none_in_read' : 'none';
}

function hasEveryRecord(segment: SegmentDiagnosis): boolean {
  const { control, copies, conflictRecords, conflictCause, uncountedLoss } = segment;
  if (control === null || conflictRecords > 0n || conflictCause || uncountedLoss) return false;

  const { lost, truncated = [], unsure, atRisk, unowned, notKnown } = segment;
  const doubts = [lost, truncated, unsure, atRisk, unowned, notKnown];
  if (doubts.some((list) => list.length > 0)) return false;
  if (segment.unproven?.some(({ kept }) => kept)) return false;

  return copies.every((copy) => LOSSLESS_NEEDS.includes(copy.need) && !truncatesCorruption(copy));
}

function isLossless(step: Step): boolean {
  if (!isRoutine(step)) return false;
  if (does('repair')(step)) return !step.lostRecords && !step.removesData;
  if (does('set_aside')(step)) return !step.lostRecords;
  return !(does('start', 'rejoin')(step) && step.loses?.length);
}
