/* The text output of `plan-overrun`. */
import { segmentsOf } from '../../policy/metadata/batch-findings.js';
import { namesText } from '../../basics/counting.js';
import { compareCopyKeys, copyName, parseCopyKey } from '../../control-plane/copy-key.js';
import { evidenceBySegment } from '../../control-plane/lost-safeguards.js';
import {
  doubtsMetadata,
  type OverrunPlanResult,
  type SampledAction,
} from '../../engine/overruns/plan-overrun.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { valuesOf, type CommandCall } from '../../policy/commands/command-call.js';
import { diagnosisAfterCall, planningAfterCall } from '../../policy/commands/diagnose-call.js';
import { settleCall } from '../../policy/commands/next-calls.js';
import { TRUST_FLAG } from '../../policy/metadata/staleness.js';
import type { AfterSeal } from '../../policy/overruns/after-seal.js';
import { operatorSealWarningOf } from '../../policy/overruns/operator-seals.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import { joinSections, paragraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { COPY_COLUMN, renderTable, type Row } from '../table.js';
import { count, number, sentenceList } from '../words.js';
import {
  DROP_ROT_OFFER,
  LAST_BATCH,
  SEAL_COLUMNS,
  SEAL_LEGEND,
  SIZE_ONLY,
  SKIPPED_OVERRUN,
  confirmedSentences,
  copies,
  cursorSentence,
  nothingMeasuredSentences,
  renderOtherCopies,
  skippedOverrunClauses,
  skippedSentences,
  unreachedText,
  verdictSentence,
} from './seal-lines.js';
import {
  awaitsNodes,
  beforeStartWarnings,
  diagnosingPeers,
  endsWithRemedy,
  findingSentences,
  hiddenOverrunRows,
  missingInput,
  unverifiedClauses,
  type BatchView,
} from './batch-findings.js';
import { possiblyExpiredSentences } from '../expiry-text.js';
import { restLine } from '../long-lists.js';
import { shortCounts, shortState, sizeSentences, sizeTable } from './copy-sizes.js';
import { beforeStart } from './follow-ups.js';
import { isInterruption } from '../../engine/copies/interrupted-copy.js';

const AFTER_SEAL_LABELS: Readonly<Record<AfterSeal, string>> = {
  records: 'records',
  looks_blank: 'looks blank',
  torn_or_corrupt: 'torn or corrupt',
  nothing: 'nothing',
  unknown: 'unknown',
};
const AFTER_SEAL_LEGEND = 'AFTER SEAL is from a sample. A dry run of settle reads every record.';

/** The batch is what the operator reviews, and `--batch-size` sets its length. This only limits a huge one. */
const SHOWN_ACTIONS = 1000;

interface PlanView extends BatchView {
  /** Every node that was read is running, so sizes alone cannot tell a fault from normal work. */
  readonly isLive?: boolean;
  readonly isRunning?: (node: string) => boolean;
}

export function renderOverrunPlan(batch: OverrunPlanResult, view: PlanView): string {
  const { style } = view;
  const verdict = verdictOf(batch, style);
  const rows = joinSections([
    renderBatch(batch, style) + paragraphs(otherBatchSentences(batch), style),
    renderOthers(batch, style),
    paragraphs(
      sizeSentences([...actionsOf(batch), ...(batch.refused ?? []), ...batch.short]),
      style,
    ),
  ]);
  const exceptions =
    paragraphs(possiblyExpiredSentences(batch), style) +
    unreachedText(batch.unreached, style, mayHaveExpired(batch, view)) +
    paragraphs(exceptionsOf(batch, view), style);
  const next = nextSteps(batch, view);

  return renderResult({ verdict, rows, exceptions, next, errors: batch.errors }, view);
}

/**
 * Returns the incomplete segments that a running node may have expired after its Raft state was read. If every node
 * runs, all of them qualify. Otherwise a segment qualifies only if a running node has no data for it.
 */
function mayHaveExpired({ unreached, short }: OverrunPlanResult, view: PlanView): string[] {
  const segments = segmentsOf(unreached);
  if (view.isLive || segments.length === 0) return segments;

  const gone = short.filter(
    ({ replica, storedBytes }) => storedBytes === 0n && view.isRunning?.(replica),
  );
  const vanished = new Set(segmentsOf(gone));
  return segments.filter((segment) => vanished.has(segment));
}

