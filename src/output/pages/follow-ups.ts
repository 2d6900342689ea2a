/* The next steps that all commands which modify files share. */
import { isHeldLock } from '../../engine/copies/held-locks.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { offer, type Candidate } from '../../policy/commands/candidate.js';
import { hasOption, optionsOf, type CommandCall } from '../../policy/commands/command-call.js';
import { diagnosisAfterCall, planningAfterCall } from '../../policy/commands/diagnose-call.js';
import { applyingCall } from '../../policy/commands/next-calls.js';
import { WAIT_FOR_LOCK } from '../../policy/advice/next/candidates.js';
import type { ChangeView } from '../page.js';

/** Replaces all other advice while another command holds a lock. Otherwise `null`. */
export function waitingOffers(errors: readonly Problem[]): Candidate[] | null {
  return errors.some(isHeldLock) ? [offer(`${WAIT_FOR_LOCK} Then run this command again.`)] : null;
}

/** Suggests the command that applies a dry run. */
export function applyingOffers(
  { applied, call }: ChangeView,
  hasChanges: boolean,
  errors: readonly Problem[],
): Candidate[] {
  if (applied) return [];
  const applying = hasChanges ? [offer(`${applyLabel(errors)}:`, applyingCall(call))] : [];
  return waitingOffers(errors) ?? applying;
}

export function applyLabel(errors: readonly Problem[]): string {
  return `To apply${errors.some(({ code }) => code === 'EROFS') ? ', after remounting read-write' : ''}`;
}

/**
 * Suggests running `diagnose`. Even after a successful change, starting a node can lose records in
 * other segments or in copies that were skipped.
 */
export function beforeStart(
  call: CommandCall,
  errors: readonly Problem[] = [],
  donors: readonly string[] = [],
): Candidate {
  const isStale = errors.some((problem) => problem.advice?.wayOut === 'own_state');
  const hasOnlyBatch = hasOption(call, '--plan') && !hasOption(call, '--metadata');
  const hint = hasOnlyBatch ? '. Without Raft state, add the --metadata of the batch' : '';
  return offer(
    `Before you start a stopped node, check for remaining problems${hint}:`,
    planningAfterCall(call, optionsOf('--donor', donors), isStale) ?? diagnosisAfterCall(call),
  );
}

export function undoOf(run: UndoableRun | undefined): Candidate | undefined {
  return run && offer('To undo, before you start a stopped node:', run.undo);
}

/** @param diagnosis `null` if the cluster's volumes are unknown. */
export function afterRestore(diagnosis: CommandCall | null): Candidate {
  return diagnosis
    ? offer('Before you start a stopped node, diagnose the cluster:', diagnosis)
    : offer('Run malachi diagnose on all volumes before you start a stopped node.');
}
