import { count } from '../../basics/counting.js';
import { countBlockingProblems, type Problem } from '../../engine/runtime/problem.js';
import { labelOf } from '../labels.js';
import type { ChangeView } from '../page.js';
import { breakdown } from '../prose.js';

/* Text shared by all commands that modify files. */

/** Formats the count of each outcome. In a dry run, the outcomes in `changes` get "would be". */
export function outcomesText<Outcome extends string>(
  outcomes: readonly Outcome[],
  changes: readonly Outcome[],
  counts: Readonly<Record<NoInfer<Outcome>, number>>,
  { applied }: ChangeView,
): string {
  return breakdown(outcomes, counts, (amount, outcome) =>
    !applied && changes.includes(outcome)
      ? `${amount} would be ${labelOf(outcome)}`
      : `${amount} ${labelOf(outcome)}`,
  );
}

export function failedPathsText(errors: readonly Problem[]): string {
  const paths = countBlockingProblems(errors);
  return paths > 0 ? `; ${count(paths, 'path')} could not be processed` : '';
}

export function noBackupWarning(loss: string): string {
  return `DATA LOSS: quarantine is disabled, so ${loss} cannot be restored.`;
}
