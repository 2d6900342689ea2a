/* Rebuilds and salvages the Raft state of whole nodes of release 0.30.0 that their peers admitted later. */
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { expect, test } from 'vitest';
import { DamagedCluster } from '../../helpers/raft/damaged-cluster.js';

const GROUPS = 7;
const textOf = (path: string): string => readFileSync(path, 'latin1');
const uidsOn = (cluster: DamagedCluster, host: string): string[] =>
  cluster.paths(`${host}/ra/*/*/config`).map((path) => basename(dirname(path)));

function expectVoters(cluster: DamagedCluster, hosts: readonly string[]): void {
  for (const host of hosts) {
    const configs = cluster.paths(`${host}/ra/*/*/config`).map(textOf);
    expect(configs).toHaveLength(GROUPS);
    expect(configs.join()).not.toContain('membership');
  }
  expect(JSON.parse(cluster.run('diagnose v --json').stdout)).toMatchObject({
    start_order: 'together',
    raft_nodes: cluster.hosts.map(() => ({ state: 'intact' })),
  });
}

test.each([
  ['grown', ['n1']],
  ['grown', ['n1', 'n2']],
  ['replaced', ['n2']],
])('in %s, the rebuilt members of %j vote', (name, lost) => {
  const cluster = new DamagedCluster(`raft-0.30/${name}`);
  cluster.loseRaft(lost);
  cluster.repair('--rebuild-raft');
  expectVoters(cluster, lost);
});

test('an admitted member gets the uid that the log gives it', () => {
  const cluster = new DamagedCluster('raft-0.30/grown');
  const uids = uidsOn(cluster, 'n2');
  cluster.loseRaft(['n2']);
  cluster.repair('--rebuild-raft');
  expect(uidsOn(cluster, 'n2')).toEqual(uids);
});

test('finds and rebuilds a member that waits for a promotion which the log never gives it', () => {
  const cluster = new DamagedCluster('raft-0.30/grown');
  for (const path of cluster.paths('n1/ra/*/*/config'))
    writeFileSync(path, textOf(path).replace('#{', '#{membership => promotable,'));
  expect(JSON.parse(cluster.run('diagnose v --json').stdout)).toMatchObject({
    raft_nodes: [{ state: 'damaged' }, { state: 'intact' }, { state: 'intact' }],
  });
  cluster.repair('--rebuild-raft');
  expectVoters(cluster, ['n1']);
});

test.each<[string, (cluster: DamagedCluster) => void]>([
  ['only the config files', (cluster) => cluster.remove('*/ra/*/{*.wal,*/*.segment}')],
  ['every entry but an admission', (cluster) => cluster.corruptEntry('$ra_cluster_change')],
])('a salvage of a grown cluster from %s makes every node a voter', (_, damage) => {
  const cluster = new DamagedCluster('raft-0.30/grown');
  damage(cluster);
  cluster.repair('--salvage-raft');
  expectVoters(cluster, cluster.hosts);
});

test('nodes that wait for their admission need no rebuild', () => {
  const cluster = new DamagedCluster('growth-0.30/waiting');
  const { stdout } = cluster.run('diagnose v --json');
  expect(stdout).not.toContain('--rebuild-raft');
  expect((JSON.parse(stdout) as { steps: unknown[] }).steps).toContainEqual(
    expect.objectContaining({ kind: 'start' }),
  );
});

test('a rebuild of the founder leaves the waiting nodes alone', () => {
  const cluster = new DamagedCluster('growth-0.30/waiting');
  cluster.remove('n1/ra/*/names.dets');
  cluster.run('diagnose v --plan-out plan.json --rebuild-raft');
  cluster.run('apply plan.json v --apply --yes');
  expect(cluster.paths('*/ra/*/names.dets')).toHaveLength(3);
  expect(cluster.paths('*/ra/*/*/config')).toEqual(cluster.paths('n1/ra/*/*/config'));
});

test('a salvage completes a growth', () => {
  const cluster = new DamagedCluster('growth-0.30/waiting');
  cluster.corruptEntry('create_topic');
  expect(cluster.repair('--salvage-raft')).toContain('Check these assumptions: the nodes are');
  expectVoters(cluster, cluster.hosts);
});
