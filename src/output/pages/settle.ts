import { offsetsText } from '../../basics/counting.js';
import { groupBy, sumOf } from '../../basics/lists.js';
import { safeText, shellWord } from '../../basics/safe-text.js';
import { copyName } from '../../control-plane/copy-key.js';
import type { SealResult } from '../../operations/settle/seal-result.js';
import { settleExitCodes } from '../../operations/settle/settle-exit.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { hasOption } from '../../policy/common/command-call.js';
import type { SealOutcome } from '../../policy/seal/seal-decision.js';
import { nextBatchLine } from '../command-line.js';
import { outcomeLabel } from '../labels.js';
import type { ChangeView } from '../page.js';
import { paragraph, paragraphs, suggestCommand } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { COPY_COLUMN, renderTable, type Column, type Row } from '../table.js';
import { count, number, numberOr, sentenceList, upperFirst } from '../words.js';
import { applyText, beforeStartText, noBackupWarning, waitText } from './change-lines.js';
import {
  LAST_BATCH,
  SEAL_COLUMNS,
  confirmedSentences,
  nothingMeasuredSentences,
  renderCopyTable,
  singleRunText,
  skippedSentences,
  unreachedText,
} from './seal-lines.js';
import {
  diagnosingPeersText,
  findingSentences,
  missingInputText,
  unverifiedSentences,
  type BatchView,
} from './batch-findings.js';
import { possiblyExpiredSentences } from '../expiry-text.js';

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  ...SEAL_COLUMNS,
  { group: 'REMOVED', head: 'OFFSETS' },
  { group: 'REMOVED', head: 'RECORDS', align: 'right' },
  { group: 'REMOVED', head: 'BYTES', align: 'right' },
];

/** The other outcomes are findings. */
const SETTLED_OUTCOMES: readonly SealOutcome[] = ['trimmed', 'fenced', 'confirmed'];

const isSettled = ({ outcome }: SealResult): boolean => SETTLED_OUTCOMES.includes(outcome);
const copies = (amount: number): string => count(amount, 'copy', 'copies');

