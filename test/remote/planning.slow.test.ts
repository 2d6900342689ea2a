import {
  cpSync,
  existsSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { combineRaftReports } from '../../src/engine/raft/node-report.js';
import { readRaft } from '../../src/engine/raft/read-raft.js';
import { BLOCK_BYTES } from '../../src/policy/advice/plan/plan.js';
import { diagnoseHosts } from '../../src/operations/hosts/diagnose-hosts.js';
import { openHosts } from '../../src/remote/transport/hosts.js';
import { writeMetadata } from '../helpers/clusters/faulty-cluster.js';
import { frames } from '../helpers/clusters/copies.js';
import { framesOf, logName, writeLog } from '../helpers/clusters/log-files.js';
import { END, MISHAP_SEGMENT, ROLL } from '../helpers/clusters/mishaps.js';
import { FaultyDisk } from '../helpers/disk/faulty-disk.js';
import { withoutProcesses } from '../helpers/disk/quiet-disk.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { clusterAfter } from '../helpers/operations/both-ways.js';
import { cluster as volumeCluster } from '../helpers/raft/cluster.js';
import { command, numbered, walFile } from '../helpers/raft/encoder.js';
import {
  HOLD,
  VOLUMES,
  findFile,
  flip,
  goldenCase,
  nodeName,
  raDirs,
  register,
  seal,
} from '../helpers/raft/volumes.js';
import { MemoryHosts, hostsOf } from '../helpers/remote/memory-hosts.js';
import { HEALTHY_VALUE, NODES, outage } from '../helpers/remote/outage.js';
import { commandArgv } from '../../src/policy/commands/command-call.js';
import { inventoryProcedure } from '../../src/remote/agent/handlers.js';

const [N1, N2, N3] = NODES;

const traffic = ({ exchanges }: MemoryHosts): Buffer =>
  Buffer.concat(exchanges.flatMap(({ sent, received }) => [...sent, ...received]));

const volumesAt = (directory: string): MemoryHosts =>
  new MemoryHosts(
    new Map(VOLUMES.map((volume) => [nodeName(volume), join(directory, volume, 'log')])),
  );

test('moves no healthy record, and each other block at most once in each direction', async () => {
  const hosts = hostsOf(outage({ valueBytes: 200_000 }));
  await hosts.plan();
  // Two segments of five blocks, one corrupt block, and an overrun that touches three blocks.
  expect(traffic(hosts).length).toBeLessThan(14 * BLOCK_BYTES);
  const planning = traffic(hosts).length;
  await hosts.run('apply');
  // One corrupt block, the new end of the overrun copy, and the missing copy from and to a host.
  expect(traffic(hosts).length - planning).toBeLessThan(12 * BLOCK_BYTES);
  expect(traffic(hosts).includes(HEALTHY_VALUE)).toBe(false);
  const requests = hosts.exchanges.filter(({ node }) => node === N1).map(({ kind }) => kind);
  expect(requests).toEqual([
    'inventory',
    'digest',
    'list',
    'read',
    'check',
    // The plan removes an overrun, so `apply` checks again that no majority has it.
    'probe',
    'install',
    'inventory',
    'inventory',
  ]);
});

test('a diagnosis without a plan fetches no record, and leads to the plan', async () => {
  const hosts = hostsOf(outage());
  const { steps, segments } = await diagnoseHosts(hosts.controller, hosts.cluster);
  expect(segments).toHaveLength(3);
  expect(new Set(hosts.exchanges.map(({ kind }) => kind))).toEqual(new Set(['inventory']));
  expect(steps.map(({ commands }) => commands.flatMap(commandArgv).join(' '))).toEqual([
    'malachi diagnose --cluster cluster.json --plan-out plan.json',
  ]);
});

test('leaves a conflict unresolved until a history is chosen, and then lists the discarded records', async () => {
  const hosts = hostsOf(clusterAfter(['active', ['another history', 'n3']]));
  const { plan, diagnosis } = await hosts.plan();
  expect(plan?.unresolved).toEqual([{ segment: MISHAP_SEGMENT, reason: 'conflict' }]);
  expect(
    diagnosis.steps.flatMap(({ choices = [] }) =>
      choices.map(({ commands }) => commands.flatMap(commandArgv).at(-1)),
    ),
  ).toEqual([N1, N3].map((node) => `${MISHAP_SEGMENT}=${node}`));
  expect(diagnosis.steps.flatMap(({ choices = [] }) => choices)).toMatchObject([
    { history: { nodes: [N1, N2] } },
    { history: { nodes: [N3] } },
  ]);
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(false);
  const chosen = await hosts.plan({ prefer: [{ segment: MISHAP_SEGMENT, node: N3 }] });
  expect(chosen.plan).toMatchObject({
    unresolved: [],
    losses: [{ kind: 'discarded', nodes: [N1, N2], offsets: [{ first: 106n, last: 111n }] }],
  });
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
});

test('inserts placeholders only on request, and keeps an applied plan for its undo', async () => {
  const cluster = clusterAfter([
    'sealed',
    ['rot in the first record', 'n1 n2 n3'],
    ['a lost last file', 'n2'],
  ]);
  const hosts = hostsOf(cluster);
  const original = hosts.volumes();
  expect((await hosts.plan()).plan).toMatchObject({ losses: [], unresolved: [{ reason: 'lost' }] });
  const { plan, previousPlan } = await hosts.plan({ fillLost: [MISHAP_SEGMENT] });
  expect(previousPlan).toBeNull();
  expect(plan?.losses).toMatchObject([
    { kind: 'placeholders', offsets: [{ first: 100n, last: 100n }] },
  ]);
  await hosts.run('apply');
  const next = await hosts.plan();
  expect(next.previousPlan).toBe(join(hosts.workplace, `plan.${plan?.id}.json`));
  await hosts.run('undo', { path: String(next.previousPlan) });
  expect(hosts.volumes()).toEqual(original);
});

test.each([
  [{ fillLost: ['orders-r0-s7'] }, 'expected a segment that the metadata lists'],
  [{ prefer: [{ segment: MISHAP_SEGMENT, node: 'malachi@n9' }] }, 'expected a node of the cluster'],
])('rejects a mistyped choice', async (choices, message) => {
  const hosts = hostsOf(clusterAfter(['active', ['another history', 'n3']]));
  await expect(hosts.plan(choices)).rejects.toThrow(message);
});

test('overwrites no file that is not a plan', async () => {
  const hosts = hostsOf(outage());
  writeFileSync(hosts.planPath, '{"nodes": {}}');
  await expect(hosts.plan()).rejects.toMatchObject({ code: 'EEXIST', exitCode: 4 });
});

test('leaves missing sealed copies to the nodes with --backfill', async () => {
  const cluster = outage();
  const hosts = hostsOf(cluster);
  await hosts.plan({}, { backfill: true });
  const { diagnosis } = await hosts.run('apply');
  expect(existsSync(cluster.copy(1, 3))).toBe(false);
  expect(diagnosis?.steps.map(({ kind }) => kind)).toEqual(['start', 'check']);
});

test('repairs a copy with a bad sector', async () => {
  const cluster = outage({ valueBytes: 5000 });
  const hosts = hostsOf(cluster);
  const path = join(cluster.copy(2, 0), logName(0));
  const [intact, { ino }] = [readFileSync(path), statSync(path)];
  const isBad = (call: { name: string; path: string }) =>
    call.name === 'read' && call.path === path && statSync(path).ino === ino;
  hosts.disks.set(
    N2,
    withoutProcesses(new FaultyDisk().inject({ kind: 'fail', code: 'EIO' }, isBad)),
  );
  await hosts.plan();
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  expect(statSync(path).ino).not.toBe(ino);
  expect(readFileSync(path)).toEqual(intact);
});

const GOLDEN = readdirSync(goldenCase('.')).filter((name) =>
  existsSync(goldenCase(`${name}/n3/ra`)),
);

async function remoteRaft(hosts: MemoryHosts) {
  const body = { records: false, readsRaft: true, stamps: false };
  const responses = await Promise.all(
    openHosts(hosts.controller, hosts.cluster).map((host) => host.call(inventoryProcedure, body)),
  );
  return combineRaftReports(
    responses.flatMap(({ raft }) => raft.map((report) => ['', report] as const)),
  );
}

test.each(GOLDEN)(
  'hosts that read their own Raft state agree with a local read: %s',
  async (name) => {
    const directory = goldenCase(name);
    expect(await remoteRaft(volumesAt(directory))).toEqual(readRaft(nodeDisk, raDirs(directory)));
  },
);

test('reports a corrupt Raft member as a local read does', async () => {
  const directory = tempCopy(goldenCase('clean'));
  flip(findFile(join(directory, 'n1'), '.wal'), 200);
  const raft = await remoteRaft(volumesAt(directory));
  expect(raft.faults).toHaveLength(1);
  expect(raft).toEqual(readRaft(nodeDisk, raDirs(directory)));
});

test('recovers real volumes without a metadata file, and sends no entry of another group', async () => {
  const directory = tempCopy(goldenCase('lagging'));
  const hash = 'password-hash-'.repeat(4);
  for (const volume of VOLUMES)
    writeFileSync(
      join(directory, volume, 'ra', nodeName(volume), '0000000000000099.wal'),
      walFile('USERS', numbered([command('put_user', 'admin', hash)])),
    );
  const hosts = volumesAt(directory);
  await hosts.plan();
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  expect(traffic(hosts).includes(hash)).toBe(false);
});

test('refuses a plan after the Raft state has changed', async () => {
  const directory = tempCopy(goldenCase('lagging'));
  const hosts = volumesAt(directory);
  await hosts.plan();
  for (const volume of VOLUMES) {
    rmSync(join(directory, volume, 'ra'), { recursive: true });
    cpSync(goldenCase(`retention/${volume}/ra`), join(directory, volume, 'ra'), {
      recursive: true,
    });
  }
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'EOUTDATED' }]);
});

