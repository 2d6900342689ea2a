/* The layout that all results share: the verdict, the rows, the exceptions, the undo and the next step, with blank lines between them. */
import type { Problem } from '../engine/runtime/problem.js';
import { isNewerData } from '../format/newer-data.js';
import { offer, type Candidate } from '../policy/commands/candidate.js';
import { renderNext } from './next.js';
import type { ChangeView } from './page.js';
import { joinSections, paragraph } from './prose.js';

/** The rows and the exceptions are rendered text, which may be empty. */
export interface ResultParts {
  /** What was found or done, in words that agree with the exit code. Names must be escaped. */
  readonly verdict: string;
  /**
   * Whether the run has anything to change. Set it if the verdict is one sentence, which then mentions
   * a dry run only if there are changes. Otherwise, every dry run adds a line to the verdict.
   */
  readonly hasChanges?: boolean;
  /** One row for each copy, and any other description of the changes. A page that streams its rows prints them first. */
  readonly rows?: string;
  /**
   * Facts about this run that the rows cannot show, such as losses and the reasons for refusals. In a list, each
   * item that the preview has shown is omitted.
   */
  readonly exceptions?: string | readonly string[];
  readonly undo?: Candidate | undefined;
  readonly next?: readonly Candidate[];
  /** The caller prints the errors. If one reports newer data, an upgrade precedes `next`. */
  readonly errors?: readonly Pick<Problem, 'code'>[];
  /** The rendered steps of a recovery, which follow `next`. */
  readonly steps?: string;
}

const UPGRADE_FIRST =
  'Upgrade malachi, and run this command again: a newer server wrote some of the data.';

/** A reading command has no `applied`. */
export type ResultView = Pick<ChangeView, 'style' | 'willPrompt' | 'previewText'> &
  Partial<Pick<ChangeView, 'applied'>>;

/** A prompt takes the place of the next step. The result after it omits the rows, and any unchanged exception. */
export function renderResult(parts: ResultParts, view: ResultView): string {
  const { rows = '', exceptions = '', undo, errors = [], steps = '' } = parts;
  const next = [...(errors.some(isNewerData) ? [offer(UPGRADE_FIRST)] : []), ...(parts.next ?? [])];
  const unseen = [exceptions].flat().filter((one) => !view.previewText?.includes(one));
  const sections = [
    verdictText(parts, view),
    view.previewText ? '' : rows,
    unseen.join(''),
    renderNext(undo ? [undo] : [], view.style),
    view.willPrompt ? '' : renderNext(next, view.style) + steps,
  ];

  const text = joinSections(sections.map(withoutOuterBlankLines));
  return view.willPrompt ? `${text}\n` : text;
}

function verdictText(parts: ResultParts, { applied, willPrompt, style }: ResultView): string {
  const isDryRun = applied === false && !willPrompt;
  const verdict = isDryRun ? dryRunVerdict(parts) : parts.verdict;
  return verdict
    .split('\n')
    .map((line) => paragraph(line, style))
    .join('');
}

function dryRunVerdict({ verdict, hasChanges }: ResultParts): string {
  if (hasChanges === undefined) return `${verdict}\nDry run: nothing was changed.`;
  return hasChanges ? `${verdict.replace(/\.$/, '')}; this is a dry run.` : verdict;
}

function withoutOuterBlankLines(section: string): string {
  return section.replace(/^\n+/, '').replace(/\n+$/, '\n');
}
