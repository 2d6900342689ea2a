/* Diagnoses real files in each combination of node states, and compares the parts of each result. */
import { beforeEach, expect, test } from 'vitest';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { headlineOf } from '../../../src/output/diagnosis/headline.js';
import { does } from '../../../src/policy/advice/steps/step.js';
import { FRAME_BYTES, corrupt, frames } from '../../helpers/gate/metadata.js';
import { HOSTS, logPath } from '../../helpers/gate/site.js';
import { skipPauses } from '../../helpers/operations/busy-sweep.js';
import {
  ACTIVE,
  OLDEST,
  SEALED,
  ServingCluster,
} from '../../helpers/operations/serving-cluster.js';
import { renderCommand } from '../../../src/policy/commands/command-call.js';
import { seal } from '../../helpers/raft/volumes.js';

beforeEach(() => skipPauses());

const STATES = ['running', 'stopped', 'unobserved'];
const COMBINATIONS = STATES.flatMap((n1, at) =>
  STATES.slice(at).flatMap((n2) => STATES.map((n3) => [n1, n2, n3])),
);

function clusterWith(states: readonly string[]): ServingCluster {
  const cluster = new ServingCluster();
  const hostsThatAre = (state: string) => HOSTS.filter((_, at) => states[at] === state);
  const { disk } = cluster;
  cluster.running = hostsThatAre('running');
  cluster.disk = overlay(disk, {
    isLocal: () => true,
    whoHolds: (paths, by) =>
      hostsThatAre('unobserved').some((host) => paths.includes(cluster.walOf(host)))
        ? { kind: 'unknown', reason: 'no lease' }
        : disk.whoHolds(paths, by),
  });
  return cluster;
}

const NO_STOP = {
  verdict: expect.not.stringMatching(/^Stop/) as string,
  stop: undefined,
  plansWhileRunning: false,
};
const STOP_N3 = {
  verdict: 'Stop only malachi@n3. Keep malachi@n1 and malachi@n2 running',
  stop: { keepRunning: ['malachi@n1', 'malachi@n2'] },
  plans: false,
};
const STOP_ALL = {
  verdict: 'Stop all nodes together. 1 of 3 segments needs attention',
  stop: { keepRunning: undefined },
  plansWhileRunning: true,
};

/** The advice for a corrupt copy on n3. No other combination of states stops a node. */
const STOPS: Record<string, [plain: object, withRunning: object]> = {
  'running running running': [STOP_N3, STOP_N3],
  // No majority runs.
  'running stopped stopped': [STOP_ALL, STOP_ALL],
  'stopped stopped running': [STOP_ALL, STOP_ALL],
  // Only --running says that the unobserved nodes run.
  'running running unobserved': [NO_STOP, STOP_ALL],
  'running unobserved running': [NO_STOP, STOP_ALL],
  'running unobserved unobserved': [NO_STOP, STOP_ALL],
  'unobserved unobserved running': [NO_STOP, STOP_ALL],
  // No node is seen running, so --running applies to all nodes.
  'stopped stopped stopped': [NO_STOP, STOP_ALL],
  'stopped stopped unobserved': [NO_STOP, STOP_ALL],
  'stopped unobserved stopped': [NO_STOP, STOP_ALL],
  'stopped unobserved unobserved': [NO_STOP, STOP_ALL],
  'unobserved unobserved stopped': [NO_STOP, STOP_ALL],
  'unobserved unobserved unobserved': [NO_STOP, STOP_ALL],
};

test.each(COMBINATIONS)(
  'gives one answer for a corrupt copy on the last of %s, %s, %s',
  async (...states) => {
    const cluster = clusterWith(states);
    cluster.store(['n3'], OLDEST, corrupt(frames(0, 10)));
    const [plain, withRunning] = STOPS[states.join(' ')] ?? [NO_STOP, NO_STOP];
    for (const running of [false, true]) {
      const expected = running ? withRunning : plain;
      const diagnosis = await cluster.diagnose('log directories', { running });
      const { steps, next = [], summary } = diagnosis;
      const { verdict } = headlineOf(diagnosis);
      const stop = steps.find(does('stop'));
      const plans = next.some(({ command }) => command.includes('--plan-out'));
      expect([summary.isHealthy, summary.lostRecords]).toEqual([false, 0n]);
      const advice = {
        verdict,
        stop: stop && { keepRunning: stop.keepRunning },
        plans,
        plansWhileRunning: plans && diagnosis.running.length > 0,
      };
      expect(advice, `--running: ${running}`).toMatchObject(expected);
      expect(steps.filter(does('start')).flatMap(({ nodes }) => nodes)).not.toContain('malachi@n3');
    }
  },
);

