import { segmentsOf } from '../../policy/metadata/batch-findings.js';
import { namesText } from '../../basics/counting.js';
import { compareCopyKeys, copyName, parseCopyKey } from '../../control-plane/copy-key.js';
import type { PlannedAction } from '../../control-plane/overrun-plan-document.js';
import { doubtsMetadata, type OverrunPlanResult } from '../../engine/assess/plan-overrun.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import {
  nextBatchLine,
  planCommandLine,
  settleCommandLine,
  diagnoseCommandLine,
} from '../command-line.js';
import type { RunView } from '../page.js';
import { joinSections, paragraph, paragraphs, suggestCommand } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { COPY_COLUMN, renderTable, type Column, type Row } from '../table.js';
import { count, number, sentenceList } from '../words.js';
import {
  LAST_BATCH,
  SEAL_COLUMNS,
  SEAL_LEGEND,
  confirmedSentences,
  nothingMeasuredSentences,
  renderOtherCopies,
  singleRunText,
  skippedOverrunSentences,
  skippedSentences,
  unreachedText,
} from './seal-lines.js';
import {
  diagnosingPeersText,
  findingSentences,
  hiddenOverrunRows,
  missingInputText,
  unverifiedSentences,
  type BatchView,
} from './batch-findings.js';
import { possiblyExpiredSentences } from '../expiry-text.js';
import { restLine } from '../long-lists.js';
import { beforeStartText } from './change-lines.js';

const SIZE_COLUMNS: readonly Column[] = [
  { group: 'BYTES', head: 'SEALED', align: 'right' },
  { group: 'BYTES', head: 'STORED', align: 'right' },
];
const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'STATE' },
  ...SEAL_COLUMNS,
  ...SIZE_COLUMNS,
];

/** The batch is what the operator reviews, and `--batch-size` sets its length. This only limits a huge one. */
const SHOWN_ACTIONS = 1000;

interface PlanView extends BatchView {
  /** Every node that was read is running, so sizes alone cannot tell a fault from normal work. */
  readonly isLive?: boolean;
  readonly isRunning?: (node: string) => boolean;
}

