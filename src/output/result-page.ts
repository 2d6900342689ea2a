/* The layout that all results share: the verdict, the rows, the exceptions, the undo and the next command. */
import type { UndoableRun } from '../engine/quarantine/current-run.js';
import { renderCommand } from '../policy/common/command-call.js';
import type { ChangeView } from './page.js';
import { joinSections, paragraph, suggestCommand } from './prose.js';

/** Every part but the verdict is rendered text, which may be empty. */
export interface ResultParts {
  /** What was found or done, in sentences that agree with the exit code. Names must be escaped. */
  readonly verdict: string;
  /** One row for each copy, and any other description of the changes. */
  readonly rows?: string;
  /** Losses, skipped findings and unchecked assumptions. */
  readonly exceptions?: string;
  readonly undo?: UndoableRun | undefined;
  readonly next?: string;
}

/** A reading command has no `applied`. */
export type ResultView = Pick<ChangeView, 'style' | 'willPrompt' | 'previewText'> &
  Partial<Pick<ChangeView, 'applied'>>;

/** A prompt repeats the verdict in place of the next command. The result after it omits the rows, and any unchanged exception. */
export function renderResult(parts: ResultParts, view: ResultView): string {
  const verdict = verdictText(parts, view);
  const { rows } = parts;
  const closing = closingText(parts, view);
  if (!rows || view.previewText) return verdict + closing;
  return joinSections([verdict, rows, closing, view.willPrompt ? verdict : '']);
}

/** Ends a result whose rows were printed as they arrived, so that the verdict comes last. */
export function renderStreamEnd(parts: Omit<ResultParts, 'rows'>, view: ResultView): string {
  return closingText(parts, view) + verdictText(parts, view);
}

function verdictText({ verdict }: ResultParts, { applied, willPrompt, style }: ResultView): string {
  const isDryRun = applied === false && !willPrompt;
  const lines = [...verdict.split('\n'), ...(isDryRun ? ['Dry run: nothing was changed.'] : [])];
  return lines.map((line) => paragraph(line, style)).join('');
}

function closingText({ exceptions = '', undo, next = '' }: ResultParts, view: ResultView): string {
  // An exception is a paragraph with any indented lines after it.
  const unseen = exceptions
    .split(/(?<=\.\n)(?=\S)/)
    .filter((text) => !view.previewText?.includes(text));
  return unseen.join('') + undoText(undo, view) + (view.willPrompt ? '' : next);
}

function undoText(run: UndoableRun | undefined, { style }: ResultView): string {
  if (!run) return '';
  return suggestCommand('To undo, before you start a stopped node', renderCommand(run.undo), style);
}
