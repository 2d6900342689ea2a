/* What the pages of `apply`, and of `restore` with a plan, have in common. */
import { count, number } from '../../basics/counting.js';
import { itemAt, sumOf } from '../../basics/lists.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import { isUnanswered } from '../../engine/runtime/problem.js';
import type { PlanRun } from '../../operations/apply/plan-run.js';
import type { AppliedPlan } from '../../operations/apply/undo-advice.js';
import { commandArgv, type CommandCall } from '../../policy/commands/command-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { countChanges } from '../../policy/advice/plan/copy-files.js';
import type { PlanAtPath } from '../../policy/advice/plan/earlier-salvage.js';
import type { ClusterPlan, NodeRun } from '../../policy/advice/plan/plan.js';
import type { ChangeView } from '../page.js';
import { renderTable, type Column } from '../table.js';
import { numberOr } from '../words.js';

export interface PlanRunView extends ChangeView {
  readonly copies: boolean;
  readonly path: string;
  readonly runId: string;
  /** Whether the record beside a plan shows that an earlier run has applied it completely to these volumes. */
  readonly wasFinished: (stored: PlanAtPath) => boolean;
  readonly replacedPlans: () => readonly PlanAtPath[];
  /** This plan, if it is recorded as applied to these volumes. */
  readonly appliedPlan: () => AppliedPlan | null;
  /** The replaced plans that are still applied, newest first. */
  readonly appliedEarlier: () => readonly AppliedPlan[];
  readonly diagnosisAfter: () => CommandCall;
}

export function countPending({ nodes }: PlanRun): number {
  return sumOf(
    nodes.flatMap(({ pendingCopies }) => pendingCopies ?? []),
    (copies) => copies,
  );
}

/** A Raft directory is counted with the copies. */
export function changesText({ raftGroups }: ClusterPlan, changes: number): string {
  return raftGroups ? count(changes, 'directory', 'directories') : count(changes, 'copy', 'copies');
}

/** The nodes that the plan changes, with their number of planned copies. */
export function changedNodes({ nodes, plan }: PlanRun): (NodeRun & { readonly planned: number })[] {
  return nodes
    .map((run, index) => ({ ...run, planned: countChanges(itemAt(plan.nodes, index)) }))
    .filter(({ planned }) => planned > 0);
}

export function nodeTable(run: PlanRun, head: string, { style }: PlanRunView): string {
  const columns: Column[] = [
    { head: 'NODE', flexible: true },
    { head: run.plan.raftGroups ? 'DIRECTORIES IN PLAN' : 'COPIES IN PLAN', align: 'right' },
    { head, align: 'right' },
  ];
  const rows = changedNodes(run).map(({ node, planned, changedCopies, pendingCopies }) => [
    node,
    number(planned),
    run.applied ? numberOr('unknown', changedCopies) : numberOr('failed', pendingCopies),
  ]);
  return rows.length > 0 ? renderTable(columns, rows, style) : '';
}

export const hasFailed = ({ changedCopies }: NodeRun): boolean => changedCopies === null;

export function incompleteText({ plan, errors }: PlanRun, verb: 'applied' | 'undone'): string {
  return errors.every(isUnanswered)
    ? `Plan ${plan.id} may be only partly ${verb}: not every host reported its result.`
    : `Plan ${plan.id} is only partly ${verb}.`;
}

/** `restore PLAN` also undoes the changes of earlier, interrupted runs of the plan. */
export function undoOfApply(
  run: PlanRun,
  { call, runId }: Pick<PlanRunView, 'call' | 'runId'>,
): UndoableRun | undefined {
  if (!run.applied || changedNodes(run).length === 0) return undefined;

  const options = [
    ...inputsOf(call, ['--node', '--quarantine', '--assume-stopped']),
    { flag: '--apply' },
  ];
  return { id: runId, undo: commandArgv({ ...call, name: 'restore', options }) };
}
