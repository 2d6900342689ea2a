import { copyName } from '../../control-plane/copy-key.js';
import type { SealResult } from '../../operations/settle/seal-result.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import type { SealOutcome } from '../../policy/seal/seal-decision.js';
import type { ChangeView, RunView } from '../page.js';
import { joinSections, paragraphs } from '../prose.js';
import { renderSettleSummary, SETTLED_OUTCOMES } from './settle-summary.js';
import { safeText } from '../../basics/safe-text.js';
import { type Style } from '../style.js';
import { renderTable, COPY_COLUMN, type Column, type Row } from '../table.js';
import { count, number, numberOr } from '../words.js';
import { dryRunBanner } from './change-lines.js';
import { outcomeLabel } from '../labels.js';

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  { head: 'RECORDS', align: 'right' },
  { head: 'EXTRA', align: 'right' },
  { head: 'EXTRA BYTES', align: 'right' },
];

function painter(outcome: SealOutcome, style: Style): (text: string) => string {
  const { green, yellow, red } = style.chalk;
  if (SETTLED_OUTCOMES.includes(outcome)) return green;
  return outcome === 'short' || outcome === 'stale' ? yellow : red;
}

/** Text output of `settle`: a table of outcomes, details for each copy, and next steps. */
export function renderSettling(result: SettleResult, view: RunView): string {
  const { results, applied } = result;
  const run = { ...view, applied };
  const rows = results.map((copy) => rowOf(copy, run));
  const table = rows.length === 0 ? '' : renderTable(COLUMNS, rows, view.style);
  const details = results.map((copy) => detailsText(copy, run)).join('');
  return dryRunBanner(run) + joinSections([table, details, renderSettleSummary(result, run)]);
}

function rowOf(copy: SealResult, { applied, style }: ChangeView): Row {
  const { outcome, heldRecords, droppedRecords, droppedBytes } = copy;
  return [
    copyName(copy),
    { text: outcomeLabel(outcome, applied), paint: painter(outcome, style) },
    numberOr('?', heldRecords),
    numberOr('?', droppedRecords),
    numberOr('?', droppedBytes),
  ];
}

function detailsText(copy: SealResult, { applied, style }: ChangeView): string {
  const { outcome, reason } = copy;
  const lines = truncationLines(copy, applied && SETTLED_OUTCOMES.includes(outcome));
  if (reason !== null) lines.push(`${outcomeLabel(outcome, applied)}: ${reason}.`);
  if (lines.length === 0) return '';
  return `${painter(outcome, style)(safeText(copyName(copy)))}\n${paragraphs(lines, style, 2)}`;
}

function truncationLines(
  { cut, droppedRecords, droppedBytes }: SealResult,
  isDone: boolean,
): string[] {
  if (!cut) return [];
  const [truncate, remove] = isDone ? ['Truncated', 'removed'] : ['Would truncate', 'remove'];
  const laterFiles =
    cut.lastFile === cut.firstFile ? '' : ` and ${remove} the later files through ${cut.lastFile}`;
  const amounts = [
    ...(droppedRecords === null ? [] : [count(droppedRecords, 'record')]),
    ...(droppedBytes === null ? [] : [count(droppedBytes, 'byte')]),
  ].join(', ');
  const total = amounts && ` (${amounts}${isDone ? ' removed' : ''})`;
  return [`${truncate} ${cut.firstFile} at byte ${number(cut.position)}${laterFiles}${total}.`];
}
