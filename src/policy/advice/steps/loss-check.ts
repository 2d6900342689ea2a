/* Decides whether a diagnosis may state that no record is lost. */
import { isMajority } from '../../../basics/majority.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { truncatesCorruption } from '../../segment/findings/segments.js';
import type { Need } from '../../segment/model/need.js';
import { does, type Step } from './step.js';

export interface LossFacts {
  /** The segments that need attention. */
  readonly segments: readonly SegmentDiagnosis[];
  readonly steps: readonly Step[];
  /** The number of nodes that `--without` excludes. Any of them may be a replica. */
  readonly lostNodes: number;
  /** Something outside those segments shows or suggests a loss, such as a placeholder or a consumer position. */
  readonly hasOtherEvidence: boolean;
  /** Some records were left out on purpose, as with `--quick`. */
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
  'apply_plan',
  'start',
  'rejoin',
  'seal',
  'await_seal',
  'check',
);

export function checkForLoss(facts: LossFacts): LossCheck {
  const { segments, steps, lostNodes, hasOtherEvidence, hasUnreadRecords } = facts;
  if (hasOtherEvidence || !segments.every(hasEveryRecord) || !steps.every(isLossless))
    return 'open';
  if (segments.some((segment) => mayHaveAcknowledgedOverrun(segment, lostNodes))) return 'open';
  return hasUnreadRecords || lostNodes > 0 ? 'none_in_read' : 'none';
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

/**
 * A majority could have had the records of an overrun, if the copies that no longer show their end had them too.
 * Example: n1 has 25 of 20 sealed records, n2 has lost its copy, and n3 has 20.
 */
function mayHaveAcknowledgedOverrun({ copies }: SegmentDiagnosis, lostNodes: number): boolean {
  const replicas = copies.filter(({ state }) => state !== 'stray');
  if (!copies.some(exceedsSeal)) return false;

  const possible = copies.filter(
    (copy) => exceedsSeal(copy) || copy.state === 'missing' || copy.state === 'damaged',
  );
  return isMajority(possible.length + lostNodes, replicas.length + lostNodes);
}

/** Whether records follow the seal, or corrupt bytes that may have been records. */
export function exceedsSeal({ overrunRecords, keepsRot }: CopyDiagnosis): boolean {
  return overrunRecords !== undefined || keepsRot;
}

function isLossless(step: Step): boolean {
  if (!isRoutine(step)) return false;
  if (does('repair')(step)) return !step.lostRecords && !step.removesData;
  if (does('set_aside')(step)) return !step.lostRecords;
  return !(does('start', 'rejoin')(step) && step.loses?.length);
}
