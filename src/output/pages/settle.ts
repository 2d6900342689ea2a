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
  waitText,
  dryRunBanner,
  applyText,
  beforeStartText,
  noBackupWarning,
  outcomesText,
  undoText,
} from './change-lines.js';
import { outcomeLabel } from '../labels.js';
import { countsOf, sumOf } from '../../basics/lists.js';
import { offsetsText } from '../../basics/counting.js';
import { nextBatchLine, METADATA_LINE } from '../command-line.js';
import { skippedText, unreachedText } from './seal-lines.js';
import { hasOption } from '../../policy/common/command-call.js';
import { measuredNothing, doubtsMetadata } from '../../engine/assess/plan-overrun.js';

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  { head: 'RECORDS', align: 'right' },
  { head: 'EXTRA RECORDS', align: 'right' },
  { head: 'EXTRA BYTES', align: 'right' },
];

function painter(outcome: SealOutcome, style: Style): (text: string) => string {
  const { green, yellow, red } = style.chalk;
  if (SETTLED_OUTCOMES.includes(outcome)) return green;
  return outcome === 'short' || outcome === 'stale' ? yellow : red;
}

/** Text output of `settle`: the totals, each copy, unresolved problems and one next command. */
export function renderSettling(result: SettleResult, view: RunView): string {
  const { results, applied } = result;
  const run = { ...view, applied };
  const rows = results.map((copy) => rowOf(copy, run));
  const summary = results.length === 0 ? emptyBatchLine(result, view) : summaryLine(result, run);
  return (
    dryRunBanner(run) +
    joinSections([
      unreachedText(result.unreached ?? [], view.style) + paragraph(summary, view.style),
      rows.length === 0 ? '' : renderTable(COLUMNS, rows, view.style),
      results.map((copy) => detailsText(copy, run)).join(''),
      caveatsText(result, run) +
        sizesText(result, view.style) +
        (result.run ? undoText(result.run) : '') +
        nextText(result, run),
    ])
  );
}

const SHOWN_OUTCOMES = [...SEAL_OUTCOMES, 'unknown'] as const;

/** A copy that loses only a torn or blank tail is `fenced` in JSON. The text calls every cut a truncation. */
function shownOutcome({
  outcome,
  cut,
  outcomeUnknown,
}: SealResult): (typeof SHOWN_OUTCOMES)[number] {
  if (outcomeUnknown) return 'unknown';
  return outcome === 'fenced' && cut ? 'trimmed' : outcome;
}

function rowOf(copy: SealResult, { applied, style }: ChangeView): Row {
  const { outcome, heldRecords, droppedRecords, droppedBytes } = copy;
  return [
    copyName(copy),
    { text: outcomeLabel(shownOutcome(copy), applied), paint: painter(outcome, style) },
    numberOr('?', heldRecords),
    numberOr('?', droppedRecords),
    numberOr('?', droppedBytes),
  ];
}

const DROP_ROT = 'diagnose reports rot as an overrun. To truncate it, add --drop-rot.';

