/* Marks the volumes while a plan changes the Raft state, so that every command recognizes an interruption. */
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { treeDigest } from '../../engine/raft/raft-tree.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { countChanges } from '../../policy/advice/plan/copy-files.js';
import { markerOf } from '../../policy/advice/plan/interrupted-plan.js';
import { markProcedure, unmarkProcedure } from '../../remote/agent/handlers.js';
import type { Controller } from '../../remote/transport/host.js';
import { onEachHost, problemsAmong } from '../../remote/transport/hosts.js';
import type { CheckedHost, PlanRunRequest } from './check-hosts.js';

/**
 * Marks every volume that the run will change, if it will change any Raft state. If that fails, no host
 * may be changed.
 */
export async function markVolumes(
  controller: Controller,
  request: PlanRunRequest,
  hosts: readonly CheckedHost[],
): Promise<Problem[]> {
  const { plan, path, goal, assumeStopped } = request;
  const [source, target] = goal === 'apply' ? ['before', 'after'] : ['after', 'before'];
  if (hosts.every(({ raftProgress = target }) => raftProgress === target)) return [];
  const pending = hosts.filter(({ unfinished }) => unfinished > 0);
  const run = {
    goal,
    file: resolve(path),
    host: hostname(),
    command: request.run?.command ?? null,
  };
  const outcomes = await onEachHost(controller, { label: 'Marking' }, pending, ({ host, body }) => {
    const tree = body.plan.raft?.after;
    const after = tree ? treeDigest(tree) : undefined;
    const marker = markerOf(plan, body.plan, { ...run, quarantine: body.quarantine, after });
    return host.call(markProcedure, { marker, assumeStopped });
  });
  const problems = problemsAmong(outcomes);
  const isUntouched = hosts.every(({ raftProgress = source }) => raftProgress === source);
  if (problems.length > 0 && isUntouched)
    await unmarkVolumes(controller, request, pending, goal === 'apply');
  return problems;
}

/** @param isUndone the volumes are in their state from before the plan. */
export async function unmarkVolumes(
  controller: Controller,
  { plan, assumeStopped }: PlanRunRequest,
  hosts: readonly CheckedHost[],
  isUndone: boolean,
): Promise<Problem[]> {
  const changed = plan.raftGroups ? hosts.filter(({ body }) => countChanges(body.plan) > 0) : [];
  if (changed.length === 0) return [];
  const outcomes = await onEachHost(controller, { label: 'Finishing' }, changed, ({ host, body }) =>
    host.call(unmarkProcedure, {
      assumeStopped,
      removesRoot: isUndone && body.plan.createsRoot === true,
    }),
  );
  return problemsAmong(outcomes);
}
