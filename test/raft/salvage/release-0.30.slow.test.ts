/* Diagnoses and salvages the Raft state of whole nodes of release 0.30.0. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { readRaftMetadata } from '../../../src/library/raft-metadata.js';
import { CurrentCluster, entriesOfWal } from '../../helpers/raft/current-cluster.js';
import { uint } from '../../helpers/raft/encoder.js';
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

test('the offer of a salvage states its limit, and the salvage refuses a log that retires a topic', () => {
  const cluster = withLostElection('deleted');
  expect(cluster.plan('--rebuild-raft')).toContain(
    "the salvage is refused after a topic's deletion",
  );
  expect(cluster.run('diagnose', 'v', '--plan-out', 'plan.json', SALVAGE)).toMatchObject({
    status: 4,
    text: expect.stringMatching(/entry \d+ deletes topic scratch.*Start no node yet/) as string,
  });
});

test('a salvage refuses a copy whose manifest declares lost offsets', () => {
  const cluster = new CurrentCluster('raft-0.30/pinned');
  const path = findFile(join(cluster.cwd, 'v/n1/log'), '.manifest');
  writeFileSync(path, withHole(readFileSync(path)));
  cluster.empty(cluster.nodes, 'ra');

  expect(cluster.run('diagnose', 'v').text).toContain('or a declared loss');
  expect(cluster.run('diagnose', 'v', '--plan-out', 'plan.json', SALVAGE)).toMatchObject({
    status: 4,
    text: expect.stringMatching(/a manifest of \S+ on \S+ declares lost offsets/) as string,
  });
});

/** Turns a manifest into one of version 2, without a segment name and with one hole. */
function withHole(manifest: Buffer): Buffer {
  const [commonBytes, holeBytes] = [34, 25];
  const common = Buffer.from(manifest.subarray(0, commonBytes)).fill(2, 4, 5);
  const [baseOffset, nameLength, holeCount] = [uint(0, 8), uint(0, 2), uint(1, 2)];
  const body = Buffer.concat([common, baseOffset, nameLength, holeCount, Buffer.alloc(holeBytes)]);
  return Buffer.concat([body, uint(crc32(body), 4)]);
}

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