function detailsText(copy: SealResult, { applied, style }: ChangeView): string {
  const { outcome, reason } = copy;
  const lines = truncationLines(copy, applied && SETTLED_OUTCOMES.includes(outcome));
  if (reason !== null) lines.push(`${outcomeLabel(outcome, applied)}: ${reason}.`);
  if (outcome === 'confirmed')
    lines.push(`Rot after the seal ${applied ? 'was' : 'would be'} kept. ${DROP_ROT}`);
  if (!SETTLED_OUTCOMES.includes(outcome) && copy.fenced && copy.changedFiles > 0)
    lines.push(`The copy ${applied ? 'was' : 'would be'} fenced against appends.`);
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

function caveatsText(result: SettleResult, { style, quarantineDisabled }: ChangeView): string {
  const isUnprotected = quarantineDisabled && result.results.some(({ cut }) => cut);
  return (
    unownedText(result, style) +
    (isUnprotected ? paragraph(noBackupWarning('the truncated data'), style) : '') +
    unresolvedText(result, style)
  );
}

/** Outcomes that need --apply to take effect. The other outcomes are findings. */
const SETTLED_OUTCOMES: readonly SealOutcome[] = ['trimmed', 'fenced', 'confirmed'];

function emptyBatchLine(result: SettleResult, { call }: RunView): string {
  const { measured, remaining, skippedOverruns } = result;
  if (remaining > 0)
    return `Nothing to settle in this batch. ${measured === null ? 'Outside it' : 'Before --after'}, ${count(remaining, 'copy is', 'copies are')} not settled.`;
  if (skippedOverruns > 0 || measuredNothing(result)) return 'Nothing can be settled yet.';
  if (doubtsMetadata(result)) return 'Nothing can be settled with this metadata.';
  if (!measured || result.confirmedCopies) return 'Nothing to settle.';
  // Copies in inventories are measured, but their overruns are not part of the result.
  if (hasOption(call, '--inventory')) return 'Nothing to settle on the given nodes.';
  return `Nothing to settle: ${count(measured, 'copy', 'copies')} compared with the sealed size, none overrun.`;
}

function summaryLine(result: SettleResult, view: ChangeView): string {
  const { results, remaining, isLast } = result;
  const shown = countsOf(SHOWN_OUTCOMES, results.map(shownOutcome));
  const outcomes = outcomesText(SHOWN_OUTCOMES, SETTLED_OUTCOMES, shown, view);
  const head = `${count(results.length, 'copy', 'copies')}${outcomes}`;
  if (remaining === 0) return `${head}.${hasOption(view.call, '--after') ? ` ${LAST_BATCH}` : ''}`;
  const earlier = `${result.measured === null ? 'Outside it' : 'Before --after'}, ${count(remaining, 'copy is', 'copies are')} not settled.`;
  return isLast
    ? `${head}. ${LAST_BATCH} ${earlier}`
    : `${head}. ${count(remaining, 'other copy is', 'other copies are')} not settled yet.`;
}

const LAST_BATCH = 'This is the last batch.';

function unownedText({ unowned, results, applied }: SettleResult, style: Style): string {
  const truncatedSegments = new Set(
    results.flatMap(({ droppedRecords, segment }) => (droppedRecords ? segment : [])),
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

function nextText(result: SettleResult, view: ChangeView): string {
  const { applied, results, measured, remaining, nextAfter, isLast } = result;
  const { call, style, willPrompt } = view;
  if (willPrompt) return '';
  const wait = waitText(result.errors, view);
  if (wait !== null) return wait;
  const hasNextBatch = remaining > 0 && !isLast && nextAfter !== null;
  if (!applied && results.some(({ changedFiles }) => changedFiles > 0))
    return applyText(view, true, result.errors);
  if (!hasNextBatch) return beforeStartText(view);
  return measured === null
    ? `For the next batch, plan again with --no-wrap --after ${shellWord(nextAfter)}.\n`
    : suggestCommand('Next batch', nextBatchLine(call, nextAfter), style);
}

/** Warns that copies matching the sealed size were not read. */
function sizesText({ measured, results }: SettleResult, style: Style): string {
  if (measured === null || measured <= results.length) return '';
  const which = results.length === 0 ? '' : ' for the other copies';
  const text = `Only sizes were checked${which}: a copy of the correct size can still be corrupt.`;
  return paragraph(text, style);
}

/** Lists the problems that this run could not address and that still need attention. */
function unresolvedText(result: SettleResult, style: Style): string {
  const { shortCopies, orphanedFences, elsewhere } = result;
  let text = '';
  const findings: string[] = [];
  if (shortCopies) findings.push(count(shortCopies, 'short copy', 'short copies'));
  if (orphanedFences) findings.push(count(orphanedFences, 'orphaned fence'));
  if (findings.length > 0)
    text += paragraph(`Found ${sentenceList(findings)}, which settle cannot fix.`, style);
  if (result.confirmedCopies)
    text += paragraph(
      `${count(result.confirmedCopies, 'confirmed copy keeps', 'confirmed copies keep')} bytes after the seal. ${DROP_ROT}`,
      style,
    );
  text += skippedText(result, style);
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
