/* What a diagnosis says about records that are lost, at risk or unverified. */
import { MAX_LISTED_RANGES } from '../../basics/counting.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';
import { checkForLoss, exceedsSeal } from '../../policy/advice/steps/loss-check.js';
import { consumerSentences } from '../../policy/segment/findings/consumer-groups.js';
import { SEGMENT_FINDINGS } from '../../policy/segment/findings/kinds.js';
import { lacksPrimary, suspectSentence } from '../../policy/segment/findings/segments.js';
import type { SegmentUnproven } from '../../policy/segment/model/unproven.js';
import { segmentOutcome, type PlanEffects } from '../../policy/advice/plan/segment-outcome.js';
import { does } from '../../policy/advice/steps/step.js';
import type { Losses, Note } from '../../report-viewer/data/diagnosis-model.js';
import { note } from '../notes.js';
import { unprovenNotes, unprovenWithinSeal } from '../unproven-text.js';
import { count, upperFirst } from '../words.js';
import { usesPlan } from './plan-steps.js';

const PLAN_CHECKS =
  'Digests cannot show every conflict or loss. Planning the repair compares the records themselves.';

/** The outcome of `--plan-out`. */
export interface PlanAttempt {
  /** Null if no plan could be written. */
  readonly effects: PlanEffects | null;
}

/** @param plan its own text follows, and lists the corrupt tails and the unproven records. */
export function lossesOf(diagnosis: Diagnosis, plan?: PlanAttempt): Losses {
  const { steps, consumerGroups } = diagnosis;
  const segments = diagnosis.segments.filter((one) => remainsAfter(plan, one));

  // Conflicts are reported by their `decide` step, and the other two kinds below.
  const { conflict, notKnown, unproven, truncatedCorruption } = SEGMENT_FINDINGS;
  const omitted = [conflict, notKnown, unproven, ...(plan ? [truncatedCorruption] : [])];
  const byKind = Object.values(SEGMENT_FINDINGS)
    .filter((kind) => !omitted.includes(kind))
    .map((kind) => kind.describe(segments).map(note));

  const questions = notKnown.describe(segments);
  const doubts = questions.length > 0 && usesPlan(steps) ? [PLAN_CHECKS] : questions;

  // The diagnosis after a stop lists the unproven records.
  const withoutProof = unprovenLosses(plan || steps.some(does('stop')) ? [] : segments);
  return {
    first: [
      ...byKind.flatMap((notes) => notes.slice(0, MAX_LISTED_RANGES)),
      ...doubts.map(note),
      ...consumerSentences(consumerGroups).map(note),
      ...withoutProof.first,
    ],
    more: [...byKind.flatMap((notes) => notes.slice(MAX_LISTED_RANGES)), ...withoutProof.more],
  };
}

/** For a format that leaves out some of `more`. */
export function omittedLosses(amount: number): Note {
  return note(`And ${count(amount, 'more loss or risk', 'more losses or risks')}: see --json.`);
}

/** The risks of a segment that the plan resolves need no description, unless a start before `apply` loses records. */
function remainsAfter(plan: PlanAttempt | undefined, segment: SegmentDiagnosis): boolean {
  return (
    segmentOutcome(segment, plan?.effects ?? null) !== 'resolved' ||
    lacksPrimary(segment) ||
    segment.fencedFollowers !== undefined ||
    segment.emptySealedFiles !== undefined ||
    segment.unwritten !== undefined ||
    segment.lossAtStart !== undefined
  );
}

function unprovenLosses(segments: readonly SegmentDiagnosis[]): Losses {
  const affected = segments.filter(({ unproven }) => unproven);
  const copiesOf = new Map(affected.map(({ segment, copies }) => [segment, copies]));
  const placeOf = ({ segment }: SegmentUnproven, node: string) => {
    const path = copiesOf.get(segment)?.find((copy) => copy.node === node)?.directory;
    return path ? { path, isRemote: false } : null;
  };
  return unprovenNotes(affected.flatMap(unprovenWithinSeal), placeOf);
}

/** Describes the findings of one segment, for a page that lists its lost offsets separately. */
export function segmentSentences(
  segment: SegmentDiagnosis,
  suspects?: readonly string[],
): string[] {
  const { lost, conflict } = SEGMENT_FINDINGS;
  const omitted = suspects ? [lost, conflict] : [lost];
  const sentences = Object.values(SEGMENT_FINDINGS)
    .filter((kind) => !omitted.includes(kind))
    .flatMap((kind) => kind.describe([segment]));
  if (suspects) sentences.push(suspectSentence(count(segment.conflictRecords, 'record'), suspects));
  return sentences;
}

/**
 * Says that the damage costs no record, without a final period. `null` if there is no damage, or that is not known.
 *
 * @param isSelection only some segments were read, so a later one may show that an active segment has ended.
 */
export function noLossSentence(diagnosis: Diagnosis, isSelection: boolean): string | null {
  const { segments, steps, summary, without, unreadHolders, leftovers } = diagnosis;
  if (segments.length === 0) return null;
  if (isSelection && segments.some(({ control }) => control?.state !== 'sealed')) return null;

  const check = checkForLoss({
    segments,
    steps,
    lostNodes: without.length,
    hasOtherEvidence: hasOtherEvidence(diagnosis),
    hasUnreadRecords: isSelection || [summary.sizeOnly, unreadHolders, leftovers].some(Boolean),
  });
  if (check === 'open') return null;

  // Settling does remove the records of an overrun.
  const hasOverrun = segments.some(({ copies }) => copies.some(exceedsSeal));
  const statement = `no ${hasOverrun ? 'acknowledged ' : ''}record is lost`;
  return check === 'none' ? upperFirst(statement) : `As far as checked, ${statement}`;
}

/** The findings that can leave the steps unchanged, or that the step of a plan stands for. */
function hasOtherEvidence(diagnosis: Diagnosis): boolean {
  const { filled, kept, errors, start } = diagnosis;
  const lists = [
    filled,
    kept,
    diagnosis.consumerGroups,
    diagnosis.rangeGaps,
    diagnosis.exceededSeals,
    diagnosis.declaredLosses,
    diagnosis.activeWithoutFiles,
    diagnosis.possiblyExpired,
    diagnosis.notKnown,
    diagnosis.uncheckedSegments,
  ];
  return (
    lists.some((list) => list !== undefined && list.length > 0) ||
    diagnosis.hasUnownedOffsets === true ||
    errors.some(({ exitCode }) => exitCode > 1) ||
    start?.order.kind === 'forbidden'
  );
}