function verdictOf(batch: OverrunPlanResult, style: Style): string {
  const clauses = comparisonClauses(batch, style);

  const failedPaths = batch.errors.filter(({ exitCode }) => exitCode > 1).length;
  if (failedPaths > 0) clauses.push(`${count(failedPaths, 'path')} could not be measured`);

  const interrupted = batch.errors.filter(isInterruption).length;
  if (interrupted > 0) clauses.push(`found ${count(interrupted, 'interrupted change')}`);

  clauses.push(...unverifiedClauses(batch));
  // A hidden overrun already says what is wrong with the metadata.
  if (doubtsMetadata(batch) && !batch.hiddenOverruns) clauses.push('the metadata is in doubt');
  return verdictSentence(clauses);
}

function comparisonClauses(batch: OverrunPlanResult, style: Style): string[] {
  const { measured, skippedOverruns } = batch;
  const findings = findingCounts(batch, style);

  // `measured` omits the skipped segments, and "0 copies compared" would contradict their overruns.
  if (measured === 0 && skippedOverruns > 0) {
    const overruns = style.chalk.yellow(count(skippedOverruns, 'overrun copy', 'overrun copies'));
    const skipped = `Found ${overruns}, but skipped ${skippedOverruns === 1 ? 'it' : 'them'}`;
    return findings.length > 0 ? [skipped, `also found ${sentenceList(findings)}`] : [skipped];
  }

  let comparison = `${copies(measured)} compared with the sealed size`;
  if (findings.length > 0) comparison += `: ${sentenceList(findings)}`;
  else if (rulesOutOverruns(batch))
    comparison += batch.blankTails ? ': nothing to settle' : ': none overrun';
  return [comparison, ...skippedOverrunClauses(skippedOverruns)];
}

/** Counts each kind of finding, as in "2 overrun". */
function findingCounts(batch: OverrunPlanResult, { chalk }: Style): string[] {
  const { unsettled, short, orphanedFences, fencedFollowers } = batch;
  const counts: string[] = [];
  if (unsettled > 0) counts.push(chalk.yellow(`${number(unsettled)} overrun`));
  counts.push(...shortCounts(short).map((text) => chalk.red(text)));
  if (orphanedFences.length > 0)
    counts.push(chalk.red(count(orphanedFences.length, 'orphaned fence')));
  if (fencedFollowers) counts.push(chalk.red(count(fencedFollowers.length, 'fenced follower')));
  return counts;
}

/** Whether a batch without findings may claim that no copy is overrun. */
function rulesOutOverruns(batch: OverrunPlanResult): boolean {
  const mayLackSeals = doubtsMetadata(batch) || batch.unverifiedCopies !== undefined;
  const hasUnlistedOverruns = batch.skippedOverruns > 0 || batch.confirmed.length > 0;
  return batch.measured > 0 && !mayLackSeals && !hasUnlistedOverruns;
}

/** A refused copy may lack offsets and sizes. */
type ListedCopy = CopyName & Partial<SampledAction>;

function actionsOf({
  actions,
  strayActions = [],
}: OverrunPlanResult): OverrunPlanResult['actions'] {
  return [...actions, ...strayActions];
}

function renderBatch(batch: OverrunPlanResult, style: Style): string {
  const actions = actionsOf(batch);
  const { refused = [] } = batch;
  const { yellow, red } = style.chalk;
  const sizes = sizeTable([...actions, ...refused]);
  const rows = [
    ...actions.map((copy) => rowOf(copy, { text: 'overrun', paint: yellow }, sizes.cellsOf(copy))),
    ...refused.map((copy) => rowOf(copy, { text: 'refused', paint: red }, sizes.cellsOf(copy))),
  ];
  if (rows.length === 0) return '';

  const columns = [
    COPY_COLUMN,
    { head: 'STATE' },
    ...SEAL_COLUMNS,
    ...sizes.columns,
    { head: 'AFTER SEAL' },
  ];
  const table = renderTable(columns, rows.slice(0, SHOWN_ACTIONS), style);
  const rest = rows.length > SHOWN_ACTIONS ? [restLine(SHOWN_ACTIONS, rows.length, 'copies')] : [];
  return table + paragraphs([...rest, SEAL_LEGEND, AFTER_SEAL_LEGEND], style);
}

