import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { lockLogRoot } from '../../src/disk/lock.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { settleHosts } from '../../src/operations/hosts/settle-hosts.js';
import { TIMESTAMP, framesOf, writeLog } from '../helpers/clusters/log-files.js';
import { NODES, jsonText, sealedJson, topicJson } from '../helpers/clusters/snapshots.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { noop, numbered } from '../helpers/raft/encoder.js';
import { findFile, memberWal } from '../helpers/raft/volumes.js';
import { hostsOf, type MemoryHosts } from '../helpers/remote/memory-hosts.js';

const DAY_MS = 86_400_000n;
/** With these replicas, the given hosts are no majority. */
const OTHER_NODES = ['malachi@n4', 'malachi@n5', 'malachi@n6', 'malachi@n7'];

/** Each host has a copy of a segment that was sealed at 5, by default with 8 records. */
function overruns(sealedAt: bigint, log = framesOf(0, 8)): MemoryHosts {
  const directory = tempDirectory();
  const roots = new Map(NODES.map((node, at) => [node, join(directory, `n${at + 1}`, 'log')]));
  for (const root of roots.values()) writeLog(join(root, 'orders-r0-s0'), 0, log);
  const seal = {
    length: 5,
    byte_size: framesOf(0, 5).length,
    sealed_at: sealedAt,
    replica_set: [...NODES, ...OTHER_NODES],
  };
  const topics = [topicJson('orders', [sealedJson(0, seal)])];
  writeFileSync(join(directory, 'metadata.json'), jsonText({ topics }));
  return hostsOf({ roots, directory });
}

/** Returns, for each host, whether its files changed, and the code of its error. */
async function settle(hosts: MemoryHosts, { dropRot = false } = {}) {
  const before = hosts.logDirectories();
  const batch = { batchSize: 10, after: null, replicationFactor: null, partial: true, failed: [] };
  const inputs = { ...hosts.cluster, ...batch, inventories: [], failedHosts: [] };
  const how = { plan: null, all: true, apply: true, dropRot, assumeStopped: false };
  const request = { ...how, inputs, quarantine: null, remoteQuarantine: 'quarantine' };
  const { results } = await settleHosts(hosts.controller, request, {
    onInterrupt: () => () => undefined,
  });
  return hosts.logDirectories().map((tree, at) => ({
    isChanged: [...tree].join() !== [...(before[at] ?? [])].join(),
    code: results.find(({ replica }) => replica === NODES[at])?.error?.code,
  }));
}

const SETTLED = { isChanged: true, code: undefined };

test.each([0, 2])(
  'leaves the log directory of host %i alone while it is locked',
  async (locked) => {
    const hosts = overruns(TIMESTAMP + DAY_MS);
    const lock = lockLogRoot(nodeDisk, String([...hosts.roots.values()][locked]));
    onTestFinished(() => lock.release());
    expect(await settle(hosts)).toEqual(
      NODES.map((_, at) => (at === locked ? { isChanged: false, code: 'ELOCKED' } : SETTLED)),
    );
  },
);

test.each([
  ['truncates records that precede the seal', DAY_MS, SETTLED],
  [
    'refuses to truncate a topic that was recreated after the seal',
    -DAY_MS,
    { isChanged: false, code: 'EMETADATA' },
  ],
])('%s', async (_, delay, outcome) => {
  expect(await settle(overruns(TIMESTAMP + delay))).toEqual(NODES.map(() => outcome));
});

test.each([false, true])('truncates rot after the seal only on request: %s', async (dropRot) => {
  const sealedBytes = framesOf(0, 5).length;
  const rotten = framesOf(0, 8).fill(0x55, sealedBytes + 25, sealedBytes + 26);
  const hosts = overruns(TIMESTAMP + DAY_MS, rotten);
  await settle(hosts, { dropRot });
  for (const root of hosts.roots.values())
    expect(readFileSync(findFile(root, '.log'))).toEqual(dropRot ? framesOf(0, 5) : rotten);
});

test('leaves a host alone if its Raft files have changed since they were measured', async () => {
  const hosts = overruns(TIMESTAMP + DAY_MS);
  const wals = [...hosts.roots].map(([node, root]) => {
    const wal = join(root, '../ra', node, '0000000000000001.wal');
    mkdirSync(dirname(wal), { recursive: true });
    writeFileSync(wal, memberWal([]));
    return wal;
  });
  hosts.toHost = (chunk, { node, kind }) => {
    if (node === NODES[1] && kind === 'seal')
      writeFileSync(itemAt(wals, 1), memberWal(numbered([noop(12)])));
    return chunk;
  };
  expect(await settle(hosts)).toEqual([SETTLED, { isChanged: false, code: 'EOUTDATED' }, SETTLED]);
});
