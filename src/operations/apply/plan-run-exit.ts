/* What counts toward the exit code of `apply`, and of `restore` with a plan. */
import { exitCodeOf, findingIf, worstError, worstOf, type Weights } from '../../basics/weights.js';
import type { NodeRun } from '../../policy/advice/plan/plan.js';
import { DIAGNOSIS_WEIGHTS } from '../diagnose/diagnosis-exit.js';
import type { PlanRun } from './plan-run.js';

function nodeWeights(isApplied: boolean): Weights<NodeRun> {
  return {
    pendingCopies: (copies) => findingIf(copies > 0 && !isApplied),

    node: 'informs',
    changedCopies: 'informs',
    quarantine: 'informs',
  };
}

export const PLAN_RUN_WEIGHTS: Weights<PlanRun> = {
  nodes: (nodes, { applied }) => worstOf(nodes, nodeWeights(applied)),
  diagnosis: (diagnosis) => exitCodeOf(diagnosis, DIAGNOSIS_WEIGHTS),
  errors: worstError,

  // An undo that removes records has done what was asked, and has backed them up.
  removed: 'informs',
  putBack: 'informs',

  plan: 'informs',
  applied: 'informs',
  next: 'informs',
};
