import { copyName } from '../../control-plane/copy-key.js';
import type { SealResult } from '../../operations/settle/seal-result.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { SEAL_OUTCOMES, type SealOutcome } from '../../policy/seal/seal-decision.js';
import type { ChangeView, RunView } from '../page.js';
import { joinSections, paragraphs, paragraph, suggestCommand } from '../prose.js';
import { safeText, shellWord } from '../../basics/safe-text.js';
import type { Style } from '../style.js';
import { renderTable, COPY_COLUMN, type Column, type Row } from '../table.js';
import { count, number, numberOr, sentenceList } from '../words.js';
import {
  dryRunBanner,
  applyText,
  beforeStartText,
  noBackupWarning,
  outcomesText,
} from './change-lines.js';
import { outcomeLabel } from '../labels.js';
import { sumOf } from '../../basics/lists.js';
import { offsetsText } from '../../basics/counting.js';
import {
  verifySettleCommandLine,
  nextBatchLine,
  verifyRecordsCommandLine,
  METADATA_LINE,
} from '../command-line.js';
import { unreachedText } from './seal-lines.js';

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

/** Renders the totals of `settle`, unresolved problems, and commands to apply or verify. */
function renderSettleSummary(result: SettleResult, view: ChangeView): string {
  const { applied, results } = result;
  const { style, willPrompt, quarantineDisabled } = view;
  const hasChanges = results.some(({ changedFiles }) => changedFiles > 0);
  const hasTruncation = results.some(({ cut }) => cut);
  const summary = results.length === 0 ? 'Nothing to settle.' : summaryLine(result, view);
  const warning =
    hasTruncation && quarantineDisabled ? [noBackupWarning('the truncated data')] : [];
  let text =
    unreachedText(result.unreached ?? [], style) +
    unownedText(result, style) +
    [summary, ...warning].map((line) => paragraph(line, style)).join('') +
    unresolvedText(result, view);
  if (!willPrompt && (!applied || result.remaining > 0)) text += sizesText(result, view);
  if (!applied) return text + applyText(view, hasChanges);
  if (hasChanges) text += suggestCommand('To verify', verifySettleCommandLine(view.call), style);
  return text + nextText(result, view);
}

/** Outcomes that need --apply to take effect. The other outcomes are findings. */
const SETTLED_OUTCOMES: readonly SealOutcome[] = ['trimmed', 'fenced', 'confirmed'];

function summaryLine({ results, remaining, summary }: SettleResult, view: ChangeView): string {
  const head = count(results.length, 'copy', 'copies');
  const restText =
    remaining > 0 ? `; ${count(remaining, 'copy is', 'copies are')} left for a later batch` : '';
  return `${head}${outcomesText(SEAL_OUTCOMES, SETTLED_OUTCOMES, summary, view)}${restText}.`;
}

function unownedText({ unowned, results, applied }: SettleResult, style: Style): string {
  const truncatedSegments = new Set(
    results.flatMap(({ outcome, segment }) => (outcome === 'trimmed' ? segment : [])),
  );
  const places = unowned
    .filter(({ segment }) => truncatedSegments.has(segment))
    .map((gap) => `${offsetsText(gap)}, after ${safeText(gap.segment)}`);
  if (places.length === 0) return '';
  const text =
    `DATA LOSS: no segment in the metadata covers ${places.join('; ')}. Records at these offsets ${applied ? 'were' : 'would be'} removed, and no ` +
    'other segment has them. Refresh the metadata to check that it is correct';
  return suggestCommand(text, METADATA_LINE, style);
}

function nextText({ measured, remaining, nextAfter }: SettleResult, view: RunView): string {
  if (remaining === 0) return beforeStartText(view);
  if (nextAfter === null) return '';
  return measured === null
    ? `For the next batch, plan again with --after ${shellWord(nextAfter)}.\n`
    : suggestCommand('Next batch', nextBatchLine(view.call, nextAfter), view.style);
}

/** Warns that copies matching the sealed size were not read. */
function sizesText({ measured, results }: SettleResult, { call, style }: RunView): string {
  if (measured === null || measured <= results.length) return '';
  const which = results.length === 0 ? '' : ' for the other copies';
  const text = `Only sizes were checked${which}: a copy of the correct size can still be corrupt. To verify the records`;
  return suggestCommand(text, verifyRecordsCommandLine(call), style);
}

/** Lists the problems that this run could not address and that still need attention. */
function unresolvedText(
  { waiting, shortCopies, orphanedFences, elsewhere }: SettleResult,
  { call, style }: RunView,
): string {
  let text = '';
  const findings: string[] = [];
  if (shortCopies) findings.push(count(shortCopies, 'short copy', 'short copies'));
  if (orphanedFences) findings.push(count(orphanedFences, 'orphaned fence'));
  if (findings.length > 0) {
    const line = `Found ${sentenceList(findings)}, which settle cannot fix. For details`;
    text += suggestCommand(line, verifySettleCommandLine(call), style);
  }
  if (waiting > 0) {
    const line = `Skipped ${count(waiting, 'segment')} with a replica whose node was not given. Add it with --node, or use --partial.`;
    text += paragraph(line, style);
  }
  if (elsewhere.length > 0) {
    const total = sumOf(elsewhere, ({ copies }) => copies);
    const nodes = elsewhere.map(({ replica, copies }) => `${number(copies)} on ${replica}`);
    const line =
      `${count(total, 'planned copy is on a node that was', 'planned copies are on nodes that were')} not given: ` +
      `${safeText(sentenceList(nodes))}. Settle them on their hosts.`;
    text += paragraph(line, style);
  }
  return text;
}
