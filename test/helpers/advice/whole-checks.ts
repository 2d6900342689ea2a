/* The acceptance checks of a cluster of whole nodes. No command gets an option for the release or the metadata. */
import { expect } from 'vitest';
import { outputOf } from '../gate/site.js';
import { expectUndone, settleAll } from './acceptance.js';
import { metadataRows, planRows, type PlanRow, type WholeCluster } from './whole-nodes.js';

export function checkMetadata(cluster: WholeCluster): void {
  const result = cluster.run(`metadata ${cluster.targets} --out metadata.json`);
  expect(result.status, outputOf(result)).toBe(0);
  const { topics } = cluster.readJson<{ topics: [] }>('metadata.json');
  expect(metadataRows(topics)).toEqual(cluster.serverMetadata());
}

export function checkPlan(cluster: WholeCluster): void {
  const { stdout } = cluster.run(`plan-overrun ${cluster.targets} --batch-size 1000 --json`);
  const { actions } = JSON.parse(stdout) as { actions: PlanRow[] };
  expect(planRows(actions)).toEqual(planRows(cluster.truth.overrun_plan));
}

export function checkSettle(cluster: WholeCluster): void {
  const [original, keys] = [cluster.files(), cluster.keys()];
  const { overrun_plan: plan } = cluster.truth;

  const undo = settleAll(cluster);

  expect(cluster.removedKeys(keys)).toEqual([]);
  const settled = cluster.keys();
  for (const { replica, segment, start_offset: start, end_offset: end } of plan) {
    const copy = `n${replica.slice(-1)}/${segment}`;
    expect(settled.get(copy), copy).toEqual(keys.get(copy)?.slice(0, end - start));
  }
  expect(undo === null).toBe(plan.length === 0);
  if (undo !== null) expectUndone(cluster, undo, original);
}

export function checkRepair(cluster: WholeCluster): void {
  const { targets } = cluster;
  const [original, keys] = [cluster.files(), cluster.keys()];

  const planned = cluster.run(`diagnose ${targets} --plan-out plan.json`);
  const applied = cluster.run(`apply plan.json ${targets} --apply --yes`);

  expect([planned.status, applied.status], outputOf(applied)).toEqual([1, 0]);
  expect(planned.stdout + applied.stdout).not.toContain('DATA LOSS');
  expect(cluster.removedKeys(keys)).toEqual([]);
  expect(cluster.diagnose([]).status).toBe(0);
  expectUndone(cluster, `restore plan.json ${targets} --apply --yes`, original);
}
