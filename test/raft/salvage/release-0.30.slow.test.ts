/* Diagnoses and salvages the Raft state of whole nodes of release 0.30.0. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { readRaftMetadata } from '../../../src/library/raft-metadata.js';
import { CurrentCluster, entriesOfWal } from '../../helpers/raft/current-cluster.js';
import { DamagedCluster } from '../../helpers/raft/damaged-cluster.js';
import { findFile } from '../../helpers/raft/volumes.js';

const SALVAGE = '--salvage-raft';

/** Corrupts the first election of the metadata group in every node's WAL. */
function withLostElection(name: string): CurrentCluster {
  const cluster = new CurrentCluster(`raft-0.30/${name}`);
  for (const node of cluster.nodes)
    cluster.changeWal(node, (wal) => {
      const election = entriesOfWal(wal).find(
        ({ uid, start }) =>
          uid.startsWith('MALACH') && wal.subarray(start, start + 12).includes('noop'),
      );
      if (!election) throw new Error(`${node} has no election in its WAL`);
      return wal.fill(0xff, election.start + 12, election.start + 13);
    });
  return cluster;
}

test('a salvage keeps a pinned log at its machine version, and lists the same segments', () => {
  const cluster = withLostElection('pinned');
  cluster.repair(SALVAGE);

  const { groups } = readRaftMetadata(join(cluster.cwd, 'v/n1/ra'));
  expect(groups).toMatchObject([{ machineVersion: 13 }]);
  expect(cluster.state()).toEqual(cluster.expected);
});

test('a salvage keeps a surviving deletion, and leaves the directories to the sweep', () => {
  const cluster = withLostElection('deleted');
  cluster.repair(SALVAGE);
  expect(cluster.state()).toEqual(cluster.expected);
  expect(existsSync(join(cluster.cwd, 'v/n1/log/scratch-r0-s0'))).toBe(true);
});

test('without any entry, a salvage keeps only the later of two topics with one name, and saves the other', () => {
  const cluster = new DamagedCluster('whole-0.30/three-retention');
  cluster.loseRaft();
  expect(cluster.repair(SALVAGE)).toMatch(
    /their topic seems to have been deleted: again-r0-s0.*machine version 14\. Run Malachi 0\.30.*All API tokens are lost/,
  );
  expect(cluster.paths('n1/log/again-*').map((path) => basename(path))).toEqual([
    'again-r1-s0',
    'again-r1-s1',
  ]);
  expect(readFileSync(cluster.at('plan.json.discarded'), 'utf8')).toContain('again:00000');
});

test("a salvage keeps a split range whose primary's disk was refilled from a follower", () => {
  const cluster = new DamagedCluster('whole-0.30/lost-volume');
  cluster.remove('*/log/orders-r2-s0');
  for (const host of ['n1', 'n2']) {
    cluster.remove(host);
    cpSync(cluster.at('v/n3'), cluster.at(`v/${host}`), { recursive: true });
  }
  cluster.loseRaft();
  expect(cluster.repair(SALVAGE)).toMatch(/1 split.*deleted and created again at orders-r1/);
  expect(cluster.paths('*/log/orders-r0-*')).toHaveLength(6);
  expect(cluster.has('plan.json.discarded')).toBe(false);
});

test('without any entry, a salvage restores declared losses, and changes no copy', () => {
  const cluster = new DamagedCluster('whole-0.30/rot-after');
  const logs = () => [...cluster.files()].filter(([path]) => /(events|jobs)-r0-s1/.test(path));
  const before = logs();
  cluster.loseRaft();
  cluster.repair(SALVAGE);
  expect(logs()).toEqual(before);
  expect(cluster.run('diagnose v').status).toBe(0);
});

test('the directories of a retired topic are leftovers, although its segment was active', () => {
  const { stdout } = new CurrentCluster('raft-0.30/deleted').run('diagnose', 'v', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ start_order: 'together' });
});

test.each([
  ['raft-0.30/pinned', 'last', 8, 'intact'],
  ['raft-0.30/pinned', 'last', 7, 'damaged'],
  ['raft-0.30/pinned', 'last', 9, 'damaged'],
  ['raft-0.30/pinned', 'first', 8, 'damaged'],
  ['raft/single', 'last', 8, 'damaged'],
])('in %s, a %s segment file of %i zeros leaves the node %s', (name, place, size, state) => {
  const cluster = new CurrentCluster(name);
  const member = dirname(findFile(join(cluster.cwd, 'v/n1/ra'), '.segment'));
  const number = place === 'last' ? '99' : '0';
  writeFileSync(join(member, `${number.padStart(16, '0')}.segment`), Buffer.alloc(size));

  const { stdout } = cluster.run('diagnose', 'v', '--json');
  expect(JSON.parse(stdout)).toMatchObject({ raft_nodes: [{ state }] });
});