test.each(COMBINATIONS)('stops no node of an intact cluster with %s, %s, %s', async (...states) => {
  const cluster = clusterWith(states);
  const plain = await cluster.diagnose('log directories');
  const check = await cluster.diagnose('log directories', { running: true });
  expect([...plain.steps, ...check.steps].filter(does('stop', 'create_plan'))).toEqual([]);
  expect(check.summary.isHealthy).toBe(!states.includes('running') || !states.includes('stopped'));
  expect(plain.unobservedNodes !== undefined).toBe(states.includes('unobserved'));
  const isOneDown = states.filter((state) => state === 'stopped').length === 1;
  expect(plain.steps[0]?.kind === 'look').toBe(isOneDown && states.includes('unobserved'));
});

test('keeps the nodes running while a copy cannot be read', async () => {
  const cluster = clusterWith(['running', 'running', 'running']);
  const { disk } = cluster;
  cluster.disk = overlay(disk, {
    open: (path, ...rest) => {
      if (path.endsWith(logPath('n3', OLDEST)))
        throw new StorageError('EACCES', path, 'permission denied');
      return disk.open(path, ...rest);
    },
  });
  expect(headlineOf(await cluster.diagnose('log directories')).verdict).toBe(
    'Do not stop a node yet. 1 of 3 segments needs attention',
  );
});

test.each([
  [['n1'], 'Do not start malachi@n3 yet'],
  [['n3'], 'Follow the steps to restart malachi@n3'],
])('opens with the action for damaged Raft state if only %s runs', async (running, action) => {
  const cluster = new ServingCluster();
  cluster.running = running;
  cluster.write(cluster.raftPath('n3', 'names.dets'), '');
  const { verdict } = headlineOf(await cluster.diagnose('log directories'));
  expect(verdict.split('. ')[0]).toBe(action);
});

test.each([
  ['intact', [], ['stop']],
  ['damaged', ['n3'], ['refresh_metadata', 'stop']],
])(
  'fetches the metadata before a full stop only if needed: %s Raft state',
  async (_, damaged, actions) => {
    const cluster = clusterWith(['running', 'running', 'running']);
    cluster.store(['n2', 'n3'], OLDEST, corrupt(frames(0, 10)));
    for (const host of damaged) cluster.write(cluster.raftPath(host, 'names.dets'), '');
    const { operatorSteps } = await cluster.diagnose('log directories');
    expect(operatorSteps?.map(({ action }) => action)).toEqual(actions);
  },
);

test('keeps nodes running that could not start again, and repeats the check without a plan', async () => {
  const cluster = clusterWith(['running', 'running', 'running']);
  for (const host of ['n2', 'n3']) cluster.write(cluster.raftPath(host, 'names.dets'), '');
  const diagnosis = await cluster.diagnose('log directories');
  const { steps } = diagnosis;
  expect(headlineOf(diagnosis).verdict).toMatch(/^Do not stop a node yet\./);
  expect(steps.filter(does('stop'))).toEqual([]);
  expect(steps.at(-1)?.commands.map(renderCommand)).toEqual([expect.stringMatching(/ --running$/)]);
});

test('keeps --running when it drops stale metadata', async () => {
  const cluster = clusterWith(['stopped', 'stopped', 'stopped']);
  cluster.store(['n3'], OLDEST, corrupt(frames(0, 10)));
  cluster.writeMetadata([OLDEST, SEALED, ACTIVE]);
  cluster.commit([seal(ACTIVE.seq, 10, 10 * FRAME_BYTES)], HOSTS);
  const metadata = [cluster.at('metadata.json')];
  const { next = [], situation } = await cluster.diagnose('log directories', {
    running: true,
    metadata,
  });
  expect(situation?.kind).toBe('stale_metadata');
  expect(next.map(({ command }) => command)).toEqual([expect.stringMatching(/ --running$/)]);
});

test.each([
  ['catches up', 1, { nodes: ['malachi@n1'] }],
  ['is stalled', 0, { obstacles: [expect.stringMatching(/a failover would discard/)] }],
])(
  'stops a faulty primary alone only once a follower has its records: the follower %s',
  async (_, step, stop) => {
    const cluster = clusterWith(['running', 'running', 'running']);
    cluster.store(['n1'], OLDEST, corrupt(frames(0, 10)));
    cluster.append(['n1'], ACTIVE, frames(30, 33));
    const { disk } = cluster;
    let end = 30;
    // The follower gains `step` records before each reading.
    cluster.disk = overlay(disk, {
      open: (path, ...rest) => {
        if (path.endsWith(logPath('n2', ACTIVE)) && end < 33)
          cluster.append(['n2'], ACTIVE, frames(end, (end += step)));
        return disk.open(path, ...rest);
      },
    });
    const { steps } = await cluster.diagnose('log directories');
    expect(steps.find(does('stop'))).toMatchObject(stop);
  },
);
