import { compareCopyKeys, copyName, parseCopyKey } from '../../control-plane/copy-key.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import {
  measuredNothing,
  doubtsMetadata,
  type OverrunPlanResult,
} from '../../engine/assess/plan-overrun.js';
import type { CommandCall } from '../../policy/common/command-call.js';
import { nextBatchLine, planCommandLine, settleCommandLine } from '../command-line.js';
import type { RunView } from '../page.js';
import { joinSections, paragraph, paragraphs, suggestCommand } from '../prose.js';
import type { Style } from '../style.js';
import { renderTable, COPY_COLUMN, type Row, type Column } from '../table.js';
import { skippedText, unreachedText } from './seal-lines.js';
import { count, number, sentenceList } from '../words.js';

/** Row limit for text output. JSON output lists every row. */
const SHOWN_ROWS = 1000;

const ACTION_COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'START OFFSET', align: 'right' },
  { head: 'END OFFSET', align: 'right' },
  { head: 'EXTRA BYTES', align: 'right' },
];

const SHORT_COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'SEALED BYTES', align: 'right' },
  { head: 'STORED BYTES', align: 'right' },
];

const SKIP_COLUMNS: readonly Column[] = [COPY_COLUMN, { head: 'REASON' }];

/** Text output of `plan-overrun`: the totals, the batch and its cursor, the excluded copies and the next command. */
export function renderOverrunPlan(batch: OverrunPlanResult, { call, style }: RunView): string {
  const sections = [
    renderSummary(batch, style),
    unreachedText(batch.unreached, style),
    renderBatch(batch, call, style),
    renderRefused(batch, style),
    renderShort(batch, style),
    renderFences(batch.orphanedFences, style),
    renderConfirmed(batch.confirmed, style),
    renderSkipped(batch, style),
    nextText(batch, call, style),
  ];
  return joinSections(sections);
}

function renderBatch(batch: OverrunPlanResult, call: CommandCall, style: Style): string {
  const { actions, unsettled, remaining, nextAfter } = batch;
  if (nextAfter === null) return '';
  const shown = actions.length < unsettled ? `${number(actions.length)} of ` : '';
  const title = `Overrun: ${shown}${count(unsettled, 'copy', 'copies')} above the sealed size`;
  const rows = actions.map((action) => [
    copyName(action),
    action.startOffset.toString(),
    action.endOffset.toString(),
    number(action.surplusBytes),
  ]);
  const legend = actions.some(({ surplusBytes }) => surplusBytes === 0n)
    ? paragraph(
        '0 extra bytes: settle was interrupted after truncating the copy but before fencing it.',
        style,
      )
    : '';
  const next = batch.isLast
    ? 'This is the last batch.\n'
    : suggestCommand('Next batch', nextBatchLine(call, nextAfter), style);
  const table =
    rows.length === 0 ? '' : section(style.chalk.yellow(title), ACTION_COLUMNS, rows, style);
  return table + legend + wrapAroundText(batch, style) + (remaining === 0 ? '' : next);
}

/** The errors that follow the page say why. */
function renderRefused({ refused = [] }: OverrunPlanResult, style: Style): string {
  if (refused.length === 0) return '';
  const title = `Refused: ${count(refused.length, 'copy', 'copies')} whose seal may be wrong`;
  const rows = refused.map((copy) => [copyName(copy), copy.reason]);
  return section(style.chalk.red(title), SKIP_COLUMNS, rows, style);
}

/** Explains why the batch has copies from before the cursor. */
function wrapAroundText({ after, actions }: OverrunPlanResult, style: Style): string {
  if (after === null) return '';
  const keyOf = (name: string) => parseCopyKey(name, '--after');
  const first = actions
    .map(copyName)
    .find((name) => compareCopyKeys(keyOf(name), keyOf(after)) <= 0);
  if (first === undefined) return '';
  const text = `Reached the end of the list and wrapped around to ${first}. To stop at the end instead, add --no-wrap.`;
  return paragraphs([text], style);
}

function settlingText(call: CommandCall, style: Style): string {
  const line = settleCommandLine(call);
  if (line !== null)
    return suggestCommand('To settle the overrun copies, first as a dry run', line, style);
  return paragraph(
    'To settle: save the plan (--json > batch.json), and on each host run ' +
      'malachi settle --plan batch.json --node NAME=LOG_DIR, first without --apply.',
    style,
  );
}

const SHORT_ADVICE =
  'settle cannot fix short copies. Before starting any node, plan their repair with malachi diagnose --plan-out.';

