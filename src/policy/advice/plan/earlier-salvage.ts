/*
 * A Raft salvage can leave a decision to a second plan, which replaces it as `plan.json`. The nodes start
 * only after that plan, so its result must repeat the precautions. Otherwise the orphan sweep stays on.
 */
import type { ClusterPlan } from './plan.js';

export interface PlanAtPath {
  readonly path: string;
  readonly plan: ClusterPlan;
}

export interface EarlierSalvage extends PlanAtPath {
  /** Every plan since the salvage left a segment unresolved, so none of them has advised a start. */
  readonly isContinued: boolean;
}

const isSalvage = ({ raftGroups = [] }: ClusterPlan): boolean =>
  raftGroups.some(({ salvage }) => salvage);

/** @param applied the replaced plans that were applied to the same volumes. */
export function findEarlierSalvage(
  plan: ClusterPlan,
  applied: readonly PlanAtPath[],
): EarlierSalvage | null {
  if (isSalvage(plan)) return null;
  const inOrder = applied.toSorted(
    (a, b) => Date.parse(a.plan.createdAt) - Date.parse(b.plan.createdAt),
  );
  const at = inOrder.findLastIndex((one) => isSalvage(one.plan));
  const salvage = inOrder[at];
  if (!salvage) return null;
  return {
    ...salvage,
    isContinued: inOrder.slice(at).every((one) => one.plan.unresolved.length > 0),
  };
}
