import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { SettleAnswer } from '../../operations/settle/settle.js';
import { offsetsText } from '../../policy/findings/counting.js';
import type { SealOutcome } from '../../policy/seal-decision.js';
import type { CommandCall } from '../../policy/command-call.js';
import {
  applyingLine,
  checkingLine,
  nextBatchLine,
  readingLine,
  restoringLine,
  METADATA_LINE,
  diagnosingLine,
} from '../command-line.js';
import type { RunView } from '../page.js';
import { BEFORE_START } from './repair-closing.js';
import { unreachedText } from './seal-lines.js';
import { safeText } from '../safe-text.js';
import { proseColumns, type Style } from '../style.js';
import { count, number, sentenceList, shellWord, wrap } from '../words.js';

/** More entries than these make no command line that one would paste. */
const PASTED_ENTRIES = 3;

const OUTCOMES: readonly SealOutcome[] = [
  'trimmed',
  'fenced',
  'confirmed',
  'short',
  'damaged',
  'failed',
  'refused',
  'stale',
];

/** How a settling ended: what it came to, what it leaves to others, and how to go on, to undo it, to check it. */
export function renderSettlingClosing(
  answer: SettleAnswer,
  call: CommandCall,
  style: Style,
  { asks = false, keepsNothing = false }: RunView,
): string {
  const { applied, results } = answer;
  const isDue = results.some(({ changedFiles }) => changedFiles > 0);
  const goes = results.some(({ cut }) => cut);
  const summary = results.length === 0 ? 'Nothing to settle.' : summaryLine(answer, asks);
  const lost =
    goes && keepsNothing && !applied ? ' Nothing is kept: the cut is gone for good.' : '';
  let text =
    unreachedText(answer.unreached ?? [], style) +
    unownedText(answer, style) +
    paragraph(`${summary}${lost}`, style) +
    leftText(answer, call, style);
  if (!asks && (!applied || answer.remaining > 0)) text += sizesText(answer, call, style);
  if (!applied && isDue && !asks) text += `To do it:\n  ${applyingLine(call)}\n`;
  if (!applied) return text;
  return (
    text +
    undoText(answer, style) +
    nextText(answer, call, isDue) +
    (answer.remaining > 0 ? '' : `${BEFORE_START}\n  ${diagnosingLine(call)}\n`)
  );
}

/** What a dry run only announces; the other outcomes are what was found, whether or not it is applied. */
const ANNOUNCED: readonly SealOutcome[] = ['trimmed', 'fenced', 'confirmed'];

function summaryLine(
  { applied, results, remaining, summary }: SettleAnswer,
  asks: boolean,
): string {
  const parts = OUTCOMES.filter((outcome) => summary[outcome] > 0).map((outcome) => {
    const would = !applied && ANNOUNCED.includes(outcome) ? 'would be ' : '';
    return `${number(summary[outcome])} ${would}${outcome}`;
  });
  const copies = count(results.length, 'copy', 'copies');
  const head = applied || asks ? copies : `Dry run, nothing was changed: ${copies}`;
  const left =
    remaining > 0 ? `; ${count(remaining, 'copy is', 'copies are')} left for a later batch` : '';
  return `${head}: ${sentenceList(parts)}${left}.`;
}

function unownedText({ unowned, results, applied }: SettleAnswer, style: Style): string {
  const trimmed = new Set(
    results.flatMap(({ outcome, segment }) => (outcome === 'trimmed' ? segment : [])),
  );
  const places = unowned
    .filter(({ segment }) => trimmed.has(segment))
    .map((gap) => `${offsetsText(gap)}, behind ${safeText(gap.segment)}`);
  if (places.length === 0) return '';
  const text =
    `WARNING: in no segment of the metadata: ${places.join('; ')}. The records there ${applied ? 'were' : 'would be'} cut, and no ` +
    'other segment has them. See that the metadata is right:';
  return `${paragraph(text, style)}  ${METADATA_LINE}\n`;
}

function undoText({ results }: SettleAnswer, style: Style): string {
  const entries = results.flatMap(({ quarantine }) => quarantine ?? []);
  const [first] = entries;
  if (first === undefined) return '';
  const place = safeText(dirname(first));
  const what = results.some(({ cut }) => cut) ? 'What was cut' : 'What was replaced';
  if (entries.length <= PASTED_ENTRIES) {
    const text = `${what} is kept in ${place}. To undo it:`;
    return `${paragraph(text, style)}  ${restoringLine(entries)}\n`;
  }
  const text =
    `${what} is kept in ${place}, in ${count(entries.length, 'entry', 'entries')}. To undo it, and whatever ` +
    'else is kept there:';
  return `${paragraph(text, style)}  ${restoringLine([dirname(first)])}\n`;
}

function nextText(
  { measured, remaining, nextAfter }: SettleAnswer,
  call: CommandCall,
  isDue: boolean,
): string {
  let text = isDue ? `To check it:\n  ${checkingLine(call)}\n` : '';
  if (remaining > 0 && nextAfter !== null) {
    text +=
      measured === null
        ? `For the next batch, plan again with --after ${shellWord(nextAfter)}.\n`
        : `The next batch:\n  ${nextBatchLine(call, nextAfter)}\n`;
  }
  return text;
}

/** Copies of the recorded size are not even opened. */
function sizesText({ measured, results }: SettleAnswer, call: CommandCall, style: Style): string {
  const line = readingLine(call);
  if (line === null || (measured ?? 0) <= results.length) return '';
  const which = results.length === 0 ? 'Of the copies' : 'Of the other copies';
  const text = `${which} only the sizes were looked at: one of the recorded size can be damaged. To read the records:`;
  return `${paragraph(text, style)}  ${line}\n`;
}

/** What this run had nothing to do with, and does not end well without. */
function leftText(
  { waiting, shortCopies, orphanedFences, elsewhere }: SettleAnswer,
  call: CommandCall,
  style: Style,
): string {
  let text = '';
  const found: string[] = [];
  if (shortCopies) found.push(count(shortCopies, 'short copy', 'short copies'));
  if (orphanedFences) found.push(count(orphanedFences, 'orphaned fence'));
  if (found.length > 0) {
    const line = `Found ${sentenceList(found)}, which settling does not help. What they need:`;
    text += `${paragraph(line, style)}  ${checkingLine(call)}\n`;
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

function paragraph(text: string, style: Style): string {
  return `${wrap(text, proseColumns(style)).join('\n')}\n`;
}
