import { itemAt } from '../../basics/lists.js';
import type { Diagnosis } from '../../operations/diagnose/diagnose.js';
import { shownState, type ShownState } from '../../policy/assess/copy-state.js';
import type { CopyDiagnosis, SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import { displayName } from '../../policy/findings/finding.js';
import { COPY_FINDINGS } from '../../policy/findings/kinds.js';
import {
  needsOwnBackup,
  segmentOutcome,
  type PlanEffects,
} from '../../policy/plan/segment-outcome.js';
import { does } from '../../policy/runbook/step.js';
import type { Style } from '../style.js';
import {
  READABLE_OF_SEALED,
  READABLE_RECORDS,
  renderTable,
  type Column,
  type Row,
} from '../table.js';
import { number, recordsOfSeal } from '../words.js';
import { NEED_TEXT, copyNeedText, paintNeed } from './needs.js';
import { canFetch } from './metadata-text.js';
import { usesPlan } from './plan-steps.js';
import { rejoinAction } from './rejoin-text.js';
import { hasLiveAdvice } from './situation-text.js';

const columnsOf = (hasSeals: boolean): Column[] => [
  { head: 'SEGMENT', flexible: true, title: true },
  { head: 'COPY', nodes: true },
  hasSeals ? READABLE_OF_SEALED : READABLE_RECORDS,
  { head: 'STATE' },
  { head: 'TO DO', nodes: true },
];

/** Above this count, the copies of a segment share a row if all are alike. */
const SHOWN_COPIES = 8;
/** Above this count, similar copies of different segments share a row too. */
const SHOWN_ROWS = 20;

interface AffectedCopy {
  readonly segment: string;
  /** The record count, compared with the sealed length. */
  readonly records: string;
  /** The display name of the copy's state. */
  readonly state: string;
  /** What the operator has to do. */
  readonly action: string;
  readonly copy: CopyDiagnosis;
}

/**
 * Renders the copies that need attention, most severe first.
 * @param showAll disables the grouping of similar copies.
 * @param plan the plan that was just written, if any.
 */
export function renderCopies(
  diagnosis: Diagnosis,
  showAll: boolean,
  style: Style,
  plan: PlanEffects | null = null,
): string {
  // A remark counts the copies that a returning node fetches by itself.
  const isLive = diagnosis.rejoin !== undefined || hasLiveAdvice(diagnosis);
  const copies = affectedCopies(diagnosis, plan).filter(
    ({ copy }) => showAll || !isLive || copy.need !== 'backfill',
  );
  if (copies.length === 0) return '';
  const isShort = showAll || copies.length <= SHOWN_COPIES;
  const bySegment = isShort ? copies.map((one) => [one]) : groupedBySegment(copies, diagnosis);
  const byNode = Map.groupBy(
    copies,
    ({ state, action, copy }) => `${action} ${state} ${copy.node}`,
  );
  const isListed = isShort || (!isLive && bySegment.length <= SHOWN_ROWS && byNode.size > 1);
  const rows = [...(isListed ? bySegment : byNode.values())].map((group) =>
    rowOf(group, showAll, style),
  );
  return renderTable(columnsOf(copies.some(({ records }) => records.includes('/'))), rows, style);
}

function groupedBySegment(copies: readonly AffectedCopy[], { segments }: Diagnosis) {
  const totals = new Map(segments.map(({ segment, copies }) => [segment, copies.length]));
  const keyOf = ({ records, state, action }: AffectedCopy): string =>
    `${records} ${state} ${action}`;
  return [...Map.groupBy(copies, ({ segment }) => segment)].flatMap(([segment, group]) =>
    group.length === totals.get(segment) && new Set(group.map(keyOf)).size === 1
      ? [group]
      : group.map((one) => [one]),
  );
}

/** @param group copies of one segment, or of one node. */
function rowOf(group: readonly AffectedCopy[], showAll: boolean, style: Style): Row {
  const { segment, copy, records, state, action } = itemAt(group, 0);
  const others = group.filter((one) => one.segment !== segment).length;
  return [
    others > 0 ? `${segment} and ${number(others)} more` : segment,
    others === 0 && group.length > 1 ? `all ${group.length}` : copy.node,
    group.every((other) => other.records === records) ? records : 'various',
    { text: state, paint: paintNeed(copy.need, style) },
    showAll && copy.need === 'repair' && copy.from.length > 0
      ? `repair from ${copy.from.join(', ')}`
      : action,
  ];
}

export function affectedCopies(
  { segments, uncertainSegments, steps, rejoin }: Diagnosis,
  plan: PlanEffects | null = null,
): AffectedCopy[] {
  const uncertain = new Set(uncertainSegments);
  const hasPlan = usesPlan(steps);
  const isOwnStateWrong = !steps.filter(does('refresh_metadata')).every(canFetch);
  const verdicts = new Map(
    rejoin?.obstacles.map(({ segment, node, cause }) => [
      `${segment}/${node}`,
      rejoinAction(cause),
    ]),
  );
  return segments.flatMap(({ segment, control, copies, lost }) =>
    copies
      .filter(({ need }) => need !== 'nothing')
      .map((copy) => ({
        segment,
        copy,
        records: recordsOfSeal(
          copy.records !== null && copy.overrunRecords
            ? copy.records + copy.overrunRecords
            : copy.records,
          control?.length,
        ),
        state:
          copy.keepsRot && copy.need === 'settle'
            ? 'rot after seal'
            : stateLabel(shownState(copy), !control || uncertain.has(segment)),
        action:
          verdicts.get(`${segment}/${copy.node}`) ??
          (isOwnStateWrong && copy.need === 'retake'
            ? 'correct Raft state'
            : actionOf(copy, { segment, lost }, hasPlan, plan)),
      })),
  );
}

/** The display name of a state. A comparison with an uncertain or unknown seal is not stated as fact. */
export function stateLabel(state: ShownState, isUncertain: boolean): string {
  const finding = COPY_FINDINGS[state];
  return `${isUncertain && finding.dependsOnSeal ? 'possibly ' : ''}${displayName(finding)}`;
}

/** @param hasPlan the steps use a plan. `plan` is null until it is written. */
function actionOf(
  copy: CopyDiagnosis,
  segment: Pick<SegmentDiagnosis, 'segment' | 'lost'>,
  hasPlan: boolean,
  plan: PlanEffects | null,
): string {
  if (!hasPlan || copy.toRemove || copy.need !== 'keep' || needsOwnBackup(copy, segment, plan))
    return copyNeedText(copy).label;
  return segmentOutcome(segment, plan) === 'resolved' ? NEED_TEXT.repair.label : 'decide on loss';
}