function rowOf(copy: ListedCopy, state: Row[number], sizeCells: readonly string[]): Row {
  const offsetCell = (offset?: bigint) => (offset === undefined ? '' : offset.toString());
  return [
    copyName(copy),
    state,
    offsetCell(copy.startOffset),
    offsetCell(copy.endOffset),
    ...sizeCells,
    AFTER_SEAL_LABELS[copy.afterSeal ?? 'unknown'],
  ];
}

/** Says where the overruns outside the batch are. */
function otherBatchSentences(batch: OverrunPlanResult): string[] {
  const { unsettled, remaining, isLast, nextAfter } = batch;
  if (remaining === 0) return [];

  const size = `This batch has ${number(unsettled - remaining)} of ${count(unsettled, 'overrun')}.`;
  if (isLast) return [`${size} ${LAST_BATCH}`];
  return nextAfter === null ? [size] : [size, cursorSentence(nextAfter)];
}

function renderOthers(batch: OverrunPlanResult, style: Style): string {
  const { short, orphanedFences, fencedFollowers = [], skippedOverrunCopies = [] } = batch;
  const sizes = sizeTable(short);
  const others = [
    ...hiddenOverrunRows(batch),
    ...skippedOverrunCopies.map((copy) => ({ ...copy, state: SKIPPED_OVERRUN })),
    ...short.map((copy) => ({
      segment: copy.segment,
      replica: copy.replica,
      state: shortState(copy),
      cells: sizes.cellsOf(copy),
    })),
    ...orphanedFences.map((copy) => ({ ...copy, state: 'orphaned fence' })),
    ...fencedFollowers.map((copy) => ({ ...copy, state: 'fenced follower' })),
  ];
  return renderOtherCopies(others, style, short.length > 0 ? sizes.columns : []);
}

const SHORT = 'settle cannot fix short copies.';
const DIAGNOSE_FIRST =
  'Before you start a stopped node, run malachi diagnose on all volumes with --plan-out plan.json.';
const ORPHANED =
  'A fenced primary rejects every append until the control plane seals its segment. Only then can its copies be settled.';

function exceptionsOf(batch: OverrunPlanResult, view: PlanView): string[] {
  const sentences = [
    ...nothingMeasuredSentences(batch),
    ...straySentences(batch),
    ...interruptedSentences(batch),
    ...blankTailSentences(batch),
    ...wrapAroundSentences(batch),
    ...shortCopySentences(batch, view),
  ];
  if (batch.orphanedFences.length > 0) sentences.push(ORPHANED);

  const operatorSeals = operatorSealWarningOf(batch);
  if (operatorSeals) sentences.push(`WARNING: ${operatorSeals}.`);

  sentences.push(
    ...findingSentences(batch, view.call),
    ...skippedSentences(batch, view.call),
    ...confirmedSentences(batch.confirmed.length),
  );
  if (batch.confirmed.length > 0) sentences.push(DROP_ROT_OFFER);
  return sentences;
}

function straySentences({ strayActions }: OverrunPlanResult): string[] {
  if (!strayActions) return [];
  return [
    `Outside the replica set: ${namesText(strayActions.map(copyName))}. Healing can add such a node again, and then truncates its copy without a backup.`,
  ];
}

function blankTailSentences({ blankTails }: OverrunPlanResult): string[] {
  if (!blankTails) return [];
  return [
    `settle skips the blank space of ${copies(blankTails.length)} on running nodes, which is harmless.`,
  ];
}

/** Explains why the batch has copies that already have their sealed size. */
function interruptedSentences(batch: OverrunPlanResult): string[] {
  const names = actionsOf(batch)
    .filter(({ surplusBytes }) => surplusBytes === 0n)
    .map(copyName);
  if (names.length === 0) return [];
  return [
    `${namesText(names)}: settle was interrupted after truncating the copy but before fencing it.`,
  ];
}

/** Explains why the batch has copies from before the cursor. */
function wrapAroundSentences(batch: OverrunPlanResult): string[] {
  const { after } = batch;
  if (after === null) return [];

  const keyOf = (name: string) => parseCopyKey(name, '--after');
  const isBeforeCursor = (name: string) => compareCopyKeys(keyOf(name), keyOf(after)) <= 0;
  const first = actionsOf(batch).map(copyName).find(isBeforeCursor);
  if (first === undefined) return [];
  return [
    `Reached the end of the list and wrapped around to ${first}. To stop at the end instead, add --no-wrap.`,
  ];
}

