/* What every format shows for a copy: its records, its state and the action that it needs. */
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import type { ReportedSegment } from '../../operations/report/reported-segment.js';
import type {
  CopyDiagnosis,
  SegmentDiagnosis,
} from '../../policy/segment/assess/diagnose-segment.js';
import {
  needsOwnBackup,
  segmentOutcome,
  type PlanEffects,
} from '../../policy/advice/plan/segment-outcome.js';
import { does } from '../../policy/advice/steps/step.js';
import type { CopyLine, State } from '../../report-viewer/data/diagnosis-model.js';
import { recordsOfSeal } from '../words.js';
import { ACTIONS } from './actions.js';
import { GOOD, TORN_TAIL, readableRecords, stateOfCopy, UNKNOWN } from './copy-states.js';
import { canFetch } from './metadata-text.js';
import { usesPlan } from './plan-steps.js';
import { rejoinAction } from './rejoin-text.js';
import { sealedRecordsIn } from '../../policy/segment/model/compare-verdict.js';

export interface SegmentCopy extends CopyLine {
  /** The first number in `records`; `null` if it is not known. */
  readonly readable: bigint | null;
  readonly hasSealedLength: boolean;
  /** The nodes that have the records which a repair adds to this copy. */
  readonly sources: readonly string[];
}

/** A copy of a segment that needs attention. */
export interface CopyRow extends SegmentCopy, Pick<CopyDiagnosis, 'need' | 'status'> {
  /** The number of copies of the segment, including those that need no attention. */
  readonly segmentCopies: number;
}

/** Describes the copies of one diagnosis. */
export class CopyRows {
  readonly #segments: ReadonlyMap<string, SegmentDiagnosis>;
  readonly #uncertain: ReadonlySet<string>;
  readonly #torn: ReadonlySet<string>;
  readonly #rejoinActions: ReadonlyMap<string, State | undefined>;
  readonly #hasPlan: boolean;
  readonly #isOwnStateWrong: boolean;
  readonly #plan: PlanEffects | null;

  /** @param plan the plan that was just written, if any. */
  constructor(
    { segments, uncertainSegments, tornCopies = [], steps, rejoin }: Diagnosis,
    plan: PlanEffects | null,
  ) {
    this.#segments = new Map(segments.map((one) => [one.segment, one]));
    this.#uncertain = new Set(uncertainSegments);
    this.#torn = new Set(tornCopies.map(({ segment, node }) => keyOf(segment, node)));
    this.#rejoinActions = new Map(
      rejoin?.obstacles.map(({ segment, node, cause }) => [
        keyOf(segment, node),
        rejoinAction(cause),
      ]),
    );
    this.#hasPlan = usesPlan(steps);
    this.#isOwnStateWrong = !steps.filter(does('refresh_metadata')).every(canFetch);
    this.#plan = plan;
  }

  /** Every copy of a segment that needs attention, most severe first. */
  of(diagnosis: SegmentDiagnosis): CopyRow[] {
    const { segment, control, copies } = diagnosis;
    const isUncertain = control === null || this.#uncertain.has(segment);
    return copies.map((copy) => {
      const readable = readableRecords(copy);
      const action = this.#actionOf(copy, diagnosis);
      return {
        segment,
        node: copy.node,
        ...recordCounts(readable, sealedRecordsIn(control)),
        state: stateOfCopy(copy, isUncertain),
        action,
        sources: action === ACTIONS.repair ? copy.from : [],
        need: copy.need,
        status: copy.status,
        segmentCopies: copies.length,
      };
    });
  }

  /** Every copy of any segment of a report. */
  ofReported({ segment, control, need, copies }: ReportedSegment): SegmentCopy[] {
    const diagnosis = this.#segments.get(segment);
    if (diagnosis) return this.of(diagnosis);

    // A segment with newer data has no diagnosis either.
    const stateOf = (node: string): State => {
      if (need === 'look') return UNKNOWN;
      return this.#torn.has(keyOf(segment, node)) ? TORN_TAIL : GOOD;
    };
    return copies.map(({ node, records }) => ({
      segment,
      node,
      ...recordCounts(records, sealedRecordsIn(control)),
      state: stateOf(node),
      action: ACTIONS[need],
      sources: [],
    }));
  }

  #actionOf(copy: CopyDiagnosis, segment: SegmentDiagnosis): State {
    if (copy.need === 'nothing') return ACTIONS.nothing;

    const forRejoin = this.#rejoinActions.get(keyOf(segment.segment, copy.node));
    if (forRejoin !== undefined) return forRejoin;
    if (this.#isOwnStateWrong && copy.need === 'retake') return ACTIONS.correctRaft;
    if (copy.toRemove) return ACTIONS.remove;

    // A plan backs up whatever it changes, so only the decision is left. That needs the metadata and every replica.
    const hasUnread = segment.copies.some(({ need }) => need === 'look');
    const isPlannable = !hasUnread && (this.#hasPlan || segment.control !== null);
    if (!isPlannable || copy.need !== 'keep' || needsOwnBackup(copy, segment, this.#plan))
      return ACTIONS[copy.need];

    const isResolved = segmentOutcome(segment, this.#plan) === 'resolved';
    return isResolved || segment.lost.length === 0 ? ACTIONS.repair : ACTIONS.acceptLoss;
  }
}

function recordCounts(readable: bigint | null, sealedLength: bigint | null = null) {
  const records = recordsOfSeal(readable, sealedLength);
  return { readable, records, hasSealedLength: sealedLength !== null };
}

/** Extends a repair with the nodes that have the missing records. */
export function actionWithSources({ action, sources }: SegmentCopy): string {
  return sources.length > 0 ? `${action.word} from ${sources.join(', ')}` : action.word;
}

function keyOf(segment: string | null, node: string): string {
  return `${segment}/${node}`;
}
