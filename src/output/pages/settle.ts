/* The text output of `settle`. */
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { offsetsText, namesText } from '../../basics/counting.js';
import { sumOf } from '../../basics/lists.js';
import { safeText, shellWord } from '../../basics/safe-text.js';
import { copyName } from '../../control-plane/copy-key.js';
import type { Advised } from '../../engine/runtime/problem.js';
import type { CopyResult } from '../../operations/settle/copy-result.js';
import type { SettleResult } from '../../operations/settle/settle.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { hasOption, type CommandCall } from '../../policy/commands/command-call.js';
import { diagnosisAfterCall, planOutFor } from '../../policy/commands/diagnose-call.js';
import { nextBatchCall } from '../../policy/commands/next-calls.js';
import { isMajorityReason } from '../../policy/metadata/staleness.js';
import { outcomeLabel } from '../labels.js';
import type { ChangeView } from '../page.js';
import { joinSections, paragraph, separateParagraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import type { Style } from '../style.js';
import { COPY_COLUMN, renderTable, type Column, type Row } from '../table.js';
import { count, number, numberOr, sentenceList } from '../words.js';
import { noBackupWarning } from './change-lines.js';
import {
  DROP_ROT_OFFER,
  LAST_BATCH,
  SEAL_COLUMNS,
  SIZE_ONLY,
  SKIPPED_OVERRUN,
  confirmedSentences,
  copies,
  cursorSentence,
  nothingMeasuredSentences,
  renderOtherCopies,
  skippedSentences,
  unreachedText,
} from './seal-lines.js';
import {
  awaitsNodes,
  beforeStartWarnings,
  diagnosingPeers,
  endsWithRemedy,
  findingSentences,
  hiddenOverrunRows,
  missingInput,
  type BatchView,
} from './batch-findings.js';
import { possiblyExpiredSentences } from '../expiry-text.js';
import { shortened } from '../long-lists.js';
import { confirmedLossText, type HostsView } from './confirmed-loss.js';
import { applyingOffers, beforeStart, waitingOffers, undoOf } from './follow-ups.js';
import { isSettled, settleVerdict, shownOutcome } from './settle-verdict.js';

const COLUMNS: readonly Column[] = [
  COPY_COLUMN,
  { head: 'OUTCOME' },
  ...SEAL_COLUMNS,
  { group: 'REMOVED', head: 'RECORDS', align: 'right' },
  { group: 'REMOVED', head: 'BYTES', align: 'right' },
];

interface SettlingView extends BatchView, HostsView {
  /** Only the batch has seals: the call has no metadata, and the volumes have no Raft state. */
  readonly lacksMetadata?: boolean;
}

type SettleView = ChangeView & SettlingView;

export function renderSettling(result: SettleResult, runView: SettlingView): string {
  const view = { ...runView, applied: result.applied };
  return renderResult(
    {
      verdict: settleVerdict(result, view),
      hasChanges: changingCopies(result).length > 0,
      rows: joinSections([renderBatch(result, view), renderUnresolved(result, view.style)]),
      exceptions: exceptionsOf(result, view),
      undo: undoOf(result.run),
      errors: [...result.errors, ...result.results.flatMap(({ error }) => error ?? [])],
      next: nextSteps(result, view),
    },
    view,
  );
}

/** The copies whose files have changed, or would change. */
export function changingCopies({ results }: SettleResult): CopyResult[] {
  return results.filter(({ changedFiles }) => changedFiles > 0);
}

function renderBatch(result: SettleResult, view: ChangeView): string {
  const { results, remaining, isLast } = result;
  if (results.length === 0) return '';

  const rows = results.map((copy) => rowOf(copy, view));
  const table = renderTable(COLUMNS, rows, view.style);

  const isOneOfSeveral = remaining > 0 || hasOption(view.call, '--after');
  return isLast && isOneOfSeveral ? table + paragraph(LAST_BATCH, view.style) : table;
}

const FINDING_LABELS = {
  short: 'short',
  orphaned_fence: 'orphaned fence',
  overrun: SKIPPED_OVERRUN,
};

function renderUnresolved(result: SettleResult, style: Style): string {
  const { unresolvedCopies = [] } = result;
  const others = unresolvedCopies.map((copy) => ({ ...copy, state: FINDING_LABELS[copy.finding] }));
  return renderOtherCopies([...hiddenOverrunRows(result), ...others], style);
}

function rowOf(copy: CopyResult, { applied, style }: ChangeView): Row {
  const { outcome, droppedRecords, droppedBytes } = copy;
  const { green, yellow, red } = style.chalk;
  const unsettledPaint = outcome === 'short' || outcome === 'stale' ? yellow : red;
  const paint = isSettled(copy) ? green : unsettledPaint;
  return [
    copyName(copy),
    { text: outcomeLabel(shownOutcome(copy), applied), paint },
    String(copy.startOffset),
    String(copy.endOffset),
    numberOr('?', droppedRecords),
    numberOr('?', droppedBytes),
  ];
}

function exceptionsOf(result: SettleResult, view: SettleView): string[] {
  const { style, call, quarantineDisabled } = view;
  const losses = [
    ...separateParagraphs(possiblyExpiredSentences(result), style),
    unreachedText(result.unreached, style),
    unownedText(result, style),
  ];

  const isUnprotected = quarantineDisabled && result.results.some(({ cut }) => cut);
  const sentences = isUnprotected ? [noBackupWarning('the truncated data')] : [];
  sentences.push(
    ...reasonSentences(result, view),
    ...nothingMeasuredSentences(result),
    ...sealSentences(result, view),
    ...skippedSentences(result, call),
    ...blankTailSentences(result),
    ...elsewhereSentences(result),
    ...runningSentences(result),
    ...keptRotSentences(result),
  );
  return [...losses, ...separateParagraphs(sentences, style), confirmedLossText(result, view)];
}

/** The findings. The refusal of a seal follows on stderr with its advice, so one sentence replaces that warning. */
function sealSentences(result: SettleResult, { call }: SettleView): string[] {
  const refused = result.results.filter(({ error }) => error && awaitsConfirmation(error));
  const segments = new Set(refused.map(({ segment }) => segment));
  const exceededSeals = result.exceededSeals?.filter((one) => !segments.has(one));
  const findings = findingSentences({ ...result, exceededSeals }, call);
  if (segments.size === 0) return findings;

  const names = namesText([...segments]);
  return [
    `Kept the records beyond the seal of ${names}, which may have been acknowledged.`,
    ...findings,
  ];
}

function awaitsConfirmation(error: Advised): boolean {
  return isMajorityReason(error.advice?.wayOut);
}

function keptRotSentences({ results, confirmedCopies = 0 }: SettleResult): string[] {
  const names = results.filter(({ outcome }) => outcome === 'confirmed').map(copyName);
  const sentences: string[] = [];
  if (names.length === 1) sentences.push(`${sentenceList(names)} keeps rot after the seal.`);
  if (names.length > 1)
    sentences.push(`${number(names.length)} copies of this batch keep rot after the seal.`);
  sentences.push(...confirmedSentences(confirmedCopies));

  return sentences.length > 0 ? [...sentences, DROP_ROT_OFFER] : [];
}

function blankTailSentences({ blankTails = [] }: SettleResult): string[] {
  if (blankTails.length === 0) return [];
  return [
    `Skipped the blank space of ${copies(blankTails.length)} on running nodes, which is harmless.`,
  ];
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

/** Chooses the one next step. Its own result leads to any other. */
function nextSteps(result: SettleResult, view: SettleView): Candidate[] {
  const waiting = waitingOffers(result.errors);
  if (waiting) return waiting;

  const cursor = nextCursor(result);
  const errors = [...result.errors, ...result.results.flatMap(({ error }) => error ?? [])];
  const isPending = !result.applied && changingCopies(result).length > 0;

  // A seal that awaits confirmation does not hold up the work on other segments.
  const hasOtherWork = isPending || cursor !== null;
  const blocking = hasOtherWork ? errors.filter((error) => !awaitsConfirmation(error)) : errors;
  if (endsWithRemedy(blocking) || mustResume(result)) {
    // That advice follows this text. The cursor lets the operator pass copies that keep failing.
    const passing = cursor === null ? [] : [offer(cursorSentence(cursor))];
    return [...passing, ...beforeStartWarnings(errors)];
  }

  if (isPending) return pendingChanges(result, view);
  if (cursor !== null) return nextBatch(result, cursor, view);

  const missing = missingInput(result, view);
  return missing ? [missing] : verifying(result, view);
}

/** Returns `null` if no batch follows. */
function nextCursor({ remaining, isLast, nextAfter }: SettleResult): string | null {
  return remaining > 0 && !isLast ? nextAfter : null;
}

/** Whether a system error has interrupted the changes. `confirmAndRun` then says how to resume. */
function mustResume(result: SettleResult): boolean {
  const hasWritten = result.run !== undefined || changingCopies(result).length > 0;
  const hasFailed =
    result.results.some(({ outcome }) => outcome === 'failed') ||
    result.errors.some(({ exitCode }) => exitCode === 3);
  return result.applied && hasWritten && hasFailed;
}

function pendingChanges(result: SettleResult, view: SettleView): Candidate[] {
  const { call } = view;
  const missing = awaitsNodes(result, call) && missingInput(result, view);
  if (missing) return [missing];

  // --apply would refuse every copy, and only a diagnosis tells anyone to stop a node.
  const { runningNodes = [] } = result;
  if (changingCopies(result).every(({ replica }) => runningNodes.includes(replica)))
    return [offer('To diagnose the cluster:', diagnosisAfterCall(call))];

  return applyingOffers(view, true, result.errors);
}

const SINGLE_RUN = 'Each batch reads the entire cluster again. To avoid that, add --all.';

function nextBatch(result: SettleResult, cursor: string, { call }: SettleView): Candidate[] {
  const isSavedBatch = result.measured === null;
  if (isSavedBatch)
    return [offer(`For the next batch, plan again with --no-wrap --after ${shellWord(cursor)}.`)];

  const step = offer('Next batch:', nextBatchCall(call, cursor));
  const isFirstBatch = !hasOption(call, '--after');
  return isFirstBatch ? [offer(SINGLE_RUN), step] : [step];
}

function verifying(result: SettleResult, view: SettleView): Candidate[] {
  const { call, lacksMetadata } = view;
  const step = lacksMetadata
    ? withBatchSnapshot(call)
    : (diagnosingPeers(result, view) ?? beforeStart(call, result.errors));

  // An empty batch can pass for a healthy cluster, although no record was read.
  const hasReadOnlySizes = Boolean(result.measured) && result.results.length === 0;
  return hasReadOnlySizes ? [offer(SIZE_ONLY), step] : [step];
}

/** Without any metadata, a diagnosis would take the Raft state for lost, and offer a salvage. */
function withBatchSnapshot(call: CommandCall): Candidate {
  const additions = [{ flag: '--metadata', value: 'FILE' }, planOutFor(call)];
  return offer(
    'Before you start a stopped node, check for remaining problems. Replace FILE with the snapshot of the batch, and add the volumes of any other nodes:',
    diagnosisAfterCall(call, additions),
  );
}
