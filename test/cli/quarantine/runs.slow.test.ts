import { readdirSync, writeFileSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { putLeft } from '../../../scripts/released/left.mjs';
import { repair } from '../../../src/library/repair.js';
import { bin, malachi } from '../../helpers/cli/cli.js';
import { incident, type Incident } from '../../helpers/cli/quarantine.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { NODES, SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { CurrentRun } from '../../../src/engine/quarantine/current-run.js';
import { newRunRecord } from '../../../src/engine/quarantine/run-record.js';
import { FaultyDisk } from '../../helpers/disk/faulty-disk.js';

/** Runs the undo command in the output. */
async function undo(cluster: Incident, stdout: string): Promise<void> {
  const words = /\n {2}malachi (restore .*)\n/.exec(stdout)?.[1]?.split(' ') ?? [];
  expect(await cluster.run(...words)).toMatchObject({ exitCode: 0, stderr: '' });
}

test('lists runs oldest first, and each undo command undoes only its own run', async () => {
  const cluster = incident();
  const { cwd, write, inputs } = cluster;
  const original = cluster.logs();
  const settled = await cluster.run('settle', ...inputs, ...write);
  const afterSettle = cluster.logs();
  const repaired = await cluster.run('repair', ...inputs, ...write);
  expect(cluster.logs()).not.toEqual(afterSettle);

  const { runs } = await cluster.list();
  expect(runs.map(({ operation }) => operation)).toEqual(['settle', 'repair']);
  expect(runs[0]).toMatchObject({
    user: expect.stringContaining(userInfo().username) as unknown,
    host: hostname(),
    command: ['malachi settle', ...inputs, ...write].join(' '),
    sources: {
      replicas: NODES.map((node) => `malachi@${node}=${join(cwd, node)}`),
      donors: [],
      metadata: [join(cwd, 'metadata.json')],
    },
    entries: 2,
  });
  const text = (await cluster.run('quarantine', 'list', cluster.quarantine)).stdout;
  expect(text).toContain(`Run ${runs[0]?.id}\n  Started:  ${runs[0]?.started_at}\n`);

  await undo(cluster, repaired.stdout);
  expect(cluster.logs()).toEqual(afterSettle);
  await undo(cluster, settled.stdout);
  expect(cluster.logs()).toEqual(original);
});

test.each(['settle', 'repair', 'recover'])('%s --json reports its run', async (command) => {
  const cluster = incident();
  const inputs = command === 'recover' ? [join(cluster.cwd, 'n1')] : cluster.inputs;
  const dry = await cluster.run(command, ...inputs, '--json');
  expect(JSON.parse(dry.stdout)).not.toHaveProperty('run');
  const { stdout } = await cluster.run(command, ...inputs, ...cluster.write, '--json');
  expect(schemaViolations(stdout)).toEqual([]);
  const id = (await cluster.list()).runs[0]?.id;
  expect(JSON.parse(stdout)).toMatchObject({
    run: { id, undo: ['malachi', 'restore', cluster.quarantine, '--run', id, '--apply'] },
  });
});

test('the library records its run and sources', async () => {
  const cluster = incident();
  const [n1, n2, metadata] = ['n1', 'n2', 'metadata.json'].map((name) => join(cluster.cwd, name));
  const { run } = await repair({
    nodes: { 'malachi@n2': n2 ?? '' },
    donors: n1 ?? '',
    metadata: metadata ?? '',
    segments: 'orders-r0-s4',
    quarantine: cluster.quarantine,
    apply: true,
    yes: true,
  });
  expect((await cluster.list()).runs).toMatchObject([
    { id: run?.id, sources: { replicas: [`malachi@n2=${n2}`], donors: [n1] } },
  ]);
});

test('rejects an unknown run', async () => {
  const cluster = incident();
  await cluster.run('settle', ...cluster.inputs, ...cluster.write);
  for (const command of [['restore'], ['quarantine', 'prune']]) {
    const result = await cluster.run(...command, cluster.quarantine, '--run', 'typo', '--apply');
    expect([result.exitCode, result.stdout]).toEqual([2, '']);
    expect(result.stderr).toContain('--run typo: expected a run in the quarantine');
  }
});

test.each([
  ['settle', '00fbef0-SETTLING'],
  ['recover', '00fbef0-RECOVERING'],
  ['repair', '00fbef0-REPAIRING'],
])('the undo command of %s covers an entry reused from another quarantine', async (name, left) => {
  const cluster = incident();
  const original = cluster.logs();
  putLeft(left, cluster.cwd);
  const inputs = name === 'recover' ? [join(cluster.cwd, 'n1')] : cluster.inputs;
  const elsewhere = ['--quarantine', join(cluster.cwd, 'other')];
  const { stdout } = await cluster.run(name, ...inputs, ...elsewhere, '--apply', '--yes');
  const [earlier, resuming] = (await cluster.list()).runs;
  expect(earlier).toMatchObject({ operation: name, user: null, command: null, entries: 1 });
  expect(resuming).toMatchObject({ resumed: [earlier?.id], entries: 1 });
  await undo(cluster, stdout);
  expect(cluster.logs()).toEqual(original);
});

test('undoing a resumed run also undoes the copies that it finished before the crash', async () => {
  const cluster = incident();
  const original = cluster.logs();
  const settle = ['settle', ...cluster.inputs, ...cluster.write];
  const disk = new FaultyDisk().inject(
    { kind: 'fail', code: 'EIO' },
    ({ name, path }) => name === 'truncate' && path.includes('orders-r0-s3'),
  );
  expect((await cluster.runOn(disk, ...settle)).exitCode).toBe(3);
  const { stdout } = await cluster.run(...settle);
  expect((await cluster.list()).runs).toMatchObject([{ entries: 2 }, { entries: 1 }]);
  await undo(cluster, stdout);
  expect(cluster.logs()).toEqual(original);
});

test('a full quarantine makes the undo command name the interrupted run', async () => {
  const cluster = incident();
  putLeft('00fbef0-SETTLING', cluster.cwd);
  const run = new CurrentRun(newRunRecord('settle', {}));
  const disk = new FaultyDisk().inject({ kind: 'fail', code: 'ENOSPC' }, (call) => call.changes);
  run.resume(disk, cluster.entries()[0] ?? '');
  expect(run.result().run?.undo).toContain((await cluster.list()).runs[0]?.id);
});

test('restores and prunes an entry from an earlier release by its listed ID', async () => {
  const cluster = incident();
  const original = cluster.logs();
  putLeft('a24dc02-SETTLING', cluster.cwd);
  const selection = [cluster.quarantine, '--run', (await cluster.list()).runs[0]?.id ?? ''];
  expect((await cluster.run('restore', ...selection, '--apply')).exitCode).toBe(0);
  expect(cluster.logs()).toEqual(original);
  expect((await cluster.run('quarantine', 'prune', ...selection, '--apply')).exitCode).toBe(0);
  expect(cluster.entries()).toEqual([]);
});

test("a plan's entries record the controller's run, and its undo leaves only a record", () => {
  const cluster = new SmallCluster();
  const { cwd } = cluster;
  cluster.write('n1', 0, recordsOf(0, 5));
  const file = {
    nodes: Object.fromEntries(NODES.map((node) => [`malachi@${node}`, join(cwd, node)])),
    hosts: { 'malachi@n1': { exec: ['env'], program: bin } },
    metadata: ['metadata.json'],
  };
  writeFileSync(join(cwd, 'c.json'), JSON.stringify(file));
  const run = (line: string): string => malachi(line.split(' '), { cwd }).stdout;
  const quarantine = join(cwd, 'malachi-quarantine');
  const apply = 'apply plan.json --cluster c.json --apply';
  const restore = 'restore plan.json --cluster c.json --apply';
  run('diagnose --cluster c.json --plan-out plan.json');
  const applied = run(apply);
  const { runs } = JSON.parse(run('quarantine list --json')) as { runs: { id: string }[] };
  expect(runs).toMatchObject([{ command: `malachi ${apply}`, plan: readdirSync(quarantine)[0] }]);
  expect(applied).toContain(`To undo, before you start a stopped node:\n  malachi ${restore}\n`);
  run(restore);
  const history = run('quarantine list --json');
  expect(schemaViolations(history)).toEqual([]);
  expect(JSON.parse(history)).toMatchObject({
    runs: [
      { command: `malachi ${restore}`, operation: 'restore', undid: [runs[0]?.id], entries: 0 },
    ],
  });
  expect(run('quarantine list')).toContain(`Undid:    ${runs[0]?.id}`);
  expect(malachi(['restore', 'malachi-quarantine', '--apply'], { cwd }).status).toBe(0);
  run(apply);
  run('quarantine prune --topic t --apply');
  expect(readdirSync(quarantine)).toEqual([]);
});
