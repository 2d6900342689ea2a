import { utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { overlay } from '../../src/disk/overlay.js';
import { RaftReplays } from '../../src/engine/raft/raft-replays.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { findFile, flip, goldenCase } from '../helpers/raft/volumes.js';
import { MemoryHosts, quietDisk } from '../helpers/remote/memory-hosts.js';

const VOLUMES = ['n1', 'n2', 'n3'];
/** One pass verifies the log, and one replays it. */
const OPENS_PER_READ = 2;

/** Plans the repair of one corrupt record, and then counts how often each node's WAL is read. */
async function plannedRepair(localVolumes: readonly string[] = []) {
  const cluster = tempCopy(goldenCase('clean'));
  flip(findFile(join(cluster, 'n1/log/orders-r0-s0'), '.log'), 25);
  const nodeOf = (volume: string): string =>
    String(
      /ra\/([^/]+)/.exec(findFile(join(cluster, volume, 'ra'), '.wal').slice(cluster.length))?.[1],
    );
  const hosts = new MemoryHosts(
    new Map(VOLUMES.map((one) => [nodeOf(one), join(cluster, one, 'log')])),
  );
  const access = hosts.cluster.hosts;
  for (const volume of localVolumes) access.delete(nodeOf(volume));
  await hosts.plan({}, { hosts: access });

  const opened: string[] = [];
  const disk = overlay(quietDisk, {
    open: (path, ...rest) => {
      opened.push(path);
      return quietDisk.open(path, ...rest);
    },
  });
  hosts.controllerDisk = disk;
  for (const node of access.keys()) hosts.disks.set(node, disk);
  const wals = VOLUMES.map((volume) => findFile(join(cluster, volume, 'ra'), '.wal'));
  const applyAndCountReads = async (): Promise<number[]> => {
    const run = await hosts.run('apply', { hosts: access, replays: new RaftReplays() });
    expect(run).toMatchObject({
      applied: true,
      errors: [],
      diagnosis: { summary: { isHealthy: true } },
    });
    return wals.map((wal) => opened.filter((path) => path === wal).length / OPENS_PER_READ);
  };
  return { hosts, wals, applyAndCountReads };
}

test.each([
  ['every node is remote', []],
  ['one node is local', ['n2']],
])('apply reads each Raft log once if %s', async (_, localVolumes) => {
  const { applyAndCountReads } = await plannedRepair(localVolumes);
  expect(await applyAndCountReads()).toEqual([1, 1, 1]);
});

test('apply reads a Raft log again if it has changed since the check', async () => {
  const { hosts, wals, applyAndCountReads } = await plannedRepair();
  hosts.toHost = (chunk, { kind }) => {
    if (kind === 'unlock') utimesSync(String(wals[1]), 1, 1);
    return chunk;
  };
  expect(await applyAndCountReads()).toEqual([1, 2, 1]);
});
