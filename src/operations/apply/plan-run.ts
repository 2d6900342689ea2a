/* The result of applying or undoing a plan, and the steps that both share. */
import { itemAt, sumOf } from '../../basics/lists.js';
import { nextEventLoopTurn } from '../../engine/runtime/event-loop.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { NextCommand } from '../../basics/next-command.js';
import type { ClusterPlan, NodeRun } from '../../policy/advice/plan/plan.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { problemsAmong, type HostOutcome, type Phase } from '../../remote/transport/hosts.js';
import {
  appliedPlaceOf,
  lostLocks,
  releaseLocks,
  type CheckedCluster,
  type CheckedHost,
  type PlanRunRequest,
} from './check-hosts.js';
import type { Candidate } from '../../policy/commands/candidate.js';
import { recordAppliedPlaces } from '../plan/applied-file.js';
import type { PlanRemoval } from '../../policy/advice/plan/undo-removals.js';
import { unmarkVolumes } from './plan-markers.js';

export interface PlanRun {
  readonly plan: ClusterPlan;
  /** Whether all checks passed and the hosts were told to make their changes. */
  readonly applied: boolean;
  /** In the order of the plan's nodes. */
  readonly nodes: readonly NodeRun[];
  /** The state of the cluster after the plan was applied on every host; otherwise `null`. */
  readonly diagnosis: Diagnosis | null;
  readonly errors: readonly Problem[];
  /** Alternatives, best first. Empty for an undo. */
  readonly next: readonly NextCommand[];
  /** Only for an undo: the copies that it deletes, or takes records from. Absent if there are none. */
  readonly removed?: readonly PlanRemoval[];
  /** Puts back the records that the undo has backed up. Absent if there are none. */
  readonly putBack?: Candidate;
}

/** A result without its next commands. */
export type PlanOutcome = Omit<PlanRun, 'next'>;

/** The result of a dry run, or of a run that was refused before its first change. */
export function unchangedRun(
  { plan }: PlanRunRequest,
  { checks }: CheckedCluster,
  errors: readonly Problem[],
): PlanOutcome {
  return { plan, applied: false, nodes: nodeRuns(plan, checks), diagnosis: null, errors };
}

/** The failed checks, and the locks that were lost since. Any of them forbids every change. */
export async function obstaclesAfter(
  checked: CheckedCluster,
  { apply }: PlanRunRequest,
  planHosts: readonly Host[],
): Promise<Problem[]> {
  // A connection that ended meanwhile is noticed only on the event loop.
  await nextEventLoopTurn();
  return [...checked.errors, ...(apply ? lostLocks(planHosts) : [])];
}

/** Updates the record beside the plan. */
export function recordPlaces(
  { disk }: Controller,
  request: PlanRunRequest,
  hosts: readonly CheckedHost[],
  fields = {},
): void {
  const places = hosts.map((host) => ({ ...appliedPlaceOf(request, host), ...fields }));
  recordAppliedPlaces(disk, { path: request.path, id: request.plan.id }, request.goal, places);
}

/** Removes the plan's markers if every host has succeeded, and releases the locks. Returns the failures. */
export async function finishChanges(
  controller: Controller,
  request: PlanRunRequest,
  { hosts }: CheckedCluster,
  changes: readonly HostOutcome<number>[],
  planHosts: readonly Host[],
): Promise<Problem[]> {
  const failures: Problem[] = problemsAmong(changes);
  if (failures.length === 0) {
    failures.push(...(await unmarkVolumes(controller, request, hosts, request.goal === 'undo')));
  }
  await releaseLocks(planHosts);
  return failures;
}

/** A marked volume stays locked until its marker is removed. */
export function lockingOf({ raftGroups }: ClusterPlan): 'holds' | 'releases' {
  return raftGroups ? 'holds' : 'releases';
}

export function changePhase(label: string, hosts: readonly CheckedHost[]): Phase {
  return { label, total: sumOf(hosts, ({ unfinished }) => unfinished), unit: 'copies' };
}

export function nodeRuns(
  { nodes }: ClusterPlan,
  checks: CheckedCluster['checks'],
  changes: readonly HostOutcome<number>[] = [],
): NodeRun[] {
  return checks.map((outcome, index) =>
    nodeRun(itemAt(nodes, index).node, outcome, changes[index]),
  );
}

function nodeRun(
  node: string,
  checked: HostOutcome<CheckedHost>,
  change: HostOutcome<number> = { ok: true, value: 0 },
): NodeRun {
  return {
    node,
    pendingCopies: checked.ok ? checked.value.unfinished : null,
    changedCopies: change.ok ? change.value : null,
    quarantine: checked.ok ? checked.value.quarantine : null,
  };
}
