import { copyName } from '../../control-plane/copy-key.js';
import { legendOf, type Legend } from '../../policy/findings/finding.js';
import type { CopyName } from '../../policy/seal/orphaned-fence.js';
import { measuredNothing, type PlanAnswer } from '../../engine/assess/plan-overrun.js';
import type { SkipReason } from '../../policy/seal/skipped-copies.js';
import type { CommandCall } from '../../policy/common/command-call.js';
import { nextBatchLine, readingLine, settlingLine } from '../command-line.js';
import { SKIP_TERMS } from '../explanations/copies.js';
import type { RunView } from '../page.js';
import { joinSections, paragraph, paragraphs, proposal } from '../prose.js';
import type { Style } from '../style.js';
import { renderTable, COPY_COLUMN, type Row, type Column } from '../table.js';
import { unreachedText } from './seal-lines.js';
import { count, number, sentenceList } from '../words.js';

/** More rows than this nobody reads; a program has them in the JSON. */
const SHOWN_ROWS = 1000;

const ACTION_COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'START', align: 'right' },
  { head: 'END', align: 'right' },
  { head: 'SURPLUS', align: 'right' },
];

const SHORT_COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'RECORDED', align: 'right' },
  { head: 'STORED', align: 'right' },
];

const SKIP_COLUMNS: readonly Column[] = [COPY_COLUMN, { head: 'REASON' }];

const REASONS: Readonly<Record<SkipReason, Legend>> = {
  ...SKIP_TERMS,
  // These words say more elsewhere.
  active: { summary: 'the segment is not sealed, so no length is decided' },
  unreadable: {
    summary: 'this copy could not be measured, so the segment waits; --partial plans the others',
  },
  failed: { summary: 'latched as failed' },
};

/** The answer for a person: the batch and its cursor, then what it leaves out and why. */
export function renderPlan(plan: PlanAnswer, { call, style }: RunView): string {
  const sections = [
    unreachedText(plan.unreached, style),
    renderBatch(plan, call, style),
    renderShort(plan, style),
    renderFences(plan.orphanedFences, style),
    renderConfirmed(plan.confirmed, style),
    renderSkipped(plan, style),
    closing(plan, style) + sizesText(plan, call, style),
  ];
  return joinSections(sections);
}

function renderBatch(plan: PlanAnswer, call: CommandCall, style: Style): string {
  const { actions, unsettled, remaining, nextAfter } = plan;
  if (nextAfter === null) return '';
  const title = `Unsettled: ${count(unsettled, 'copy', 'copies')} above the recorded size`;
  const rows = actions.map((action) => [
    copyName(action),
    action.startOffset.toString(),
    action.endOffset.toString(),
    number(action.surplusBytes),
  ]);
  const legend = actions.some(({ surplusBytes }) => surplusBytes === 0n)
    ? paragraph('Surplus 0: a settle was cut short between the cut and the fence.', style)
    : '';
  const sum = `This batch holds ${number(actions.length)}, and leaves ${number(remaining)}`;
  const rest =
    remaining > 0 ? proposal(`${sum}. The next one`, nextBatchLine(call, nextAfter), style) : '';
  const table = section(style.chalk.yellow(title), ACTION_COLUMNS, rows, style);
  return table + legend + rest + settlingText(call, style);
}

function settlingText(call: CommandCall, style: Style): string {
  const line = settlingLine(call);
  if (line !== null) return proposal('To settle them, first as a dry run', line, style);
  return paragraph(
    'To settle: save the plan (--json > plan.json), and on each host run ' +
      'malachi settle --plan plan.json --node NAME=LOG_ROOT, first without --apply.',
    style,
  );
}

const BACKFILL =
  'Settling does not help these: malachi repair fills a short copy from a healthy one, or its node does (a backfill) once it ' +
  'runs. See with malachi diagnose what else a start would do, before a node is started.';

