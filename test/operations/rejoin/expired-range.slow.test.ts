import { describe, expect, test } from 'vitest';
import { frames } from '../../helpers/gate/metadata.js';
import { LOCAL, REMOTE, copyPath } from '../../helpers/gate/site.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  PEERS,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { commit } from '../../helpers/raft/consumers.js';
import { command, map } from '../../helpers/raft/encoder.js';
import { range } from '../../helpers/raft/volumes.js';

describe.each(ACCESSES)('through %s', (access) => {
  test.each([
    ['is empty', false],
    ['has begun again', true],
  ])('a node returns beside an old position in a range that %s', async (_, isRefilled) => {
    const cluster = new ServingCluster();
    cluster.commit([commit('billing', 30)]);
    cluster.expireRange();
    if (isRefilled) {
      cluster.open(OLDEST);
      cluster.store(PEERS, OLDEST, frames(0, 8, 'excess'));
    }
    const first = await cluster.diagnose(access);
    expect(first.stoppedNodes).toMatchObject([{ verdict: 'set_aside' }]);
    expect(first.steps[0]?.segments).toHaveLength(3);

    for (const entry of [OLDEST, SEALED, ACTIVE]) cluster.remove(copyPath('n3', entry));
    const second = await cluster.diagnose(access);
    expect(second).toMatchObject({
      stoppedNodes: [{ verdict: 'start' }],
      consumerGroups: [{ group: 'billing', expired: true }],
      summary: { lostRecords: 0n },
    });
    expect(second.steps.map(({ action }) => action)).toEqual(['rewind_groups', 'start', 'check']);
  });
});

test.each([LOCAL, REMOTE])(
  'with %s and every node stopped, the plan counts no purged record of a leftover',
  (inputs) => {
    const cluster = new ServingCluster();
    cluster.commit([command('set_range_starts', 'orders', map([range(), 27]))]);
    cluster.expireRange();
    const { stdout } = cluster.run(`diagnose ${inputs} --plan-out plan.json --json`);
    expect(JSON.parse(stdout)).toMatchObject({
      plan: {
        expired: [{ offsets: [] }, { offsets: [] }, { offsets: [{ first: 27, last: 29 }] }],
        expired_records: 3,
      },
    });
    expect(JSON.parse(stdout)).not.toHaveProperty('plan.discarded');
    expect(cluster.run(`apply plan.json ${inputs} --apply --yes`).status).toBe(0);
  },
);