test('warns about a legal hold when the plan is reviewed', async () => {
  const { at, setLog } = volumeCluster('tail');
  setLog(register(0, 0), seal(0, 15, 1099), register(1, 15), HOLD);
  flip(at(`n1/log/orders-r0-s0/${logName(0)}`), 100);
  const hosts = volumesAt(at('.'));
  await hosts.plan();
  expect(hosts.notes.join()).not.toContain('legal hold');
  await hosts.run('apply', { apply: false });
  expect(hosts.notes.join()).toContain('topic orders is under legal hold');
});

test.each([
  [60, false],
  [40, true],
])('with 11 of %i copies missing, questioning the volume is %s', async (segments, isQuestioned) => {
  const healthy = clusterAfter(['sealed']);
  const names = Array.from({ length: segments }, (_, range) => `orders-r${range}-s0`);
  for (const [node, root] of healthy.roots)
    for (const name of names.slice(node === N1 ? 12 : 1))
      cpSync(join(root, MISHAP_SEGMENT), join(root, name), { recursive: true });
  writeMetadata({
    ...healthy,
    segments: names.map((name) => ({ ...itemAt(healthy.segments, 0), name })),
  });
  const hosts = hostsOf(healthy);
  const { steps } = await diagnoseHosts(hosts.controller, hosts.cluster);
  expect(steps.some(({ kind }) => kind === 'volume')).toBe(isQuestioned);
});

