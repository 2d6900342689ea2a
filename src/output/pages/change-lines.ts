import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { countBlockingProblems, type Problem } from '../../engine/runtime/problem.js';
import { count } from '../../basics/counting.js';
import { applyCommandLine, diagnoseCommandLine, planCommandLine } from '../command-line.js';
import type { ChangeView, RunView } from '../page.js';
import { breakdown, indented, suggestCommand } from '../prose.js';
import { labelOf } from '../labels.js';
import { hasOption, renderCommand } from '../../policy/common/command-call.js';

/* Text shared by all commands that modify files. */

/** The first line of a dry run. Omitted when the plan is followed by a confirmation prompt. */
export function dryRunBanner({ applied, willPrompt, style }: ChangeView): string {
  return applied || willPrompt ? '' : `${style.chalk.bold('Dry run: nothing was changed.')}\n\n`;
}

/** Suggests the command that applies a dry run. */
export function applyText(
  { applied, willPrompt, call, style }: ChangeView,
  hasChanges: boolean,
): string {
  return applied || willPrompt || !hasChanges
    ? ''
    : suggestCommand('To apply', applyCommandLine(call), style);
}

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

/** The last lines of a run that has backups. */
export function undoText({ id, undo }: UndoableRun, subject = `run ${id}`): string {
  return `To undo ${subject}, before any node starts:\n${indented([renderCommand(undo)])}`;
}

/**
 * Suggests running `diagnose`. Even after a successful change, starting a node can lose records in
 * other segments or in copies that were skipped.
 */
export function beforeStartText({ call, style }: RunView): string {
  const hasOnlyBatch = hasOption(call, '--plan') && !hasOption(call, '--metadata');
  const hint = hasOnlyBatch ? '. Without Raft state, add the --metadata of the batch' : '';
  return suggestCommand(
    `Before starting any node, check for remaining problems${hint}`,
    planCommandLine(call) ?? diagnoseCommandLine(call),
    style,
  );
}
