import { DATA_LOSS } from '../../basics/next-command.js';
import { safeText } from '../../basics/safe-text.js';
import type {
  RecoveredFileReport,
  InterruptedRecovery,
} from '../../operations/recover/recover-file.js';
import type { RecoveryEnd } from '../../operations/recover/recover.js';
import type { Candidate } from '../../policy/commands/candidate.js';
import type { CommandCall } from '../../policy/commands/command-call.js';
import { describeOtherRules } from '../../policy/segment/findings/files.js';
import { changesFiles, outcomeLabel } from '../labels.js';
import type { ChangeView } from '../page.js';
import { paragraph, separateParagraphs } from '../prose.js';
import { renderResult } from '../result-page.js';
import { salvageCall } from '../salvage-call.js';
import { FILE_COLUMNS, type Column, type Row } from '../table.js';
import {
  count,
  ignoredFilesRemarks,
  number,
  offsetsNote,
  sentenceList,
  upperFirst,
} from '../words.js';
import { noBackupWarning, failedPathsText } from './change-lines.js';
import { applyingOffers, waitingOffers, undoOf } from './follow-ups.js';
import { paintState, renderGap } from './inspect-finding.js';
import { RootTables } from './root-tables.js';
import { segmentsWithGaps, VolumeAdvice, type PathsView } from './volume-advice.js';
import type { DeclaredLoss } from '../../policy/segment/findings/declared-loss.js';
import { declaredLossRemarks } from '../declared-loss-text.js';

const COLUMNS: readonly Column[] = [
  ...FILE_COLUMNS,
  { head: 'STATE' },
  { head: 'OUTCOME' },
  { group: 'READABLE', head: 'RECORDS', align: 'right' },
  { head: 'TAIL BYTES', align: 'right' },
  { head: 'NEW SIZE', align: 'right' },
];

/** Text output of `recover`: the files that change or need attention, the reasons for refusals, and one next step. */
export class RecoveryPage {
  readonly #view: ChangeView;
  readonly #salvageDirectory: () => string;
  readonly #tables: RootTables<RecoveredFileReport>;
  readonly #volumes: VolumeAdvice;
  /** The segments whose corrupt records must come from another copy. */
  readonly #toRepair = new Set<string>();
  readonly #losses: DeclaredLoss[] = [];
  readonly #salvages: CommandCall[] = [];
  /** Whether a tail was refused because it has, or may have, acknowledged records. */
  #hasRecordsAtRisk = false;
  readonly #exceptions: string[] = [];

  /** @param salvageDirectory returns the directory for salvaged files. */
  constructor(view: ChangeView & PathsView, salvageDirectory: () => string) {
    this.#view = view;
    this.#salvageDirectory = salvageDirectory;
    this.#tables = new RootTables(COLUMNS, (file) => rowOf(file, view), view.style);
    this.#volumes = new VolumeAdvice(view);
  }

  omit(file: RecoveredFileReport): void {
    this.#note(file);
  }

