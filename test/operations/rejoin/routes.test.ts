/* Gives each state of n2 to every route for running nodes, locally and through agents. */
import { describe, expect, test } from 'vitest';
import { corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS, copyPath, logPath } from '../../helpers/gate/site.js';
import { adviceOf } from '../../helpers/operations/advice.js';
import { BLANK, skipPauses } from '../../helpers/operations/busy-sweep.js';
import {
  ACCESSES,
  ACTIVE,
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
