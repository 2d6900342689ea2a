/* Gives each state of n2 to every route for running nodes, locally and through agents. */
import { describe, expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS, copyPath, logPath } from '../../helpers/gate/site.js';
import { adviceOf } from '../../helpers/operations/advice.js';
import {
  BLANK,
  NEXT,
  ROLL,
  expiryOf,
  skipPauses,
  type Change,
} from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
  OLDEST,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';

/** The state, the finding, and whether n2 must stop for it. */
const STATES: [string, (cluster: ServingCluster) => void, string, boolean][] = [
  ['a blank tail', (c) => c.append(['n2'], SEALED, BLANK), '', false],
  ['a lagging follower', (c) => c.store(['n2'], ACTIVE, frames(20, 27)), '', false],
  ['a missing copy', (c) => c.remove(copyPath('n2', SEALED)), 's1 n2 backfill', false],
  ['an overrun', (c) => c.store(['n2'], SEALED, frames(10, 22)), 's1 n2 settle', true],
  ['a corrupt copy', (c) => c.store(['n2'], SEALED, corrupt(frames(10, 20))), 's1 n2 repair', true],
  [
    'an empty sealed file',
    (c) => ['.log', '.sealed'].forEach((suffix) => c.write(logPath('n2', SEALED, suffix), '')),
    's1 n2 repair',
    true,
  ],
  [
    'a fenced follower',
    (c) => {
      c.store(['n2'], ACTIVE, frames(20, 27));
      c.fence(['n2'], ACTIVE);
    },
    's2 n2 repair',
    true,
  ],
];

describe.each(ACCESSES)('through %s', (access) => {
  test.each(STATES)('every route agrees on %s', async (_, plant, finding, isFault) => {
    skipPauses();
    const cluster = new ServingCluster();
    plant(cluster);
    const serving = adviceOf(await cluster.diagnose(access));
    cluster.running = HOSTS;
    const plain = adviceOf(await cluster.diagnose(access));
    const check = adviceOf(await cluster.diagnose(access, { running: true }));
    const advice = isFault ? `stop n2; ${finding}` : finding;
    expect({ serving, plain, check }).toEqual({
      serving: finding ? `start; ${finding}` : 'start',
      plain: advice,
      check: advice,
    });
  });

  test('every route finds a shorter follower that diverges after the end of n3', async () => {
    skipPauses();
    const cluster = new ServingCluster();
    cluster.store(['n2'], ACTIVE, frames(20, 23), frames(23, 25, 'excess'));
    cluster.remove(copyPath('n3', ACTIVE));
    expect(adviceOf(await cluster.diagnose(access))).toMatch(/^start; .*s2 n2 decide/);
    cluster.running = HOSTS;
    for (const running of [false, true])
      expect(adviceOf(await cluster.diagnose(access, { running }))).toBe('stop n2; s2 n2 decide');
  });
});

/** Every node runs. The change happens just before a matching file is first opened. */
function changingAt(pattern: RegExp, { stagesOn }: Pick<Change, 'stagesOn'>): ServingCluster {
  skipPauses();
  const cluster = new ServingCluster();
  cluster.running = HOSTS;
  const stages = stagesOn(cluster);
  const { disk } = cluster;
  cluster.disk = overlay(disk, {
    open: (path, ...rest) => {
      if (pattern.test(path)) stages.splice(0).forEach((stage) => stage());
      return disk.open(path, ...rest);
    },
  });
  return cluster;
}

const OLDEST_ON_N2 = /n2.log.orders-r0-s0.*\.log$/;

test.each([
  ['a roll', ROLL, 'orders-r0-s2'],
  ['an expiry', expiryOf(OLDEST), 'orders-r0-s0'],
])('accepts %s during the scan', async (_, change, segment) => {
  const diagnosis = await changingAt(OLDEST_ON_N2, change).diagnose('log directories');
  expect([adviceOf(diagnosis), diagnosis.newerThanMetadata]).toEqual(['', [segment]]);
});

test('only asks for current metadata if a segment of the supplied file expires during the scan', async () => {
  const cluster = changingAt(OLDEST_ON_N2, expiryOf(OLDEST));
  cluster.writeMetadata([OLDEST, SEALED, ACTIVE]);
  const diagnosis = await cluster.diagnose('log directories', {
    metadata: [cluster.at('metadata.json')],
  });
  expect(adviceOf(diagnosis)).toBe('s0 n1 retake; s0 n2 retake; s0 n3 retake');
});

test('reports unlisted records that disappear without a recorded deletion', async () => {
  const cluster = changingAt(/n3.log.orders-r0-s3.*\.log$/, {
    stagesOn: (site) => HOSTS.map((host) => () => site.remove(copyPath(host, NEXT))),
  });
  cluster.store(HOSTS, NEXT, frames(32, 35));
  expect(adviceOf(await cluster.diagnose('log directories'))).toContain('s3 n1 look');
});

test.each([
  [
    'reports a corrupt segment whose deletion is only proposed',
    1,
    's0 n2 look; s0 n1 look; s0 n3 look',
  ],
  ['ignores a corrupt segment whose deletion is committed', 2, ''],
])('%s', async (_, stages, advice) => {
  const cluster = changingAt(OLDEST_ON_N2, {
    stagesOn: (site) => expiryOf(OLDEST).stagesOn(site).slice(0, stages),
  });
  cluster.store(['n2'], OLDEST, corrupt(frames(0, 10)));
  expect(adviceOf(await cluster.diagnose('log directories'))).toBe(advice);
});

test("stops all nodes if the primary's corrupt tail may have a record that no peer has", async () => {
  skipPauses();
  const cluster = new ServingCluster();
  cluster.running = HOSTS;
  // The corrupt record has offset 30, and the followers end at 29.
  cluster.store(['n1'], ACTIVE, frames(20, 29), corrupt(frames(29, 31)));
  expect(adviceOf(await cluster.diagnose('log directories'))).toBe('stop n1,n2,n3; s2 n1 repair');
});
