/* Faults that only later releases heal. The same files get a repair unless the volumes prove such a release. */
import { readdirSync, rmSync, truncateSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  adviceOf,
  endInEmptySealedFile,
  followLossless,
  kindsOf,
  loseRaftState,
} from '../helpers/advice/recovery-advice.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';

const [OLD, CURRENT] = ['whole-0.28/three-clean', 'whole-0.30/three-clean'];
const ACCESSES: readonly Access[] = ['local', 'remote'];
/** In both clusters, this segment is active, and n2 is its primary. */
const SEGMENT = 'orders-r0-s1';
const HOSTS = ['n1', 'n2', 'n3'];

function withFences(name: string, hosts: readonly string[], access?: Access): UnpackedCluster {
  const cluster = new UnpackedCluster(name, access);
  for (const host of hosts) cluster.write(`v/${host}/log/${SEGMENT}/SEALED`, '');
  return cluster;
}

function withEmptyFiles(name: string, hosts: readonly string[], access?: Access): UnpackedCluster {
  const cluster = new UnpackedCluster(name, access);
  for (const host of hosts) endInEmptySealedFile(cluster, `${host}/${SEGMENT}`);
  return cluster;
}

function emptyCopy(cluster: UnpackedCluster, host: string): void {
  const copy = `v/${host}/log/${SEGMENT}`;
  for (const name of readdirSync(cluster.at(copy)).filter((one) => one.endsWith('.log')))
    truncateSync(cluster.at(`${copy}/${name}`), 0);
}

describe.each(ACCESSES)('fenced followers, %s', (access) => {
  test('need a plan on 0.28.4', () => {
    const cluster = withFences(OLD, ['n1', 'n3'], access);
    expect(adviceOf(cluster).segments).toMatchObject([{ fenced_followers: { length: 2 } }]);
    expect(cluster.run(`plan-overrun ${cluster.targets}`).stdout).toContain('fenced follower');
  });

  test('are no finding on 0.30.0', () => {
    const cluster = withFences(CURRENT, ['n1', 'n3'], access);
    expect(adviceOf(cluster).status).toBe(0);
    expect(cluster.run(`plan-overrun ${cluster.targets}`).stdout).not.toContain('fenced follower');

    cluster.start(HOSTS);
    expect(cluster.diagnose(HOSTS).text).not.toMatch(/stop/i);
  });

  test('are no finding in log directories of format 3', () => {
    const cluster = withFences(OLD, ['n1', 'n3'], access);
    for (const host of HOSTS)
      cluster.write(
        `v/${host}/log/malachi.format`,
        'format=3\nwritten_by=0.30.0\nrequires=0.30.0\n',
      );
    expect(adviceOf(cluster).status).toBe(0);
    expect(cluster.run(`plan-overrun ${cluster.targets}`).stdout).not.toContain('fenced follower');
  });
});

test('a marker that 0.30.0 wrote proves nothing, because the node can be rolled back', () => {
  const cluster = withFences(OLD, ['n1', 'n3']);
  for (const host of HOSTS)
    cluster.write(`v/${host}/log/malachi.format`, 'format=1\nwritten_by=0.30.0\nrequires=0.12.0\n');
  expect(adviceOf(cluster).status).toBe(1);
});

test('the Raft state proves the release beside a metadata file too', () => {
  const cluster = withFences(CURRENT, ['n1', 'n3']);
  cluster.run('metadata v --out metadata.json');
  expect(adviceOf(cluster, 'diagnose v --metadata metadata.json').status).toBe(0);
});

test.each([
  [OLD, 'a follower', 'n1', true],
  [OLD, 'the primary', 'n2', true],
  [CURRENT, 'a follower', 'n1', false],
  [CURRENT, 'the primary', 'n2', false],
])('in %s, %s that is fenced and behind stops a running node: %s', (name, _, host, stops) => {
  const cluster = withFences(name, [host]);
  emptyCopy(cluster, host);
  cluster.start(HOSTS);
  expect(kindsOf(adviceOf(cluster)).includes('stop')).toBe(stops);
});

