import type { RecoveryEnd } from '../../operations/recover/recover.js';
import type { RecoveredFileReport, BegunRecovery } from '../../operations/recover/recover-file.js';
import { tellOtherRules } from '../../policy/findings/files/damage.js';
import { mayBeRecordText } from '../../policy/findings/files/torn.js';
import { restoringLine } from '../command-line.js';
import type { ChangeView } from '../page.js';
import { breakdown, paragraph } from '../prose.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import { applyText, dryRunHead, goneForGood, undoneText } from './change-lines.js';
import { paintState, renderGap } from './inspect-finding.js';
import { RootTables } from './root-tables.js';
import { salvageLine } from '../salvage-line.js';
import { safeText } from '../safe-text.js';
import { type Style } from '../style.js';
import { count, number, offsetsNote } from '../words.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'STATE' },
  { head: 'OUTCOME' },
  { head: 'RECORDS', align: 'right' },
  { head: 'BYTES', align: 'right' },
  { head: 'THEN', align: 'right' },
];

/** The answer for a person: what becomes of each file, what is refused and why, and how to go on. */
export class RecoveryPage {
  readonly #run: ChangeView;
  readonly #rescues: () => string;
  readonly #tables: RootTables<RecoveredFileReport>;
  #paragraphs = '';

  /** @param rescues gives a directory for salvaged files. */
  constructor(run: ChangeView, rescues: () => string) {
    this.#run = run;
    this.#rescues = rescues;
    this.#tables = new RootTables(COLUMNS, (file) => rowOf(file, run.style), run.style);
  }

  item(file: RecoveredFileReport): string {
    this.#paragraphs += paragraphOf(file, this.#run, this.#rescues);
    return this.#tables.add(file);
  }

  end(end: RecoveryEnd): string {
    const gaps = end.gaps.map((gap) => renderGap(gap, this.#run.style));
    return `${this.#tables.end()}${this.#paragraphs}${gaps.join('')}${closing(end, this.#run)}`;
  }
}

function rowOf(file: RecoveredFileReport, style: Style): Row {
  const { green, yellow, red, dim } = style.chalk;
  const paint = { none: dim, extended: green, discarded: yellow, preserved: red, refused: red };
  return [
    file.segment,
    file.baseOffset.toString(),
    { text: file.classification, paint: paintState(file.classification, style) },
    { text: file.outcome, paint: paint[file.outcome] },
    number(file.records),
    number(file.fileBytes),
    number(file.afterBytes),
  ];
}

function paragraphOf(
  file: RecoveredFileReport,
  { applied, style, keepsNothing }: ChangeView,
  rescues: () => string,
): string {
  const { outcome, reason, quarantine, validBytes, fileBytes, beyond } = file;
  const text = (words: string): string => paragraph(words, style, 2);
  const notes = [...(file.begun ? [begunWords(file.begun, applied)] : []), ...tellOtherRules(file)]
    .map(text)
    .join('');
  const title = `${style.chalk.bold(safeText(file.path))}\n${notes}`;
  switch (outcome) {
    case 'refused':
      // Else an error tells it.
      if (reason === null) return '';
      return `${title}${text(`refused: ${reason}.`)}  Next: ${salvageLine(file.path, rescues)}\n\n`;
    case 'preserved':
      return `${title}${text('A restart keeps this damage and refuses appends. Have the copy filled from another one.')}\n`;
    case 'discarded': {
      const tail = `${count(fileBytes - validBytes, 'byte')} from byte ${number(validBytes)} on`;
      const start = applied ? `Discarded ${tail}.` : `Would discard ${tail}.`;
      const loss = lostRecords(beyond, applied);
      const forGood = keepsNothing ? ` ${goneForGood('what is cut')}` : '';
      const undoLines =
        quarantine === null
          ? ''
          : `  Kept in ${safeText(quarantine)}\n  To undo it: ${restoringLine([quarantine])}\n`;
      const warning = file.mayBeRecord ? text(mayBeRecordText(file)) : '';
      return `${title}${text(`${start}${loss}${forGood}`)}${warning}${undoLines}\n`;
    }
    case 'none':
    case 'extended':
      return notes === '' ? '' : `${title}\n`;
  }
}

/** What becomes of the work of a run that was killed. */
function begunWords({ outcome, entry }: BegunRecovery, isApplied: boolean): string {
  const verb = isApplied ? 'is' : 'would be';
  return outcome === 'finished'
    ? `A recovery that was cut short ${verb} finished, with what it has kept.`
    : `A recovery that was cut short ${verb} given up: the copy was changed since, or ` +
        `${safeText(entry)} does not hold what it says. The file is judged as it is now, and the note goes.`;
}

/** A restart loses these too, and says nothing of them. */
function lostRecords(beyond: RecoveredFileReport['beyond'], isApplied: boolean): string {
  if (!beyond || beyond.frames === 0) return '';
  const { frames, newFrames } = beyond;
  const go = isApplied ? 'went' : 'would go';
  const oldFrames = frames - newFrames;
  const versions =
    oldFrames === 1 ? '1 old version of a record' : `${number(oldFrames)} old versions of records`;
  const oldText = oldFrames > 0 ? ` ${versions} that the file holds ${go} with them.` : '';
  if (newFrames === 0) return oldText;
  const offsets = oldFrames > 0 ? '' : offsetsNote(beyond);
  return ` ${count(newFrames, 'whole record')}${offsets} ${go} with them.${oldText}`;
}

function closing({ summary, errors }: RecoveryEnd, view: ChangeView): string {
  const outcomes = breakdown(
    ['none', 'discarded', 'extended', 'preserved', 'refused'],
    summary,
    (amount, outcome) => `${amount} ${wordsFor(outcome, summary[outcome], view.applied)}`,
  );
  const line = `${dryRunHead(view, '.')}${count(summary.files, 'last file')}${outcomes}${undoneText(errors)}.`;
  return paragraph(line, view.style) + applyText(view, summary.due > 0);
}

/** What a dry run only announces is told as what would be. */
function wordsFor(
  outcome: RecoveredFileReport['outcome'],
  files: number,
  isApplied: boolean,
): string {
  if (outcome === 'none') return files === 1 ? 'as it is' : 'as they are';
  if (outcome === 'discarded') {
    return `${isApplied ? 'lost' : 'would lose'} ${files === 1 ? 'its tail' : 'their tails'}`;
  }
  return outcome === 'extended' && !isApplied ? 'would be extended' : outcome;
}
