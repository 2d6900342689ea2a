import type { RecoveryEnd } from '../../operations/recover/recover.js';
import type {
  RecoveredFileReport,
  InterruptedRecovery,
} from '../../operations/recover/recover-file.js';
import { describeOtherRules, mayBeRecordText } from '../../policy/findings/files.js';
import type { ChangeView } from '../page.js';
import { breakdown, paragraph } from '../prose.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import { applyText, dryRunBanner, noBackupWarning, failedPathsText } from './change-lines.js';
import { paintState, renderGap } from './inspect-finding.js';
import { RootTables } from './root-tables.js';
import { salvageLine } from '../salvage-line.js';
import { safeText } from '../../basics/safe-text.js';
import { count, number, offsetsNote } from '../words.js';
import { outcomeLabel } from '../labels.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'STATE' },
  { head: 'OUTCOME' },
  { head: 'RECORDS', align: 'right' },
  { head: 'BYTES', align: 'right' },
  { head: 'AFTER', align: 'right' },
];

/** Text output of `recover`: the outcome for each file, reasons for refusals, and next steps. */
export class RecoveryPage {
  readonly #run: ChangeView;
  readonly #salvageDirectory: () => string;
  readonly #tables: RootTables<RecoveredFileReport>;
  #paragraphs = '';
  /** Cleared once printed. */
  #banner: string;

  /** @param salvageDirectory returns the directory for salvaged files. */
  constructor(run: ChangeView, salvageDirectory: () => string) {
    this.#run = run;
    this.#salvageDirectory = salvageDirectory;
    this.#banner = dryRunBanner(run);
    this.#tables = new RootTables(COLUMNS, (file) => rowOf(file, run), run.style);
  }

  item(file: RecoveredFileReport): string {
    this.#paragraphs += paragraphOf(file, this.#run, this.#salvageDirectory);
    const text = this.#banner + this.#tables.add(file);
    this.#banner = '';
    return text;
  }

  end(end: RecoveryEnd): string {
    const gaps = end.gaps.map((gap) => renderGap(gap, this.#run.style));
    return `${this.#banner}${this.#tables.end()}${this.#paragraphs}${gaps.join('')}${renderSummary(end, this.#run)}`;
  }
}

function rowOf(file: RecoveredFileReport, { applied, style }: ChangeView): Row {
  const { green, yellow, red, dim } = style.chalk;
  const paint = { none: dim, extended: green, discarded: yellow, preserved: red, refused: red };
  return [
    file.segment,
    file.baseOffset.toString(),
    { text: file.classification, paint: paintState(file.classification, style) },
    { text: outcomeLabel(file.outcome, applied), paint: paint[file.outcome] },
    number(file.records),
    number(file.fileBytes),
    number(file.afterBytes),
  ];
}

function paragraphOf(
  file: RecoveredFileReport,
  { applied, style, quarantineDisabled }: ChangeView,
  salvageDirectory: () => string,
): string {
  const { outcome, reason, quarantine, validBytes, fileBytes, beyond } = file;
  const text = (words: string): string => paragraph(words, style, 2);
  const notes = [
    ...(file.begun ? [interruptedText(file.begun, applied)] : []),
    ...describeOtherRules(file),
  ]
    .map(text)
    .join('');
  const title = `${style.chalk.bold(safeText(file.path))}\n${notes}`;
  switch (outcome) {
    case 'refused':
      // A refusal without a reason is reported as an error instead.
      if (reason === null) return '';
      return `${title}${text(`refused: ${reason}.`)}  Next: ${salvageLine(file.path, salvageDirectory)}\n\n`;
    case 'preserved':
      return `${title}${text('After a restart, the node keeps the corrupt data and rejects appends. Repair this copy from another replica.')}\n`;
    case 'discarded': {
      const tail = `${count(fileBytes - validBytes, 'byte')} starting at byte ${number(validBytes)}`;
      const start = applied ? `Discarded ${tail}.` : `Would discard ${tail}.`;
      const loss = lostRecords(beyond, applied);
      if (quarantineDisabled) loss.push(noBackupWarning('the discarded data'));
      const backup = quarantine === null ? '' : `  Backed up in ${safeText(quarantine)}\n`;
      const warning = file.mayBeRecord ? text(mayBeRecordText(file)) : '';
      return `${title}${[start, ...loss].map(text).join('')}${warning}${backup}\n`;
    }
    case 'none':
    case 'extended':
      return notes === '' ? '' : `${title}\n`;
  }
}

/** Describes how an interrupted recovery is handled. */
function interruptedText({ outcome, entry }: InterruptedRecovery, isApplied: boolean): string {
  const verb = isApplied ? 'was' : 'would be';
  return outcome === 'finished'
    ? `An interrupted recovery ${verb} completed, reusing its backup.`
    : `An interrupted recovery ${verb} abandoned: the copy has changed since, or the backup ` +
        `${safeText(entry)} is invalid. The intent marker ${verb} removed and the file reassessed.`;
}

/** Describes the intact records in a discarded tail. A node restart would drop them silently. */
function lostRecords(beyond: RecoveredFileReport['beyond'], isApplied: boolean): string[] {
  if (!beyond || beyond.frames === 0) return [];
  const { frames, newFrames } = beyond;
  const tailHas = isApplied ? 'tail contained' : 'tail contains';
  const oldFrames = frames - newFrames;
  const versions =
    oldFrames === 1 ? '1 old version of a record' : `${number(oldFrames)} old versions of records`;
  const oldText = oldFrames > 0 ? [`The ${tailHas} ${versions} still present in the file.`] : [];
  if (newFrames === 0) return oldText;
  const offsets = oldFrames > 0 ? '' : offsetsNote(beyond);
  return [`DATA LOSS: the ${tailHas} ${count(newFrames, 'intact record')}${offsets}.`, ...oldText];
}

function renderSummary({ summary, errors }: RecoveryEnd, view: ChangeView): string {
  const outcomes = breakdown(
    ['none', 'discarded', 'extended', 'preserved', 'refused'],
    summary,
    (amount, outcome) => `${amount} ${wordsFor(outcome, summary[outcome], view.applied)}`,
  );
  const line = `${count(summary.files, 'file')}${outcomes}${failedPathsText(errors)}.`;
  return paragraph(line, view.style) + applyText(view, summary.due > 0, errors);
}

/** Words an outcome for the summary line, using "would" in a dry run. */
function wordsFor(
  outcome: RecoveredFileReport['outcome'],
  files: number,
  isApplied: boolean,
): string {
  if (outcome === 'none') return 'unchanged';
  if (outcome === 'discarded') {
    return `${isApplied ? 'lost' : 'would lose'} ${files === 1 ? 'its tail' : 'their tails'}`;
  }
  return outcome === 'extended' && !isApplied ? 'would be extended' : outcome;
}