function renderShort({ short, unreached }: OverrunPlanResult, style: Style): string {
  if (short.length === 0) return '';
  const lostSegments = new Set(unreached.map(({ segment }) => segment));
  const fillable = short.filter(({ segment }) => !lostSegments.has(segment)).length;
  const others = fillable < short.length ? 'For segments that still have a complete copy: ' : '';
  const rows = short.map((copy) => [
    copyName(copy),
    number(copy.recordedBytes),
    number(copy.storedBytes),
  ]);
  const title = `Short: ${count(short.length, 'copy', 'copies')} below the sealed size`;
  return (
    section(style.chalk.red(title), SHORT_COLUMNS, rows, style) +
    (fillable === 0 ? '' : paragraph(`${others}${SHORT_ADVICE}`, style))
  );
}

function renderFences(copies: readonly CopyName[], style: Style): string {
  if (copies.length === 0) return '';
  const title = `Orphaned: ${count(copies.length, 'fence')} on the primary of an active segment`;
  const rows = copies.map((copy) => [copyName(copy)]);
  const advice =
    'A fenced primary rejects every append, but the control plane still routes writes to it. ' +
    'The control plane must seal the segment before its copies can be settled.';
  return section(style.chalk.red(title), [COPY_COLUMN], rows, style) + paragraph(advice, style);
}

function renderConfirmed(copies: readonly CopyName[], style: Style): string {
  if (copies.length === 0) return '';
  const title = `Confirmed: ${count(copies.length, 'copy', 'copies')} above the sealed size, but with no extra records`;
  const rows = copies.map((copy) => [copyName(copy)]);
  return section(style.chalk.green(title), [COPY_COLUMN], rows, style);
}

/** Every range has an active segment, so those are only counted, like the leftovers. */
function renderSkipped(batch: OverrunPlanResult, style: Style): string {
  const leftovers = new Set(batch.leftovers);
  const rows = batch.skipped.flatMap(({ segment, replica, reason }) =>
    reason === 'active' || leftovers.has(segment)
      ? []
      : [[replica === null ? segment : copyName({ segment, replica }), reason]],
  );
  const table =
    rows.length > 0 ? section(style.chalk.dim('Skipped'), SKIP_COLUMNS, rows, style) : '';
  return table + skippedText(batch, style);
}

/** Also warns that a matching size does not prove that the records are intact. */
function nextText(batch: OverrunPlanResult, call: CommandCall, style: Style): string {
  if (batch.measured === 0) return '';
  const text = 'Only sizes were checked: a copy of the correct size can still be corrupt.';
  if (batch.actions.length > 0) return paragraph(text, style) + settlingText(call, style);
  const line = planCommandLine(call);
  if (line === null)
    return paragraph(`${text} Run malachi inspect on each host to verify the records.`, style);
  return suggestCommand(
    `${text} To verify the records and plan any repair, with the nodes stopped`,
    line,
    style,
  );
}

function renderSummary(batch: OverrunPlanResult, style: Style): string {
  const { yellow, red, green } = style.chalk;
  const parts: string[] = [];
  if (batch.unsettled > 0) parts.push(yellow(`${number(batch.unsettled)} overrun`));
  else if (batch.measured > 0 && !doubtsMetadata(batch)) parts.push('none overrun');
  if (batch.short.length > 0) parts.push(red(`${number(batch.short.length)} short`));
  if (batch.confirmed.length > 0) parts.push(green(`${number(batch.confirmed.length)} confirmed`));
  if (batch.orphanedFences.length > 0) {
    parts.push(red(count(batch.orphanedFences.length, 'orphaned fence')));
  }
  const total = `${count(batch.measured, 'copy', 'copies')} compared with the sealed size`;
  const paths = batch.errors.filter(({ exitCode }) => exitCode > 1).length;
  const failures = paths > 0 ? `; ${count(paths, 'path')} could not be measured` : '';
  const nothing = measuredNothing(batch)
    ? 'Nothing was measured. Add the other nodes or their inventories, or use --partial. Check that the metadata belongs to this cluster.'
    : '';
  const findings = parts.length > 0 ? `: ${sentenceList(parts)}` : '';
  return (
    paragraph(`${total}${findings}${failures}.`, style) + (nothing && paragraph(nothing, style))
  );
}

function section(
  title: string,
  columns: readonly Column[],
  rows: readonly Row[],
  style: Style,
): string {
  const rest = Math.max(0, rows.length - SHOWN_ROWS);
  const more = rest > 0 ? `… and ${number(rest)} more: see --json\n` : '';
  return `${style.chalk.bold(title)}\n${renderTable(columns, rows.slice(0, SHOWN_ROWS), style)}${more}`;
}
