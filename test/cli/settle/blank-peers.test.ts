/* The blank space of serving peers is no remaining work. */
import { expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/gate/metadata.js';
import { installPrograms, start } from '../../helpers/operations/running-nodes.js';
import { OLDEST, PEERS, SEALED, ServingCluster } from '../../helpers/operations/serving-cluster.js';

const BLANK_TAIL = { segment: 'orders-r0-s0', replica: 'malachi@n2' };

/** n3 is stopped and overrun. The list of overruns starts with a blank tail of n2. */
function outage(): ServingCluster {
  const cluster = new ServingCluster();
  cluster.append(['n2'], OLDEST, Buffer.alloc(4096));
  cluster.append(['n3'], SEALED, frames(20, 23, 'excess'));
  installPrograms(cluster);
  start(cluster, PEERS);
  return cluster;
}

function json(cluster: ServingCluster, line: string) {
  const { status, stdout } = cluster.run(`${line} --json`);
  expect(schemaViolations(stdout)).toEqual([]);
  return { ...(JSON.parse(stdout) as object), status, stdout };
}

test('plan-overrun advises settle only while it would select a copy', () => {
  const cluster = outage();
  expect(cluster.run('plan-overrun v --batch-size 1').stdout).toMatch(/^ +malachi settle /m);
  expect(cluster.run('settle v --apply').status).toBe(0);

  const { status, stdout } = cluster.run('plan-overrun v');
  expect(status).toBe(0);
  expect(stdout).toMatch(/nothing to settle[^]*blank space of 1 copy/);
  expect(stdout).not.toMatch(/^ +malachi settle /m);
  expect(json(cluster, 'plan-overrun v')).toMatchObject({
    actions: [],
    unsettled: 0,
    blank_tails: [BLANK_TAIL],
  });
});

test('a blank tail takes no place in a batch, so a loop over saved batches ends', () => {
  const cluster = outage();
  cluster.write('batch.json', json(cluster, 'plan-overrun v --batch-size 1').stdout);
  expect(json(cluster, 'settle v --plan batch.json --apply')).toMatchObject({
    status: 0,
    results: [{ replica: 'malachi@n3', outcome: 'trimmed' }],
    is_last: true,
  });
});

test('records before the blank space of a peer still count', () => {
  const cluster = outage();
  cluster.store(['n3'], SEALED, frames(10, 20));
  cluster.store(['n2'], OLDEST, frames(0, 11), Buffer.alloc(4096));
  const batch = json(cluster, 'plan-overrun v');
  cluster.write('batch.json', batch.stdout);
  expect([batch.status, cluster.run('settle v --plan batch.json --apply').status]).toEqual([1, 4]);
});
