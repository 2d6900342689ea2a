import { count } from '../../basics/counting.js';
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { countBlockingProblems, type Problem, adviceOf } from '../../engine/runtime/problem.js';
import { hasOption, renderCommand, type CommandCall } from '../../policy/common/command-call.js';
import { WAIT_FOR_LOCK } from '../../policy/next/candidates.js';
import { applyCommandLine, diagnoseCommandLine, planCommandLine } from '../command-line.js';
import { labelOf } from '../labels.js';
import type { ChangeView, RunView } from '../page.js';
import { paragraph, breakdown, suggestCommand } from '../prose.js';

/* Text shared by all commands that modify files. */

/** Replaces all other advice while another command holds a lock. Otherwise `null`. */
export function waitText(errors: readonly Problem[], { style }: RunView): string | null {
  return errors.some(isHeldLock)
    ? paragraph(`${WAIT_FOR_LOCK} Then run this command again.`, style)
    : null;
}

/** Suggests the command that applies a dry run. */
export function applyText(
  view: ChangeView,
  hasChanges: boolean,
  errors: readonly Problem[],
): string {
  const { applied, call, style } = view;
  if (applied) return '';
  const line = hasChanges ? applyCommandLine(call) : null;
  return waitText(errors, view) ?? suggestCommand(applyLabel(errors), line, style);
}

export function applyLabel(errors: readonly Problem[]): string {
  return `To apply${errors.some(({ code }) => code === 'EROFS') ? ', after remounting read-write' : ''}`;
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

/**
 * Suggests running `diagnose`. Even after a successful change, starting a node can lose records in
 * other segments or in copies that were skipped.
 */
export function beforeStartText(
  { call, style }: RunView,
  errors: readonly Problem[] = [],
  donors: readonly string[] = [],
): string {
  const isStale = errors.some((problem) => adviceOf(problem)?.wayOut === 'own_state');
  const hasOnlyBatch = hasOption(call, '--plan') && !hasOption(call, '--metadata');
  const hint = hasOnlyBatch ? '. Without Raft state, add the --metadata of the batch' : '';
  return suggestCommand(
    `Before you start a stopped node, check for remaining problems${hint}`,
    planCommandLine(call, isStale, donors) ?? diagnoseCommandLine(call),
    style,
  );
}

/** @param diagnosis `null` if the cluster's volumes are unknown. */
export function afterRestoreText(diagnosis: CommandCall | null, { style }: RunView): string {
  return diagnosis
    ? suggestCommand(
        'Before you start a stopped node, diagnose the cluster',
        renderCommand(diagnosis),
        style,
      )
    : paragraph('Run malachi diagnose on all volumes before you start a stopped node.', style);
}
