/* While another command holds a lock, the files are changing, so the only advice is to wait. */
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { renumbered } from '../../policy/advice/steps/step-list.js';
import {
  NOT_EXAMINED,
  forbidStart,
  type StartDecision,
} from '../../policy/nodes/start/decide-start.js';
import type { Problem } from '../../engine/runtime/problem.js';

interface Findings {
  readonly errors: readonly Problem[];
  readonly summary: { readonly isHealthy: boolean };
  readonly start?: StartDecision;
}

/**
 * Withdraws the advice of a diagnosis whose errors include a held lock. The segments stay, because the
 * lock on a read-only copy of a volume can never be removed.
 */
export function unlessLocked<Diagnosis extends Findings>(diagnosis: Diagnosis): Diagnosis {
  const { errors, summary, start } = diagnosis;
  const locks = errors.filter(isHeldLock).map((lock) => ({ ...lock, exitCode: 1 as const }));
  if (locks.length === 0) return diagnosis;
  const steps = renumbered([{ action: 'wait', obstacles: locks.map(({ message }) => message) }]);
  return {
    ...diagnosis,
    start: forbidStart({ ...NOT_EXAMINED, nodes: start?.nodes ?? [] }),
    steps,
    operatorSteps: steps,
    next: [],
    summary: { ...summary, isHealthy: false },
    // The other findings contain advice, and may describe the holder's unfinished work.
    errors: [...locks, ...errors.filter((error) => !isHeldLock(error) && error.exitCode > 1)],
  };
}
