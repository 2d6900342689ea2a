import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { SettleAnswer } from '../../operations/settle/settle.js';
import { offsetsText } from '../../basics/counting.js';
import { SEAL_OUTCOMES, type SealOutcome } from '../../policy/seal/seal-decision.js';
import {
  checkingLine,
  nextBatchLine,
  readingLine,
  METADATA_LINE,
  restoringLine,
} from '../command-line.js';
import type { RunView, ChangeView } from '../page.js';
import { paragraph, proposal } from '../prose.js';
import {
  applyText,
  beforeStartText,
  dryRunHead,
  goneForGood,
  outcomesText,
  PASTED_ENTRIES,
} from './change-lines.js';
import { unreachedText } from './seal-lines.js';
import { safeText } from '../safe-text.js';
import { type Style } from '../style.js';
import { count, number, sentenceList, shellWord } from '../words.js';

/** How a settling ended: what it came to, what it leaves to others, and how to go on, to undo it, to check it. */
export function renderSettlingClosing(answer: SettleAnswer, view: ChangeView): string {
  const { applied, results } = answer;
  const { style, asks, keepsNothing } = view;
  const isDue = results.some(({ changedFiles }) => changedFiles > 0);
  const hasCut = results.some(({ cut }) => cut);
  const summary = results.length === 0 ? 'Nothing to settle.' : summaryLine(answer, view);
  const warning = hasCut && keepsNothing && !applied ? ` ${goneForGood('the cut')}` : '';
  let text =
    unreachedText(answer.unreached ?? [], style) +
    unownedText(answer, style) +
    paragraph(`${summary}${warning}`, style) +
    leftText(answer, view);
  if (!asks && (!applied || answer.remaining > 0)) text += sizesText(answer, view);
  if (!applied) return text + applyText(view, isDue);
  const entries = results.flatMap(({ quarantine }) => quarantine ?? []);
  text += undoText(hasCut ? 'cut' : 'replaced', entries, view);
  if (isDue) text += proposal('To check it', checkingLine(view.call), style);
  return text + nextText(answer, view);
}

/** What a dry run only announces; the other outcomes are what was found, whether or not it is applied. */
export const SETTLED_OUTCOMES: readonly SealOutcome[] = ['trimmed', 'fenced', 'confirmed'];

function summaryLine({ results, remaining, summary }: SettleAnswer, view: ChangeView): string {
  const head = dryRunHead(view, ':') + count(results.length, 'copy', 'copies');
  const restText =
    remaining > 0 ? `; ${count(remaining, 'copy is', 'copies are')} left for a later batch` : '';
  return `${head}${outcomesText(SEAL_OUTCOMES, SETTLED_OUTCOMES, summary, view)}${restText}.`;
}

function unownedText({ unowned, results, applied }: SettleAnswer, style: Style): string {
  const cutSegments = new Set(
    results.flatMap(({ outcome, segment }) => (outcome === 'trimmed' ? segment : [])),
  );
  const places = unowned
    .filter(({ segment }) => cutSegments.has(segment))
    .map((gap) => `${offsetsText(gap)}, behind ${safeText(gap.segment)}`);
  if (places.length === 0) return '';
  const text =
    `WARNING: in no segment of the metadata: ${places.join('; ')}. The records there ${applied ? 'were' : 'would be'} cut, and no ` +
    'other segment has them. See that the metadata is right';
  return proposal(text, METADATA_LINE, style);
}

function nextText({ measured, remaining, nextAfter }: SettleAnswer, view: RunView): string {
  if (remaining === 0) return beforeStartText(view);
  if (nextAfter === null) return '';
  return measured === null
    ? `For the next batch, plan again with --after ${shellWord(nextAfter)}.\n`
    : proposal('The next batch', nextBatchLine(view.call, nextAfter), view.style);
}

/** Copies of the recorded size are not even opened. */
function sizesText({ measured, results }: SettleAnswer, { call, style }: RunView): string {
  if (measured === null || measured <= results.length) return '';
  const which = results.length === 0 ? 'Of the copies' : 'Of the other copies';
  const text = `${which} only the sizes were looked at: one of the recorded size can be damaged. To read the records`;
  return proposal(text, readingLine(call), style);
}

/** What this run had nothing to do with, and does not end well without. */
function leftText(
  { waiting, shortCopies, orphanedFences, elsewhere }: SettleAnswer,
  { call, style }: RunView,
): string {
  let text = '';
  const findings: string[] = [];
  if (shortCopies) findings.push(count(shortCopies, 'short copy', 'short copies'));
  if (orphanedFences) findings.push(count(orphanedFences, 'orphaned fence'));
  if (findings.length > 0) {
    const line = `Found ${sentenceList(findings)}, which settling does not help. What they need`;
    text += proposal(line, checkingLine(call), style);
  }
  if (waiting > 0) {
    const segments = count(waiting, 'segment waits', 'segments wait');
    const line = `${segments} for a replica whose node is not given: give it, or add --partial.`;
    text += paragraph(line, style);
  }
  if (elsewhere.length > 0) {
    const total = sumOf(elsewhere, ({ copies }) => copies);
    const nodes = elsewhere.map(({ replica, copies }) => `${number(copies)} on ${replica}`);
    const line =
      `${count(total, 'copy of the plan is on a node that is', 'copies of the plan are on nodes that are')} not given: ` +
      `${safeText(sentenceList(nodes))}. Settle them on their hosts.`;
    text += paragraph(line, style);
  }
  return text;
}

/** Where the quarantine's new entries are, and how to put them back; nothing if there is none. */
function undoText(
  change: 'cut' | 'replaced',
  entries: readonly string[],
  { style, call }: RunView,
): string {
  const [first] = entries;
  if (first === undefined) return '';
  const place = `What was ${change} is kept in ${safeText(dirname(first))}`;
  if (entries.length <= PASTED_ENTRIES)
    return proposal(`${place}. To undo it`, restoringLine(entries, call), style);
  const text = `${place}, in ${number(entries.length)} entries. To undo it, and whatever else is kept there`;
  return proposal(text, restoringLine([dirname(first)], call), style);
}
