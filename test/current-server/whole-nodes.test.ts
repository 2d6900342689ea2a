/* Whole nodes of Malachi 0.30.0, read locally and through the library. `whole-nodes.slow.test.ts` has the other clusters and the agents. */
import { describe, expect, test } from 'vitest';
import { diagnose, inspect, nodeDisk, planOverrun, settle } from '../../src/index.js';
import {
  checkMetadata,
  checkPlan,
  checkRepair,
  checkSettle,
} from '../helpers/advice/whole-checks.js';
import { WholeCluster, planRows } from '../helpers/advice/whole-nodes.js';

describe.each(['one-clean', 'three-clean'])('the cleanly stopped %s', (name) => {
  test('raises no alarm, and no command changes it', () => {
    const cluster = new WholeCluster(name);
    const original = cluster.files();
    const lines = ['inspect v', 'plan-overrun v', 'diagnose v'];
    const writers = ['settle v --all', 'reindex v/n1', 'recover v/n1'];

    for (const line of [...lines, ...writers.map((one) => `${one} --apply --yes`)]) {
      expect(cluster.run(line).status, line).toBe(0);
    }

    expect(cluster.files()).toEqual(original);
  });

  test('raises no alarm while its nodes run', () => {
    const cluster = new WholeCluster(name);
    cluster.start(cluster.hosts);
    expect(cluster.diagnose(cluster.hosts)).toMatchObject({
      status: 0,
      text: expect.stringMatching(/^Healthy/) as string,
    });
  });

  test('raises no alarm in the library', async () => {
    const targets = new WholeCluster(name).at('v');

    const { files, errors } = await inspect(nodeDisk, [targets]);
    const manifests = new Set(files.map(({ manifest }) => manifest.status));
    expect([errors, manifests]).toEqual([[], new Set(['ok', 'absent'])]);
    expect((await diagnose({ targets })).summary.isHealthy).toBe(true);
  });
});

describe.each(['cut-serving', 'cut-empty'])('the failover %s', (name) => {
  test("has the server's metadata", () => checkMetadata(new WholeCluster(name)));

  test("has the server's overrun plan", () => checkPlan(new WholeCluster(name)));

  test('is settled without losing an acknowledged record, and can be undone', () =>
    checkSettle(new WholeCluster(name)));

  test('is repaired by a plan without losing an acknowledged record, and can be undone', () =>
    checkRepair(new WholeCluster(name)));

  test('is planned and settled by the library as by the server', async () => {
    const cluster = new WholeCluster(name);
    const [targets, keys] = [cluster.at('v'), cluster.keys()];

    const { actions } = await planOverrun({ targets });
    const rows = actions.map(({ replica, segment, startOffset, endOffset }) => ({
      replica,
      segment,
      start_offset: Number(startOffset),
      end_offset: Number(endOffset),
    }));
    expect(planRows(rows)).toEqual(planRows(cluster.truth.overrun_plan));

    await settle({ targets, apply: true, quarantine: cluster.at('quarantine') });
    expect(cluster.removedKeys(keys)).toEqual([]);
    expect((await planOverrun({ targets })).actions).toEqual([]);
  });
});