test('a fenced primary of 0.30.0 that is behind waits for the seal', () => {
  const cluster = withFences(CURRENT, ['n2']);
  emptyCopy(cluster, 'n2');
  cluster.start(HOSTS);
  expect(cluster.diagnose(HOSTS)).toMatchObject({
    status: 1,
    text: expect.stringMatching(/^Wait for the server to finish a seal/) as string,
  });
});

describe.each(ACCESSES)('active copies that end in an empty sealed file, %s', (access) => {
  test('are reopened by a plan on 0.28.4, which can be undone', () => {
    const cluster = withEmptyFiles(OLD, HOSTS, access);
    const [files, records] = [cluster.files(), cluster.records()];
    expect(adviceOf(cluster).segments).toMatchObject([
      { segment: SEGMENT, empty_sealed_files: { length: 3 } },
    ]);

    expect(followLossless(cluster).status).toBe(0);

    expect(cluster.records()).toEqual(records);
    for (const host of HOSTS) {
      const names = readdirSync(cluster.at(`v/${host}/log/${SEGMENT}`));
      expect(names.sort().at(-1)).toMatch(/\.log$/);
    }
    expect(cluster.run(`restore plan.json ${cluster.targets} --apply --yes`).status).toBe(0);
    expect(cluster.files()).toEqual(files);
  });

  test('are no finding on 0.30.0', () => {
    const cluster = withEmptyFiles(CURRENT, HOSTS, access);
    expect(adviceOf(cluster).status).toBe(0);
    cluster.start(HOSTS);
    expect(adviceOf(cluster).status).toBe(0);
  });
});

test.each([
  [['n1'], ['n1']],
  [['n2'], ['n2']],
  [HOSTS, HOSTS],
])('on running nodes of 0.28.4, an empty sealed file on %j stops %j', (hosts, stopped) => {
  const cluster = withEmptyFiles(OLD, hosts);
  cluster.start(HOSTS);
  const stop = adviceOf(cluster).steps.find(({ kind }) => kind === 'stop');
  expect(stop?.nodes).toEqual(stopped.map((host) => `malachi@malachi${host.slice(1)}`));
});

describe('a node without Raft state', () => {
  const N3 = 'malachi@malachi3';

  test('starts last on 0.28.4', () => {
    const cluster = new UnpackedCluster(OLD);
    loseRaftState(cluster, 'n3');
    const { start_order: order, steps } = adviceOf(cluster);
    expect(order).toBe('staged');
    expect(steps.findLast(({ kind }) => kind === 'start')).toMatchObject({
      nodes: [N3],
      adopting: [N3],
      wait_for: { length: 2 },
      report_only_sweep: true,
    });
  });

  test.each<[string, Access]>([
    [CURRENT, 'local'],
    ['raft-0.30/resharded', 'local'],
    ['raft-0.30/resharded', 'remote'],
  ])('starts with its peers in %s, %s, and needs no rebuild', (name, access) => {
    const cluster = new UnpackedCluster(name, access);
    loseRaftState(cluster, 'n3');

    const { start_order: order, steps, next } = adviceOf(cluster);

    expect([order, next]).toEqual(['readmit', []]);
    const starts = steps.filter(({ kind }) => kind === 'start');
    expect(starts).toMatchObject([{ nodes: { length: 3 }, adopting: [N3] }]);
    expect(JSON.stringify(steps)).not.toMatch(/rebuild|SWEEP/);
  });

  test('of a vnode returns while its peers of 0.30.0 serve', () => {
    const cluster = new UnpackedCluster('raft-0.30/resharded');
    loseRaftState(cluster, 'n3');
    cluster.start(['n1', 'n2']);
    const advice = adviceOf(cluster);
    expect(advice.stopped_nodes).toEqual([{ node: N3, verdict: 'start' }]);
    expect(kindsOf(advice)).toEqual(['start', 'check']);
  });

  test('needs no setting if it has no segment either', () => {
    const cluster = new UnpackedCluster(CURRENT);
    loseRaftState(cluster, 'n3');
    for (const name of readdirSync(cluster.at('v/n3/log')))
      rmSync(cluster.at(`v/n3/log/${name}`), { recursive: true });
    cluster.start(['n1', 'n2']);

    const { steps } = adviceOf(cluster, 'diagnose v v/n3');

    expect(steps.find(({ kind }) => kind === 'start')?.what).not.toContain('MALACHI_');
  });
});
