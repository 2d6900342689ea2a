import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  COPY_ACTIONS,
  LOSS_KINDS,
  UNRESOLVED_REASONS,
  VOLUME_DOUBTS,
} from '../../src/policy/advice/plan/plan.js';
import { bin, malachi } from '../helpers/cli/cli.js';
import { schemaPath, schemaViolations, validateDocument } from '../helpers/cli/schema.js';
import { NODES, SmallCluster, recordsOf } from '../helpers/cli/small-cluster.js';

const CLUSTER = ['--cluster', 'cluster.json'];
const PLAN = ['diagnose', ...CLUSTER, '--plan-out', 'plan.json'];

/** Reaches n1 through an agent. The other nodes are local. */
function writeClusterFile({ cwd }: SmallCluster, exec = ['env']): void {
  const file = {
    nodes: Object.fromEntries(NODES.map((node) => [`malachi@${node}`, join(cwd, node)])),
    hosts: { 'malachi@n1': { exec, program: bin } },
    metadata: ['metadata.json'],
  };
  expect(validateDocument('cluster', file)).toEqual([]);
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify(file));
}

/** The sealed segment lacks offset 4 everywhere, and the active segment has diverged. */
function damagedCluster(): SmallCluster {
  const cluster = new SmallCluster();
  const corrupt = recordsOf(0, 10).fill(0xff, 260, 290);
  for (const node of NODES) cluster.write(node, 0, corrupt);
  cluster.write('n2', 1, Buffer.concat([recordsOf(10, 18), recordsOf(18, 20, 'new')]));
  writeClusterFile(cluster);
  return cluster;
}

function validOutput({ cwd }: SmallCluster, ...args: string[]): Record<string, unknown> {
  const { stdout, stderr } = malachi([...args, '--json'], { cwd });
  expect(schemaViolations(stdout), stderr).toEqual([]);
  return JSON.parse(stdout) as Record<string, unknown>;
}

function validPlanFile({ cwd }: SmallCluster): unknown {
  const text = readFileSync(join(cwd, 'plan.json'), 'utf8');
  expect(schemaViolations(text)).toEqual([]);
  return JSON.parse(text);
}

const stepVia = (role: string): unknown =>
  expect.arrayContaining([expect.objectContaining({ via_plan: role })]);

test('steps that lead to a plan match the schemas', () => {
  const cluster = damagedCluster();
  for (const command of ['diagnose', 'report'])
    expect(validOutput(cluster, command, ...CLUSTER)).toMatchObject({ steps: stepVia('create') });
});

test('a plan with unresolved segments matches the schemas', () => {
  const cluster = damagedCluster();
  const { plan, steps } = validOutput(cluster, ...PLAN);
  const unresolved = expect.arrayContaining([
    { segment: 't-r0-s0', reason: 'lost' },
    { segment: 't-r0-s1', reason: 'conflict' },
  ]) as unknown;
  expect([plan, validPlanFile(cluster)]).toMatchObject([{ unresolved }, { unresolved }]);
  for (const role of ['prefer', 'fill']) expect(steps).toEqual(stepVia(role));
});

test('a plan with data loss matches the schemas when it is reviewed, applied and undone', () => {
  const cluster = damagedCluster();
  const choices = ['--fill-lost', 't-r0-s0', '--prefer', 't-r0-s1=malachi@n1'];
  expect(validOutput(cluster, ...PLAN, ...choices)).toMatchObject({ steps: stepVia('apply') });
  expect(validPlanFile(cluster)).toHaveProperty('losses.length', 2);
  const run = (...args: string[]) => validOutput(cluster, ...args, 'plan.json', ...CLUSTER);
  expect(run('apply')).toMatchObject({ goal: 'apply', applied: false, diagnosis: null });
  const { diagnosis } = run('apply', '--apply', '--yes');
  expect(validateDocument('diagnose', diagnosis)).toEqual([]);
  expect(run('restore', '--apply', '--yes')).toMatchObject({
    goal: 'undo',
    applied: true,
    errors: [],
  });
});

test('a plan for an empty volume and the error of an unreachable host match the schemas', () => {
  const cluster = new SmallCluster();
  for (const segment of ['t-r0-s0', 't-r0-s1'])
    rmSync(join(cluster.cwd, 'n3', segment), { recursive: true });
  writeClusterFile(cluster);
  validOutput(cluster, ...PLAN);
  expect(validPlanFile(cluster)).toMatchObject({
    nodes: [
      { remote: true },
      {},
      { volume_doubt: 'empty', copies: [{ before: null }, { before: null }] },
    ],
  });
  writeClusterFile(cluster, ['false']);
  expect(validOutput(cluster, 'apply', 'plan.json', ...CLUSTER)).toMatchObject({
    nodes: [{ pending_copies: null, quarantine: null }, {}, {}],
    errors: [{ code: 'EHOST' }],
  });
});

test('the plan schema lists every value that a plan can contain', () => {
  expect(JSON.parse(readFileSync(schemaPath('plan'), 'utf8'))).toMatchObject({
    properties: {
      losses: { items: { properties: { kind: { enum: LOSS_KINDS } } } },
      unresolved: { items: { properties: { reason: { enum: UNRESOLVED_REASONS } } } },
    },
    $defs: {
      node: { properties: { volume_doubt: { enum: [...VOLUME_DOUBTS, null] } } },
      copy: { properties: { action: { enum: COPY_ACTIONS } } },
    },
  });
});

test.each([
  [{}],
  [{ ssh: 'root@n1', exec: ['env'] }],
  [{ ssh: '-p 22 n1' }],
  [{ exec: [] }],
  [{ exec: ['env'], port: 22 }],
])('the cluster schema and the CLI both reject the host %j', (host) => {
  const { cwd } = new SmallCluster();
  const file = { nodes: { n1: '/data' }, hosts: { n1: host } };
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify(file));
  expect(validateDocument('cluster', file)).not.toEqual([]);
  const { status, stderr } = malachi(['diagnose', ...CLUSTER], { cwd });
  expect(status).toBe(2);
  expect(stderr).toContain('/hosts/n1');
});
