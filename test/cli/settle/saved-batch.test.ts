import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { OverrunCluster, REPLICAS, runBatch } from '../../helpers/cli/overrun-cluster.js';

const [, , N3] = REPLICAS;
const OVERRUN = ['intact', 'intact', 'overrun'] as const;

interface Saved {
  actions: object[];
  refused?: Record<string, unknown>[];
  overruns?: object[];
}

async function saved(inputs: readonly string[]): Promise<Saved> {
  return JSON.parse((await runBatch(['plan-overrun', ...inputs])).stdout) as Saved;
}

function settle(cluster: OverrunCluster, batch: Saved, ...options: string[]) {
  const plan = cluster.save('batch.json', JSON.stringify(batch));
  return runBatch(['settle', ...cluster.node(N3), '--plan', plan, ...cluster.apply, ...options]);
}

test('a shortened batch exits 1 until the volumes have no overrun left', async () => {
  const cluster = await OverrunCluster.create([OVERRUN, OVERRUN, OVERRUN]);
  const batch = await saved(cluster.inputs);
  const runs = [];
  for (const action of batch.actions)
    runs.push(await settle(cluster, { ...batch, actions: [action] }));
  expect(runs).toMatchObject([
    { exitCode: 1, batch: { remaining: 2 } },
    { exitCode: 1, batch: { remaining: 1 } },
    { exitCode: 0, batch: { remaining: 0 } },
  ]);
});

test('a shortened batch of an earlier release counts the removed actions', async () => {
  const cluster = await OverrunCluster.create([OVERRUN, OVERRUN, OVERRUN]);
  const batch = await saved(cluster.inputs);
  delete batch.overruns;
  const run = await settle(cluster, { ...batch, actions: batch.actions.slice(2) });
  expect(run).toMatchObject({ exitCode: 1, batch: { remaining: 2 } });
});

/** The snapshot starts the second segment later than the first one ends. */
async function withRefusal() {
  const cluster = await OverrunCluster.create([['overrun', 'overrun', 'overrun'], ['intact']]);
  const text = readFileSync(cluster.snapshot, 'utf8').replace(/("start_offset": ?)5/, '$1100');
  const metadata = ['--metadata', cluster.save('gap.json', text)];
  return { cluster, metadata, batch: await saved([cluster.target, ...metadata]) };
}

const TRUST = ['--trust-metadata', 't-r0-s0'];

test('a refused copy stays refused until its segment is trusted', async () => {
  const { cluster, batch } = await withRefusal();
  const refused = await settle(cluster, batch);
  expect(refused).toMatchObject({
    exitCode: 4,
    batch: { results: [{ segment: 't-r0-s0', outcome: 'refused' }] },
  });
  expect(refused.batch).toMatchObject({ elsewhere: [{ copies: 1 }, { copies: 1 }] });
  expect(refused.stderr).toContain(TRUST.join(' '));
  expect(await settle(cluster, batch, ...TRUST)).toMatchObject({
    exitCode: 0,
    batch: { results: [{ outcome: 'trimmed' }] },
  });
  expect(await settle(cluster, batch)).toMatchObject({ exitCode: 0, batch: { results: [] } });
});

test('a refusal that 0.4.0 saved exits 4, and takes its seal from the metadata', async () => {
  const { cluster, metadata, batch } = await withRefusal();
  delete batch.overruns;
  batch.refused = (batch.refused ?? []).map(({ replica, segment, reason, message }) => ({
    replica,
    segment,
    reason,
    message,
  }));
  const { exitCode, stderr } = await settle(cluster, batch, ...TRUST);
  expect([exitCode, stderr]).toEqual([4, expect.stringMatching(/t-r0-s0.*plan-overrun again/)]);
  expect(await settle(cluster, batch, ...TRUST, ...metadata)).toMatchObject({
    exitCode: 0,
    batch: { results: [{ outcome: 'trimmed' }] },
  });
});

test('settle states that it fences a corrupt copy and keeps rot, until --drop-rot removes it', async () => {
  const { inputs, apply } = await OverrunCluster.create([
    ['intact', 'intact', 'rotten'],
    ['intact', 'corrupt'],
  ]);
  const page = async (...options: string[]) =>
    (await runInProcess(['settle', ...inputs, ...options])).stdout.replace(/\s+/g, ' ');
  expect(await page()).toMatch(
    /would fence .*would be fenced.*keeps rot.*DATA LOSS: settle --drop-rot/,
  );
  expect(await page(...apply)).toMatch(
    / fenced .*was fenced.*keeps rot.*DATA LOSS: settle --drop-rot/,
  );
  expect(await page('--segment', 't-r0-s0')).toMatch(
    /^(?!.*none overrun).*1 fenced copy.*DATA LOSS: settle --drop-rot/,
  );
  await page('--drop-rot', ...apply);
  expect(await page('--segment', 't-r0-s0')).toContain('none overrun');
  expect((await runInProcess(['diagnose', ...inputs])).stdout).not.toContain('t-r0-s0');
});
