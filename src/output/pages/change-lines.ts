import { countUndone, type Problem } from '../../engine/runtime/problem.js';
import { count } from '../../basics/counting.js';
import { applyingLine, diagnosingLine } from '../command-line.js';
import type { ChangeView, RunView } from '../page.js';
import { breakdown, proposal } from '../prose.js';

/* What the pages of all commands that change files say alike. */

/** What the sum of a dry run begins with. A plan that is asked about is none. */
export function dryRunHead({ applied, asks }: ChangeView, mark: ':' | '.'): string {
  return applied || asks ? '' : `Dry run, nothing was changed${mark} `;
}

/** How to do what a dry run told. */
export function applyText({ applied, asks, call, style }: ChangeView, hasChanges: boolean): string {
  return applied || asks || !hasChanges ? '' : proposal('To do it', applyingLine(call), style);
}

/** How many of each outcome there are. @param changes outcomes that a dry run only announces. */
export function outcomesText<Outcome extends string>(
  outcomes: readonly Outcome[],
  changes: readonly Outcome[],
  counts: Readonly<Record<NoInfer<Outcome>, number>>,
  { applied }: ChangeView,
): string {
  return breakdown(outcomes, counts, (amount, outcome) =>
    !applied && changes.includes(outcome)
      ? `${amount} would be ${outcome}`
      : `${amount} ${outcome}`,
  );
}

export function undoneText(errors: readonly Problem[]): string {
  const paths = countUndone(errors);
  return paths > 0 ? `; ${count(paths, 'path')} could not be done` : '';
}

export function goneForGood(loss: string): string {
  return `Nothing is kept: ${loss} is gone for good.`;
}

/** More entries than these make no command line that one would paste. */
export const PASTED_ENTRIES = 3;

/** What is mended is no reason to start a node: that may cost records of other segments, or of copies left as they are. */
export function beforeStartText({ call, style }: RunView): string {
  return proposal(
    'Before a node is started, see what else there is to do',
    diagnosingLine(call),
    style,
  );
}
