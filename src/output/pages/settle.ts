import { copyName } from '../../control-plane/copy-key.js';
import { parseLogName } from '../../format/layout/names.js';
import type { SealResult } from '../../operations/settle/seal-result.js';
import type { SettleAnswer } from '../../operations/settle/settle.js';
import type { SealOutcome } from '../../policy/seal/seal-decision.js';
import type { RunView } from '../page.js';
import { joinSections, paragraph, paragraphs } from '../prose.js';
import { renderSettlingClosing, SETTLED_OUTCOMES } from './settle-closing.js';
import { safeText } from '../safe-text.js';
import { type Style } from '../style.js';
import { renderTable, COPY_COLUMN, type Column, type Row } from '../table.js';
import { number, numberOr } from '../words.js';

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  { head: 'HELD', align: 'right' },
  { head: 'CUT', align: 'right' },
  { head: 'BYTES', align: 'right' },
  { head: 'FROM', align: 'right' },
  { head: 'TO', align: 'right' },
];

function painter(outcome: SealOutcome, style: Style): (text: string) => string {
  const { green, yellow, red } = style.chalk;
  if (SETTLED_OUTCOMES.includes(outcome)) return green;
  return outcome === 'short' || outcome === 'stale' ? yellow : red;
}

/** The answer for a person: a table with where each cut begins and ends, what is not settled and why, and how to go on. */
export function renderSettling(answer: SettleAnswer, view: RunView): string {
  const { style } = view;
  const { results } = answer;
  const closing = renderSettlingClosing(answer, { ...view, applied: answer.applied });
  if (results.length === 0) return closing;
  const rows = results.map((copy) => rowOf(copy, style));
  const legend = results.some(({ cut }) => cut) ? style.chalk.dim(paragraph(LEGEND, style)) : '';
  const reasons = results
    .filter(({ reason }) => reason !== null)
    .map((copy) => reasonText(copy, style));
  const table = renderTable(COLUMNS, rows, style) + legend;
  return joinSections([table, reasons.join(''), closing]);
}

const LEGEND =
  'CUT, BYTES: records and bytes that go. FROM, TO: log files by their first offset; the cut begins at ' +
  'that byte of the one, and ends with it, or with the other.';

function rowOf(copy: SealResult, style: Style): Row {
  const { outcome, heldRecords, droppedRecords, droppedBytes, cut } = copy;
  return [
    copyName(copy),
    { text: outcome, paint: painter(outcome, style) },
    numberOr('?', heldRecords),
    numberOr('?', droppedRecords),
    numberOr('?', droppedBytes),
    cut ? `${firstOffset(cut.firstFile)}@${number(cut.position)}` : '',
    cut && cut.lastFile !== cut.firstFile ? firstOffset(cut.lastFile) : '',
  ];
}

function firstOffset(fileName: string): string {
  return String(parseLogName(fileName) ?? fileName);
}

function reasonText(copy: SealResult, style: Style): string {
  const paint = painter(copy.outcome, style);
  const body = paragraphs([`${copy.reason}.`], style, 2);
  return `${paint(copy.outcome)} ${safeText(copyName(copy))}\n${body}`;
}
