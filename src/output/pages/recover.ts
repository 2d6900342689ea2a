import { safeText } from '../../basics/safe-text.js';
import type {
  RecoveredFileReport,
  InterruptedRecovery,
} from '../../operations/recover/recover-file.js';
import type { RecoveryEnd } from '../../operations/recover/recover.js';
import { describeOtherRules, mayBeRecordText } from '../../policy/findings/files.js';
import { changesFiles, outcomeLabel } from '../labels.js';
import type { ChangeView } from '../page.js';
import { breakdown, paragraph, paragraphs, suggestCommands } from '../prose.js';
import { renderStreamEnd } from '../result-page.js';
import { salvageLine } from '../salvage-line.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import { count, ignoredFilesRemarks, number, offsetsNote } from '../words.js';
import { applyText, noBackupWarning, failedPathsText } from './change-lines.js';
import { paintState, renderGap } from './inspect-finding.js';
import { RootTables } from './root-tables.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'STATE' },
  { head: 'OUTCOME' },
  { head: 'RECORDS', align: 'right' },
  { head: 'TAIL BYTES', align: 'right' },
  { head: 'NEW SIZE', align: 'right' },
];

/** Text output of `recover`: the outcome for each file, reasons for refusals, and next steps. */
export class RecoveryPage {
  readonly #run: ChangeView;
  readonly #salvageDirectory: () => string;
  readonly #tables: RootTables<RecoveredFileReport>;
  readonly #salvageLines: string[] = [];
  #exceptions = '';

  /** @param salvageDirectory returns the directory for salvaged files. */
  constructor(run: ChangeView, salvageDirectory: () => string) {
    this.#run = run;
    this.#salvageDirectory = salvageDirectory;
    this.#tables = new RootTables(COLUMNS, (file) => rowOf(file, run), run.style);
  }

  item(file: RecoveredFileReport): string {
    this.#exceptions += exceptionText(file, this.#run);
    if (isRefusedForRecords(file))
      this.#salvageLines.push(salvageLine(file.path, this.#salvageDirectory));
    return this.#run.previewText ? '' : this.#tables.add(file);
  }

  end(end: RecoveryEnd): string {
    const view = this.#run;
    const { style } = view;
    const gaps = end.gaps.map((gap) => renderGap(gap, style)).join('');
    const parts = {
      verdict: verdictOf(end, view),
      exceptions: this.#exceptions + gaps + paragraphs(remarks(end, view), style),
      undo: end.run,
      next:
        suggestCommands('To extract the intact records', this.#salvageLines, style) +
        applyText(view, end.summary.due > 0, end.errors),
    };
    return this.#tables.end() + renderStreamEnd(parts, view);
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
    number(file.fileBytes - file.validBytes),
    changesFiles(file.outcome) ? number(file.afterBytes) : '',
  ];
}

/** A refusal without a reason is reported as an error instead. */
function isRefusedForRecords({ outcome, reason }: RecoveredFileReport): boolean {
  return outcome === 'refused' && reason !== null;
}

/** Describes what the file's row does not show. Empty for a routine file. */
function exceptionText(file: RecoveredFileReport, { applied, style }: ChangeView): string {
  const isDiscarded = file.outcome === 'discarded';
  const sentences = [
    ...(file.begun ? [interruptedText(file.begun, applied)] : []),
    ...describeOtherRules(file),
    ...(isRefusedForRecords(file) ? [`refused: ${file.reason}.`] : []),
    ...(isDiscarded ? lostRecords(file.beyond, applied) : []),
    ...(isDiscarded && file.mayBeRecord ? [mayBeRecordText(file)] : []),
  ];
  if (sentences.length === 0) return '';
  const text = sentences.map((sentence) => paragraph(sentence, style, 2)).join('');
  return `${style.chalk.bold(safeText(file.path))}\n${text}\n`;
}

/** The sentences that apply to every file with the same outcome. */
function remarks(
  { summary, ignoredFiles }: RecoveryEnd,
  { quarantineDisabled }: ChangeView,
): string[] {
  const lines = ignoredFilesRemarks(ignoredFiles);
  if (quarantineDisabled && summary.discarded > 0)
    lines.push(noBackupWarning('the discarded data'));
  if (summary.preserved > 0)
    lines.push(
      'After a restart, the node keeps the corrupt data of a preserved file and rejects appends. To repair such a copy, run malachi diagnose on all volumes with --plan-out plan.json.',
    );
  if (summary.gaps > 0) lines.push('Repair a copy with a gap or an overlap from another replica.');
  return lines;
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

function verdictOf({ summary, errors }: RecoveryEnd, view: ChangeView): string {
  const outcomes = breakdown(
    ['none', 'discarded', 'extended', 'preserved', 'refused'],
    summary,
    (amount, outcome) => `${amount} ${wordsFor(outcome, summary[outcome], view.applied)}`,
  );
  const gaps = summary.gaps > 0 ? `; ${count(summary.gaps, 'gap')} between files` : '';
  return `${count(summary.files, 'file')}${outcomes}${gaps}${failedPathsText(errors)}.`;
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