/** Text output of `plan-overrun`. */
export function renderOverrunPlan(batch: OverrunPlanResult, view: PlanView): string {
  const { style } = view;
  return renderResult(
    {
      verdict: verdictOf(batch, view),
      rows: joinSections([renderBatch(batch, style), renderOthers(batch, style)]),
      exceptions:
        paragraphs(possiblyExpiredSentences(batch), style) +
        unreachedText(batch.unreached, style, mayHaveExpired(batch, view)) +
        paragraphs(exceptionsOf(batch, view), style),
      next: nextText(batch, view),
    },
    view,
  );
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

const WHILE_RUNNING =
  'The nodes are running, so preallocated space, a roll or an expiry can explain this.';

function verdictOf(batch: OverrunPlanResult, { style: { chalk }, isLive }: PlanView): string {
  const { measured, unsettled, remaining, short, orphanedFences, skippedOverruns } = batch;
  const paths = batch.errors.filter(({ exitCode }) => exitCode > 1).length;
  const findings = [
    ...(unsettled > 0 ? [chalk.yellow(`${number(unsettled)} overrun`)] : []),
    ...(short.length > 0 ? [chalk.red(`${number(short.length)} short`)] : []),
    ...(orphanedFences.length > 0
      ? [chalk.red(count(orphanedFences.length, 'orphaned fence'))]
      : []),
    ...(batch.fencedFollowers
      ? [chalk.red(count(batch.fencedFollowers.length, 'fenced follower'))]
      : []),
  ];
  const isClear =
    measured > 0 &&
    !doubtsMetadata(batch) &&
    !batch.unverifiedCopies &&
    skippedOverruns + batch.confirmed.length === 0;
  const outcome =
    findings.length > 0 ? `: ${sentenceList(findings)}` : isClear ? ': none overrun' : '';
  const failures = paths > 0 ? `; ${count(paths, 'path')} could not be measured` : '';
  const size = `This batch has ${number(unsettled - remaining)} of the overruns.`;
  return [
    `${count(measured, 'copy', 'copies')} compared with the sealed size${outcome}${failures}.`,
    ...(isLive && findings.length > 0 ? [WHILE_RUNNING] : []),
    ...(remaining > 0 ? [size, ...(batch.isLast ? [LAST_BATCH] : [])] : []),
    ...skippedOverrunSentences(skippedOverruns),
    ...unverifiedSentences(batch),
    ...(doubtsMetadata(batch) ? ['The metadata is in doubt: see below.'] : []),
  ].join(' ');
}

/** A refused copy may lack offsets and sizes. */
type ListedCopy = CopyName & Partial<PlannedAction>;

function renderBatch(batch: OverrunPlanResult, style: Style): string {
  const { yellow, red } = style.chalk;
  const rowsOf = (copies: readonly ListedCopy[], text: string, paint = red): Row[] =>
    copies.map((copy) => [
      copyName(copy),
      { text, paint },
      ...[copy.startOffset, copy.endOffset].map((offset) =>
        offset === undefined ? '' : offset.toString(),
      ),
      ...[copy.recordedBytes, copy.storedBytes].map((bytes) =>
        bytes === undefined ? '' : number(bytes),
      ),
    ]);
  const rows = [
    ...rowsOf(batch.actions, 'overrun', yellow),
    ...rowsOf(batch.refused ?? [], 'refused'),
  ];
  if (rows.length === 0) return '';
  const rest = rows.length > SHOWN_ACTIONS ? [restLine(SHOWN_ACTIONS, rows.length, 'copies')] : [];
  return (
    renderTable(COLUMNS, rows.slice(0, SHOWN_ACTIONS), style) +
    paragraphs([...rest, SEAL_LEGEND], style)
  );
}

function renderOthers(batch: OverrunPlanResult, style: Style): string {
  const { short, orphanedFences, fencedFollowers = [] } = batch;
  const others = [
    ...hiddenOverrunRows(batch),
    ...short.map(({ segment, replica, recordedBytes, storedBytes }) => ({
      segment,
      replica,
      state: 'short',
      cells: [number(recordedBytes), number(storedBytes)],
    })),
    ...orphanedFences.map((copy) => ({ ...copy, state: 'orphaned fence' })),
    ...fencedFollowers.map((copy) => ({ ...copy, state: 'fenced follower' })),
  ];
  return renderOtherCopies(others, style, short.length > 0 ? SIZE_COLUMNS : []);
}

const SHORT = 'settle cannot fix short copies.';
const DIAGNOSE_FIRST =
  'Before you start a stopped node, run malachi diagnose on all volumes with --plan-out plan.json.';
const ORPHANED =
  'A fenced primary rejects every append until the control plane seals its segment. Only then can its copies be settled.';

function exceptionsOf(batch: OverrunPlanResult, view: PlanView): string[] {
  const { call, isLive } = view;
  const { actions, short, unreached, orphanedFences, measured } = batch;
  const lostSegments = new Set(unreached.map(({ segment }) => segment));
  const interrupted = actions.filter(({ surplusBytes }) => surplusBytes === 0n).map(copyName);
  const shortAdvice = isRepairNext(batch, view) ? SHORT : `${SHORT} ${DIAGNOSE_FIRST}`;
  return [
    ...nothingMeasuredSentences(batch),
    ...(interrupted.length > 0
      ? [
          `${namesText(interrupted)}: settle was interrupted after truncating the copy but before fencing it.`,
        ]
      : []),
    ...wrapAroundSentences(batch),
    ...(!isLive && short.some(({ segment }) => !lostSegments.has(segment)) ? [shortAdvice] : []),
    ...(orphanedFences.length > 0 ? [ORPHANED] : []),
    ...findingSentences(batch, call),
    ...confirmedSentences(batch.confirmed.length),
    ...skippedSentences(batch, call),
    ...(measured > 0
      ? ['The copies were checked by size only, so they can still be corrupt.']
      : []),
  ];
}

/** Explains why the batch has copies from before the cursor. */
function wrapAroundSentences({ after, actions }: OverrunPlanResult): string[] {
  if (after === null) return [];
  const keyOf = (name: string) => parseCopyKey(name, '--after');
  const first = actions
    .map(copyName)
    .find((name) => compareCopyKeys(keyOf(name), keyOf(after)) <= 0);
  if (first === undefined) return [];
  return [
    `Reached the end of the list and wrapped around to ${first}. To stop at the end instead, add --no-wrap.`,
  ];
}

/** Whether only short copies are left to act on, and the inputs suffice to plan their repair. */
function isRepairNext(batch: OverrunPlanResult, view: BatchView): boolean {
  return (
    batch.short.length > 0 &&
    batch.unsettled === 0 &&
    !batch.missingNodes &&
    missingInputText(batch, view) === '' &&
    planCommandLine(view.call) !== null
  );
}

function nextText(batch: OverrunPlanResult, view: PlanView): string {
  const missingInput = missingInputText(batch, view);
  const nextBatch = nextBatchText(batch, view);
  if (view.isLive) return nextBatch + (missingInput || diagnosingText(view));
  if (isRepairNext(batch, view)) return beforeStartText(view);
  const text = missingInput + (nextBatch === '' ? '' : singleRunText(view) + nextBatch);
  if (batch.actions.length > 0) return text + settlingText(view);
  if (batch.measured === 0 || missingInput !== '') return text;
  return text + (diagnosingPeersText(batch, view) || verifyingText(view));
}

function nextBatchText(
  { remaining, isLast, nextAfter }: OverrunPlanResult,
  { call, style }: RunView,
): string {
  if (remaining === 0 || isLast || nextAfter === null) return '';
  return suggestCommand('Next batch', nextBatchLine(call, nextAfter), style);
}

function diagnosingText({ call, style }: RunView): string {
  return suggestCommand(
    'To check for faults, with the nodes running',
    diagnoseCommandLine(call),
    style,
  );
}

function settlingText({ call, style }: RunView): string {
  const line = settleCommandLine(call);
  if (line !== null)
    return suggestCommand('To settle the overrun copies, first as a dry run', line, style);
  return paragraph(
    'To settle: save the batch (--json > batch.json), and on each host run ' +
      'malachi settle --plan batch.json --node NAME=LOG_DIR, first without --apply.',
    style,
  );
}

function verifyingText({ call, style }: RunView): string {
  const line = planCommandLine(call);
  return line === null
    ? paragraph('Run malachi inspect on each host to verify the records.', style)
    : suggestCommand('To verify the records and plan any repair', line, style);
}
