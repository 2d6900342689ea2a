import { describe, expect, test } from 'vitest';
import { frames } from '../../helpers/gate/metadata.js';
import { HOSTS, copyPath } from '../../helpers/gate/site.js';
import { BLANK } from '../../helpers/operations/busy-sweep.js';
import { start } from '../../helpers/operations/running-nodes.js';
import { OLDEST, PEERS, SEALED, ServingCluster } from '../../helpers/operations/serving-cluster.js';

describe.each(['local', 'remote'])(
  'with %s volumes, a blank tail and a vanished segment',
  (place) => {
    function planWhile(running: readonly string[], isTruncated = false) {
      const cluster = new ServingCluster();
      cluster.append(['n2', 'n3'], SEALED, BLANK);
      for (const host of HOSTS) cluster.remove(copyPath(host, OLDEST));
      if (isTruncated) cluster.store(PEERS, OLDEST, frames(0, 1));
      start(cluster, running);
      const line = `plan-overrun ${place === 'local' ? 'v' : cluster.remoteTargets}`;
      const { status, stdout } = cluster.run(line);
      const { actions, unreached } = JSON.parse(cluster.run(`${line} --json`).stdout) as Record<
        'actions' | 'unreached',
        unknown[]
      >;
      // While n3 is down, the blank tail of the serving n2 is in no batch.
      const planned = running === PEERS ? ['malachi@n3'] : ['malachi@n2', 'malachi@n3'];
      expect([status, unreached.length]).toEqual([1, 1]);
      expect(actions).toMatchObject(planned.map((replica) => ({ replica })));
      return { stdout, commands: stdout.match(/(?<=^ +malachi )\S+/gm) };
    }

    test('leads only to diagnose while every node runs', () => {
      const { stdout, commands } = planWhile(HOSTS);
      expect(commands).toEqual(['diagnose']);
      expect(stdout).not.toMatch(/NO COMPLETE COPY|--plan-out/);
    });

    test('allows for an expiry while some nodes run, and advises settle', () => {
      const { stdout, commands } = planWhile(PEERS);
      expect(commands).toContain('settle');
      expect(stdout).toMatch(/may\s+have\s+expired/);
      expect(stdout).not.toMatch(/NO COMPLETE COPY|Do not start/);
    });

    test('raises the alarm if the running nodes have truncated copies instead', () => {
      expect(planWhile(PEERS, true).stdout).toContain('NO COMPLETE COPY');
    });

    test('raises the alarm if no node runs', () => {
      const { stdout, commands } = planWhile([]);
      expect(commands).toContain('settle');
      expect(stdout).toContain('NO COMPLETE COPY');
    });
  },
);