  #note(file: RecoveredFileReport): void {
    this.#volumes.add(file);
    for (const hole of file.holes ?? []) this.#losses.push({ path: file.path, ...hole });
  }

  item(file: RecoveredFileReport): string {
    this.#note(file);

    const isAtRisk = isRefusedForRecords(file);
    this.#hasRecordsAtRisk ||= isAtRisk;
    const staysCorrupt = file.outcome === 'preserved';
    if (isAtRisk || mayLoseRecord(file) || staysCorrupt) this.#toRepair.add(file.segment);
    if (isAtRisk && hasIntactRecords(file))
      this.#salvages.push(salvageCall(file.path, this.#salvageDirectory));

    const exception = exceptionText(file, this.#view);
    if (exception !== '') this.#exceptions.push(exception);

    const isRoutine = file.outcome === 'none' && exception === '';
    return isRoutine || this.#view.previewText ? '' : this.#tables.add(file);
  }

  end(end: RecoveryEnd): string {
    const view = this.#view;
    const { style } = view;
    const gaps = end.gaps.map((gap) => renderGap(gap, style));
    const parts = {
      verdict: verdictOf(end, view),
      hasChanges: end.summary.due > 0,
      exceptions: [
        ...this.#exceptions,
        ...gaps,
        ...separateParagraphs([...declaredLossRemarks(this.#losses), ...remarks(end, view)], style),
      ],
      undo: undoOf(end.run),
      errors: end.errors,
      next: waitingOffers(end.errors) ?? this.#nextStep(end),
    };
    return this.#tables.end() + renderResult(parts, view);
  }

  #nextStep({ summary, gaps, errors }: RecoveryEnd): Candidate[] {
    const view = this.#view;

    // A start would discard the refused tails, so their repair comes first.
    if (!view.applied && summary.due > 0 && !this.#hasRecordsAtRisk)
      return applyingOffers(view, true, errors);

    const toRepair = [...new Set([...this.#toRepair, ...segmentsWithGaps(gaps)])];
    if (toRepair.length > 0)
      return this.#volumes.repair(toRepair, this.#salvages, { isBeforeStart: true });

    // The errors have their own advice, and a run that has failed halfway must first be resumed.
    const hasOnlyErrors = summary.due === 0 && errors.length > 0;
    const needsResume = errors.some(({ exitCode }) => exitCode === 3);
    return hasOnlyErrors || needsResume ? [] : [this.#volumes.beforeStart()];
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

function hasIntactRecords({ beyond }: RecoveredFileReport): boolean {
  return beyond !== null && beyond.newFrames > 0;
}

function mayLoseRecord({ outcome, mayBeRecord }: RecoveredFileReport): boolean {
  return outcome === 'discarded' && mayBeRecord;
}

/** Describes what the file's row does not show. Empty for a routine file. */
function exceptionText(file: RecoveredFileReport, { applied, style }: ChangeView): string {
  const isDiscarded = file.outcome === 'discarded';
  const sentences = [
    ...(file.begun ? [interruptedText(file.begun, applied)] : []),
    ...describeOtherRules(file),
    ...(isRefusedForRecords(file) ? [refusalText(file)] : []),
    ...(isDiscarded ? lostRecords(file.beyond, applied) : []),
    ...(mayLoseRecord(file) ? [lostFrameText(file, applied)] : []),
  ];
  if (sentences.length === 0) return '';
  const text = sentences.map((sentence) => paragraph(sentence, style, 2)).join('');
  return `${style.chalk.bold(safeText(file.path))}\n${text}\n`;
}

function refusalText(file: RecoveredFileReport): string {
  const help = hasIntactRecords(file) ? ' (see: malachi help salvage)' : '';
  return `refused: ${file.reason}${help}.`;
}

function lostFrameText({ format }: RecoveredFileReport, isApplied: boolean): string {
  const contents = format === 'batch' ? 'a batch of acknowledged records' : '1 acknowledged record';
  return isApplied
    ? `${DATA_LOSS}the tail was a full-length frame, and may have been ${contents}.`
    : `${DATA_LOSS}the tail is a full-length frame, and may be ${contents}.`;
}

const PRESERVED =
  'After a restart, the node keeps the corrupt data of a preserved file and rejects appends.';

/** The sentences that apply to every file with the same outcome. */
function remarks(
  { summary, ignoredFiles }: RecoveryEnd,
  { applied, quarantineDisabled }: ChangeView,
): string[] {
  const lines = ignoredFilesRemarks(ignoredFiles);
  if (quarantineDisabled && summary.discarded > 0)
    lines.push(noBackupWarning('the discarded data'));
  if (summary.preserved > 0) {
    // Otherwise, the repair is the next step.
    const mayApplyFirst = !applied && summary.due > 0;
    lines.push(mayApplyFirst ? `${PRESERVED} Its repair starts with malachi diagnose.` : PRESERVED);
  }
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

function verdictOf({ summary, errors }: RecoveryEnd, { applied }: ChangeView): string {
  const { files, due, preserved, refused, gaps } = summary;
  const clauses = [
    ...(preserved > 0 ? [`${count(preserved, 'file stays', 'files stay')} corrupt`] : []),
    ...(refused > 0 ? [`${count(refused, 'file is', 'files are')} refused`] : []),
    ...(gaps > 0 ? [`${count(gaps, 'gap')} between files`] : []),
  ];
  const problems = clauses.map((clause) => `; ${clause}`).join('') + failedPathsText(errors);

  if (due > 0) return `${changesText(summary, applied)}${problems}.`;
  if (problems === '') return `Nothing to recover in ${count(files, 'file')}.`;
  return `No file ${applied ? 'was' : 'would be'} recovered${problems}.`;
}

function changesText(summary: RecoveryEnd['summary'], isApplied: boolean): string {
  const { due, discarded, discardedRecords, extended } = summary;
  const [discard, extend, resolve] = isApplied
    ? ['discarded', 'extended', 'resolved']
    : ['discard', 'extend', 'resolve'];
  const records = discardedRecords > 0 ? ` (${count(discardedRecords, 'intact record')})` : '';
  // In these files, only the intent marker of an earlier run is left to handle.
  const interrupted = due - discarded - extended;

  const changes = sentenceList([
    ...(discarded > 0 ? [`${discard} ${count(discarded, 'torn tail')}${records}`] : []),
    ...(extended > 0 ? [`${extend} ${count(extended, 'file')}`] : []),
    ...(interrupted > 0
      ? [`${resolve} ${count(interrupted, 'interrupted recovery', 'interrupted recoveries')}`]
      : []),
  ]);
  return isApplied ? upperFirst(changes) : `Would ${changes}`;
}