/** Text output of `settle`. */
export function renderSettling(result: SettleResult, runView: BatchView): string {
  const view = { ...runView, applied: result.applied };
  const rows = result.results.map((copy) => rowOf(copy, view));
  const outcomes = rows.length > 0 ? [renderTable(COLUMNS, rows, view.style)] : [];
  return renderResult(
    {
      verdict: [changesSentence(result, view), ...remainderSentences(result, view)].join(' '),
      rows: [...outcomes, ...unresolvedTables(result, view.style)].join('\n'),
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

function unresolvedTables({ unresolvedCopies }: SettleResult, style: Style): string[] {
  if (!unresolvedCopies) return [];
  const rows = unresolvedCopies.map((copy): Row => [
    copyName(copy),
    { text: FINDING_LABELS[copy.finding], paint: style.chalk.red },
  ]);
  return [renderCopyTable([COPY_COLUMN, { head: 'STATE' }], rows, style)];
}

/** The text names the effect on the files: every cut is a truncation, and a confirmation is a fence. */
function shownOutcome(copy: SealResult): string {
  if (copy.outcomeUnknown) return 'unknown';
  if (isSettled(copy))
    return copy.changedFiles === 0 ? 'unchanged' : copy.cut ? 'trimmed' : 'fenced';
  return copy.outcome === 'damaged' && isSizeMismatch(copy) ? 'size mismatch' : copy.outcome;
}

/** The records may be intact, and the sealed size wrong. */
function isSizeMismatch({
  heldRecords,
  startOffset,
  endOffset,
  changedFiles,
}: SealResult): boolean {
  return changedFiles === 0 && heldRecords !== null && heldRecords >= endOffset - startOffset;
}

function rowOf(copy: SealResult, { applied, style }: ChangeView): Row {
  const { outcome, droppedRecords, droppedBytes } = copy;
  const { green, yellow, red } = style.chalk;
  const paint = isSettled(copy) ? green : outcome === 'short' || outcome === 'stale' ? yellow : red;
  return [
    copyName(copy),
    { text: outcomeLabel(shownOutcome(copy), applied), paint },
    String(copy.startOffset),
    String(copy.endOffset),
    removedOffsets(copy),
    numberOr('?', droppedRecords),
    numberOr('?', droppedBytes),
  ];
}

/**
 * Gives no last offset: an overrun can contain corrupt records, so the count of intact records does
 * not determine it. A short copy loses only a blank or torn tail.
 */
function removedOffsets(copy: SealResult): string {
  if (copy.droppedRecords === null) return '?';
  return copy.cut && isSettled(copy) ? `from ${copy.endOffset}` : 'none';
}

const NOT_COMPARED = 'No copy was compared with a sealed size.';

function changesSentence(result: SettleResult, { applied, call }: ChangeView): string {
  const { trimmed = [], fenced = [] } = Object.fromEntries(groupBy(result.results, shownOutcome));
  const records = sumOf(trimmed, ({ droppedRecords }) => Number(droppedRecords));
  const [truncate, fence] = applied ? ['truncated', 'fenced'] : ['truncate', 'fence'];
  const changes = [
    ...(trimmed.length > 0
      ? [`${truncate} ${copies(trimmed.length)} (${count(records, 'intact record')})`]
      : []),
    ...(fenced.length > 0 ? [`${fence} ${copies(fenced.length)}`] : []),
  ].join(' and ');
  if (changes !== '') return applied ? `${upperFirst(changes)}.` : `Would ${changes}.`;
  if (result.results.some(({ outcomeUnknown }) => outcomeUnknown))
    return 'No copy is known to be settled.';
  if (nothingMeasuredSentences(result).length > 0) return NOT_COMPARED;
  if (settleExitCodes(result).some((code) => code !== 0))
    return `No copy ${applied ? 'was' : 'would be'} settled.`;
  if (result.measured === 0 && result.leftovers) return NOT_COMPARED;
  // Copies in inventories are measured, but their overruns are not part of the result.
  if (hasOption(call, '--inventory')) return 'Nothing to settle on the given nodes.';
  if (!result.measured || result.confirmedCopies) return 'Nothing to settle.';
  return `Nothing to settle: ${copies(result.measured)} compared with the sealed size, none overrun.`;
}

/** Everything that makes the exit code non-zero, besides the changes of a dry run, and any fenced followers. */
function remainderSentences(result: SettleResult, { call }: ChangeView): string[] {
  const { results, remaining, isLast, measured, errors, fencedFollowers, blankTails = [] } = result;
  const { unresolvedCopies = [] } = result;
  const open = results.filter((copy) => !isSettled(copy)).length + unresolvedCopies.length;
  const endsLoop = isLast && (remaining > 0 || hasOption(call, '--after')) && results.length > 0;
  const place = !isLast ? '' : measured === null ? ' outside it' : ' before --after';
  return [
    ...(open > 0 ? [`${count(open, 'copy needs', 'copies need')} attention.`] : []),
    ...(blankTails.length > 0
      ? [
          `Skipped the blank space of ${copies(blankTails.length)} on running nodes, which the server trims later.`,
        ]
      : []),
    ...unverifiedSentences(result),
    ...(fencedFollowers ? [`Found ${count(fencedFollowers.length, 'fenced follower')}.`] : []),
    ...(endsLoop ? [LAST_BATCH] : []),
    ...(remaining > 0
      ? [
          `${count(remaining, 'other copy', 'other copies')}${results.length > 0 ? place : ''} ${remaining === 1 ? 'is' : 'are'} not settled yet.`,
        ]
      : []),
    ...(errors.length > 0 ? [`See the ${errors.length === 1 ? 'error' : 'errors'} below.`] : []),
  ];
}

/** The skipped overruns that the server does not remove by itself. */
function openOverruns({ skippedOverruns, blankTails = [] }: SettleResult): number {
  return skippedOverruns - blankTails.length;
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
        ...results.flatMap((copy) => copySentences(copy, view)),
        ...nothingMeasuredSentences(result),
        ...confirmedSentences(confirmedCopies),
        ...unfixableSentences(result),
        ...findingSentences(result, view.call),
        ...skippedSentences({ ...result, skippedOverruns: openOverruns(result) }, view.call),
        ...elsewhereSentences(result),
        ...sizesSentences(result),
        ...runningSentences(result),
      ],
      style,
    )
  );
}

function copySentences(copy: SealResult, { applied }: ChangeView): string[] {
  const { outcome, reason, fenced, changedFiles, cut } = copy;
  if (outcome === 'confirmed')
    return [`${copyName(copy)} keeps rot after the seal. To truncate it, add --drop-rot.`];
  if (reason === null) return [];
  const effect = `The copy ${applied ? 'was' : 'would be'} fenced, ${cut ? 'and its tail truncated' : 'but not truncated'}.`;
  return [`${copyName(copy)}: ${reason}.${fenced && changedFiles > 0 ? ` ${effect}` : ''}`];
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

function unfixableSentences({ shortCopies, orphanedFences }: SettleResult): string[] {
  const findings = [
    ...(shortCopies ? [count(shortCopies, 'short copy', 'short copies')] : []),
    ...(orphanedFences ? [count(orphanedFences, 'orphaned fence')] : []),
  ];
  return findings.length > 0 ? [`Found ${sentenceList(findings)}, which settle cannot fix.`] : [];
}

function runningSentences({ runningNodes }: SettleResult): string[] {
  if (!runningNodes) return [];
  const [verb, nodes] = runningNodes.length === 1 ? ['is', 'that node'] : ['are', 'those nodes'];
  return [
    `${sentenceList(runningNodes)} ${verb} running, so --apply would refuse until you stop ${nodes}.`,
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
  const singleRun = hasNext && !hasOption(call, '--all') ? singleRunText(view) : '';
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
