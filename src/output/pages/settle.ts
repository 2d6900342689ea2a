import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { offsetsText } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { safeText, shellWord } from '../../basics/safe-text.js';
import { copyName } from '../../control-plane/copy-key.js';
import type { CopyResult } from '../../operations/settle/copy-result.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { nextBatchLine } from '../command-line.js';
import { outcomeLabel } from '../labels.js';
import type { ChangeView } from '../page.js';
import { joinSections, paragraph, paragraphs, suggestCommand } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { COPY_COLUMN, renderTable, type Column, type Row } from '../table.js';
import { count, number, numberOr, sentenceList } from '../words.js';
import { applyText, beforeStartText, noBackupWarning, waitText } from './change-lines.js';
import {
  SEAL_COLUMNS,
  confirmedSentences,
  nothingMeasuredSentences,
  renderOtherCopies,
  singleRunText,
  skippedSentences,
  unreachedText,
} from './seal-lines.js';
import {
  diagnosingPeersText,
  findingSentences,
  hiddenOverrunRows,
  missingInputText,
  type BatchView,
} from './batch-findings.js';
import { possiblyExpiredSentences } from '../expiry-text.js';
import { shortened } from '../long-lists.js';
import { isSettled, settleVerdict, shownOutcome } from './settle-verdict.js';

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  ...SEAL_COLUMNS,
  { group: 'REMOVED', head: 'RECORDS', align: 'right' },
  { group: 'REMOVED', head: 'BYTES', align: 'right' },
];

/** Text output of `settle`. */
export function renderSettling(result: SettleResult, runView: BatchView): string {
  const view = { ...runView, applied: result.applied };
  const rows = result.results.map((copy) => rowOf(copy, view));
  const outcomes = rows.length > 0 ? renderTable(COLUMNS, rows, view.style) : '';
  return renderResult(
    {
      verdict: settleVerdict(result, view),
      rows: joinSections([outcomes, renderUnresolved(result, view.style)]),
      exceptions: exceptionsText(result, view),
      undo: result.run,
      next: nextText(result, view),
    },
    view,
  );
}

const FINDING_LABELS = {
  short: 'short',
  orphaned_fence: 'orphaned fence',
  overrun: 'overrun, skipped',
};

function renderUnresolved(result: SettleResult, style: Style): string {
  const { unresolvedCopies = [] } = result;
  const others = unresolvedCopies.map((copy) => ({ ...copy, state: FINDING_LABELS[copy.finding] }));
  return renderOtherCopies([...hiddenOverrunRows(result), ...others], style);
}

function rowOf(copy: CopyResult, { applied, style }: ChangeView): Row {
  const { outcome, droppedRecords, droppedBytes } = copy;
  const { green, yellow, red } = style.chalk;
  const paint = isSettled(copy) ? green : outcome === 'short' || outcome === 'stale' ? yellow : red;
  return [
    copyName(copy),
    { text: outcomeLabel(shownOutcome(copy), applied), paint },
    String(copy.startOffset),
    String(copy.endOffset),
    numberOr('?', droppedRecords),
    numberOr('?', droppedBytes),
  ];
}

function exceptionsText(result: SettleResult, view: ChangeView): string {
  const { results, confirmedCopies = 0 } = result;
  const { style, quarantineDisabled } = view;
  const isUnprotected = quarantineDisabled && results.some(({ cut }) => cut);
  return (
    paragraphs(possiblyExpiredSentences(result), style) +
    unreachedText(result.unreached ?? [], style) +
    unownedText(result, style) +
    paragraphs(
      [
        ...(isUnprotected ? [noBackupWarning('the truncated data')] : []),
        ...keptRotSentences(result),
        ...reasonSentences(result, view),
        ...nothingMeasuredSentences(result),
        ...confirmedSentences(confirmedCopies),
        ...findingSentences(result, view.call),
        ...skippedSentences(result, view.call),
        ...elsewhereSentences(result),
        ...sizesSentences(result),
        ...runningSentences(result),
      ],
      style,
    )
  );
}

function keptRotSentences({ results }: SettleResult): string[] {
  const names = results.filter(({ outcome }) => outcome === 'confirmed').map(copyName);
  if (names.length === 0) return [];
  const subject =
    names.length === 1
      ? `${sentenceList(names)} keeps`
      : `${number(names.length)} copies of this batch keep`;
  return [`${subject} rot after the seal. To truncate it, add --drop-rot.`];
}

function reasonSentences({ results }: SettleResult, view: ChangeView): string[] {
  const explained = results.filter(
    ({ outcome, reason }) => outcome !== 'confirmed' && reason !== null,
  );
  // After a change, another run may no longer select these copies.
  if (view.applied) return explained.map((copy) => reasonSentence(copy, view));
  const { shown, rest } = shortened(explained, 'such copies', shownOutcome);
  return [...shown.map((copy) => reasonSentence(copy, view)), ...rest];
}

function reasonSentence(copy: CopyResult, { applied }: ChangeView): string {
  const { reason, fenced, changedFiles, cut } = copy;
  const effect = `The copy ${applied ? 'was' : 'would be'} fenced, ${cut ? 'and its tail truncated' : 'but not truncated'}.`;
  return `${copyName(copy)}: ${reason}.${fenced && changedFiles > 0 ? ` ${effect}` : ''}`;
}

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
    'other segment has them. Check that the metadata is current.';
  return paragraph(text, style);
}

function runningSentences({ runningNodes }: SettleResult): string[] {
  if (!runningNodes) return [];
  const [verb, owner] = runningNodes.length === 1 ? ['is', 'its'] : ['are', 'their'];
  return [
    `${sentenceList(runningNodes)} ${verb} running, so --apply would refuse ${owner} copies. ${BEFORE_A_STOP}.`,
  ];
}

function elsewhereSentences({ elsewhere }: SettleResult): string[] {
  if (elsewhere.length === 0) return [];
  const total = sumOf(elsewhere, (node) => node.copies);
  const nodes = elsewhere.map((node) => `${number(node.copies)} on ${node.replica}`);
  return [
    `${count(total, 'planned copy is on a node that was', 'planned copies are on nodes that were')} not given: ` +
      `${sentenceList(nodes)}. Settle them on their hosts.`,
  ];
}

function sizesSentences({ measured, results, run, remaining }: SettleResult): string[] {
  // The last change ends with its undo and the command that verifies every copy.
  if (measured === null || measured <= results.length || (run && remaining === 0)) return [];
  return [
    results.length === 0
      ? 'The copies were checked by size only, so they can still be corrupt.'
      : 'Copies without an overrun were checked by size only, so they can be corrupt.',
  ];
}

function nextText(result: SettleResult, view: ChangeView & BatchView): string {
  const { applied, results, measured, remaining, nextAfter, isLast } = result;
  const { call, style } = view;
  const wait = waitText(result.errors, view);
  if (wait !== null) return wait;
  const missingInput = missingInputText(result, view);
  const hasNext = remaining > 0 && !isLast && nextAfter !== null;
  const singleRun = hasNext ? singleRunText(view) : '';
  if (!applied && results.some(({ changedFiles }) => changedFiles > 0))
    return missingInput + singleRun + applyText(view, true, result.errors);
  if (!hasNext)
    return (
      missingInput || diagnosingPeersText(result, view) || beforeStartText(view, result.errors)
    );
  const nextBatch =
    measured === null
      ? `For the next batch, plan again with --no-wrap --after ${shellWord(nextAfter)}.\n`
      : suggestCommand('Next batch', nextBatchLine(call, nextAfter), style);
  return singleRun + nextBatch;
}