test('counts as discarded only the records that the chosen history does not share', async () => {
  const cluster = clusterAfter(['active']);
  const rival = Buffer.concat([
    frames(ROLL, ROLL + 1),
    framesOf(ROLL + 1, ROLL + 2, 'other'),
    frames(ROLL + 2, END + 1),
  ]);
  writeLog(join(cluster.directory, 'n3/data', MISHAP_SEGMENT), ROLL, rival);
  const { plan } = await hostsOf(cluster).plan({ prefer: [{ segment: MISHAP_SEGMENT, node: N1 }] });
  expect(plan?.losses).toMatchObject([
    {
      kind: 'discarded',
      nodes: [N3],
      // Offset 112 follows records that both histories share, so it is kept.
      offsets: [{ first: 107n, last: 107n }],
    },
  ]);
});

test('writes no plan while any node is running, and says to stop it', async () => {
  const hosts = hostsOf(outage());
  hosts.fromHost = (chunk, { node }) =>
    node === N3 && chunk.includes('"activity":"stopped"')
      ? Buffer.from(
          chunk.toString('latin1').replace('"activity":"stopped"', '"activity":"running"'),
          'latin1',
        )
      : chunk;
  const { plan, diagnosis } = await hosts.plan();
  expect(plan).toBeNull();
  expect(diagnosis.steps).toMatchObject([
    { kind: 'stop', nodes: [N3] },
    { action: 'create_plan', number: 2 },
  ]);
});