function shortCopySentences(batch: OverrunPlanResult, view: PlanView): string[] {
  if (!hasRepairableCopies(batch, view)) return [];
  return [isRepairNext(batch, view) ? SHORT : `${SHORT} ${DIAGNOSE_FIRST}`];
}

function hasRepairableCopies({ short, unreached }: OverrunPlanResult, view: PlanView): boolean {
  // On running nodes, a short copy may be normal work.
  if (view.isLive) return false;

  // A segment without a complete copy has its own advice.
  const incomplete = new Set(segmentsOf(unreached));
  return short.some(({ segment }) => !incomplete.has(segment));
}

/** Whether only short copies are left to act on, and the inputs suffice to plan their repair. */
function isRepairNext(batch: OverrunPlanResult, view: BatchView): boolean {
  const hasOnlyShortCopies = batch.short.length > 0 && batch.unsettled === 0;
  const hasAllInputs = !batch.missingNodes && missingInput(batch, view) === null;
  const canPlan = !endsWithRemedy(batch.errors) && planningAfterCall(view.call) !== null;
  return hasOnlyShortCopies && hasAllInputs && canPlan;
}

/** Chooses the one next step. Its own result leads to any other. */
function nextSteps(batch: OverrunPlanResult, view: PlanView): Candidate[] {
  const { call } = view;

  // settle refuses running nodes, and only a diagnosis tells anyone to stop one.
  if (view.isLive) return whileRunning(batch, view);

  if (endsWithRemedy(batch.errors)) {
    const isWarned = hasRepairableCopies(batch, view);
    return isWarned ? [] : beforeStartWarnings(batch.errors);
  }
  if (isRepairNext(batch, view)) return [beforeStart(call)];

  const canSettle = actionsOf(batch).length > 0 && !awaitsNodes(batch, call);
  if (canSettle) return confirming(batch, call) ?? [settling(call)];

  const missing = missingInput(batch, view);
  if (missing) return [missing];

  // inspect leads here, so the way to a diagnosis must not end: active copies may have diverged, for example.
  const withPeers = diagnosingPeers(batch, view);
  if (batch.measured === 0) return [withPeers ?? beforeStart(call)];
  return [offer(SIZE_ONLY), withPeers ?? verifying(call)];
}

const WHILE_RUNNING =
  'The nodes are running, so preallocated space, a roll or an expiry can explain these sizes.';

function whileRunning(batch: OverrunPlanResult, view: PlanView): Candidate[] {
  const hasFindings = findingCounts(batch, view.style).length > 0;
  const explanation = hasFindings ? [offer(WHILE_RUNNING)] : [];
  if (endsWithRemedy(batch.errors)) return explanation;

  const step =
    missingInput(batch, view) ??
    offer('To check for faults, with the nodes running:', diagnosisAfterCall(view.call));
  return [...explanation, step];
}

/**
 * The next step if `settle` would refuse a seal, and otherwise `null`. It advises a plan, which settles the other
 * copies and prints the command that confirms the seal.
 */
function confirming(batch: OverrunPlanResult, call: CommandCall): Candidate[] | null {
  const trusted = new Set(valuesOf(call, TRUST_FLAG));
  const segments = [...evidenceBySegment(batch)]
    .filter(([segment, evidence]) => evidence !== 'sizes_only' && !trusted.has(segment))
    .map(([segment]) => segment);
  if (segments.length === 0) return null;

  const refusal = `settle removes no record of ${namesText(segments)} without ${TRUST_FLAG}.`;
  const planning = planningAfterCall(call);
  if (!planning) return [offer(refusal), settling(call)];
  return [offer(`${refusal} To review that, and plan any other repair:`, planning)];
}

function settling(call: CommandCall): Candidate {
  const settle = settleCall(call);
  if (settle) return offer('To settle the overrun copies, first as a dry run:', settle);

  // settle cannot reach the copies of an inventory.
  return offer(
    'To settle: save the batch (--json > batch.json), and on each host run ' +
      'malachi settle --plan batch.json --node NAME=LOG_DIR, first without --apply.',
  );
}

function verifying(call: CommandCall): Candidate {
  const planning = planningAfterCall(call);
  return planning
    ? offer('To verify the records and plan any repair:', planning)
    : offer('Run malachi inspect on each host to verify the records.');
}