function renderShort({ short, unreached }: PlanAnswer, style: Style): string {
  if (short.length === 0) return '';
  const lostSegments = new Set(unreached.map(({ segment }) => segment));
  const fillable = short.filter(({ segment }) => !lostSegments.has(segment)).length;
  const others = fillable < short.length ? 'But for segments whose seal no copy reaches: ' : '';
  const rows = short.map((copy) => [
    copyName(copy),
    number(copy.recordedBytes),
    number(copy.storedBytes),
  ]);
  const title = `Short: ${count(short.length, 'copy', 'copies')} below the recorded size`;
  return (
    section(style.chalk.red(title), SHORT_COLUMNS, rows, style) +
    (fillable === 0 ? '' : paragraph(`${others}${BACKFILL}`, style))
  );
}

function renderFences(copies: readonly CopyName[], style: Style): string {
  if (copies.length === 0) return '';
  const title = `Orphaned: ${count(copies.length, 'fence')} on the primary of an active segment`;
  const rows = copies.map((copy) => [copyName(copy)]);
  const advice =
    'Their primary refuses every append while the control plane still sends it writes. The control ' +
    'plane has to seal such a segment; there is no length yet to settle a copy at.';
  return section(style.chalk.red(title), [COPY_COLUMN], rows, style) + paragraph(advice, style);
}

function renderConfirmed(copies: readonly CopyName[], style: Style): string {
  if (copies.length === 0) return '';
  const title = `Confirmed: ${count(copies.length, 'copy', 'copies')} above the recorded size, with the records of the seal`;
  const rows = copies.map((copy) => [copyName(copy)]);
  return section(style.chalk.green(title), [COPY_COLUMN], rows, style);
}

function renderSkipped({ skipped }: PlanAnswer, style: Style): string {
  if (skipped.length === 0) return '';
  const rows = skipped.map(({ segment, replica, reason }) => [
    replica === null ? segment : copyName({ segment, replica }),
    reason,
  ]);
  const reasons = [...new Set(skipped.map(({ reason }) => reason))].sort();
  const legend = reasons.map((reason) => legendOf(reason, REASONS[reason]));
  return section(style.chalk.dim('Skipped'), SKIP_COLUMNS, rows, style) + paragraphs(legend, style);
}

/** A size says nothing of the records. */
function sizesText({ measured }: PlanAnswer, call: CommandCall, style: Style): string {
  if (measured === 0) return '';
  const line = readingLine(call);
  const text = 'Only sizes were looked at: a copy of the recorded size can be damaged.';
  if (line === null)
    return paragraph(`${text} malachi inspect reads the records on each host.`, style);
  return proposal(`${text} To read the records`, line, style);
}

function closing(plan: PlanAnswer, style: Style): string {
  const { yellow, red, green } = style.chalk;
  const parts: string[] = [];
  if (plan.unsettled > 0) parts.push(yellow(`${number(plan.unsettled)} unsettled`));
  if (plan.short.length > 0) parts.push(red(`${number(plan.short.length)} short`));
  if (plan.confirmed.length > 0) parts.push(green(`${number(plan.confirmed.length)} confirmed`));
  if (plan.orphanedFences.length > 0) {
    parts.push(red(count(plan.orphanedFences.length, 'orphaned fence')));
  }
  const total = `${count(plan.measured, 'copy', 'copies')} held against a seal`;
  const paths = plan.errors.filter(({ exitCode }) => exitCode > 1).length;
  const failures = paths > 0 ? `; ${count(paths, 'path')} could not be measured` : '';
  const nothing = measuredNothing(plan)
    ? 'Nothing was measured: give the other nodes or their inventories, or plan with --partial; and see that the metadata is that of these nodes.'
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
  const more = rest > 0 ? `… and ${number(rest)} more, all of them in --json\n` : '';
  return `${style.chalk.bold(title)}\n${renderTable(columns, rows.slice(0, SHOWN_ROWS), style)}${more}`;
}
