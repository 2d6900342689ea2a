import {
  appendFileSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import type { Disk } from '../../src/disk/disk.js';
import { overlay } from '../../src/disk/overlay.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import type { ClusterPlan, CopyPlan } from '../../src/policy/advice/plan/plan.js';
import { StorageError } from '../../src/errors.js';
import { readPlanFile } from '../../src/operations/plan/plan-file.js';
import { encodeWireFrame } from '../../src/remote/transport/frames.js';
import { writeMetadata } from '../helpers/clusters/faulty-cluster.js';
import { logName, writeLog, framesOf } from '../helpers/clusters/log-files.js';
import { withOpenFile } from '../helpers/disk/open-file.js';
import { readTree } from '../helpers/disk/tree.js';
import { hostsOf, quietDisk, type MemoryHosts } from '../helpers/remote/memory-hosts.js';
import { NODES, outage, type Outage } from '../helpers/remote/outage.js';

const [N1, N2, N3] = NODES;

async function planned(cluster = outage()) {
  const hosts = hostsOf(cluster);
  const { plan } = await hosts.plan();
  if (!plan) throw new Error('no plan was written');
  return { cluster, hosts, plan };
}

const logOf = (cluster: Outage, node: number, range: number) =>
  join(cluster.copy(node, range), logName(0));

const CHANGES: Record<string, (cluster: Outage) => void> = {
  'a healthy file grew': (cluster) => appendFileSync(logOf(cluster, 3, 0), 'x'),
  'a donor grew': (cluster) => appendFileSync(logOf(cluster, 3, 1), framesOf(6, 7)),
  'a planned copy grew': (cluster) => appendFileSync(logOf(cluster, 1, 2), framesOf(8, 9)),
  'a segment was added': (cluster) => void writeLog(cluster.copy(2, 9), 0, framesOf(0, 1)),
  'a node restarted': ({ directory }) =>
    writeFileSync(join(directory, 'n2/data/malachi.incarnation'), '2\n'),
};

const touch = (cluster: Outage): void => utimesSync(logOf(cluster, 3, 0), 1, 1);

test.each([...Object.entries(CHANGES), ['a healthy file was touched', touch] as const])(
  'refuses to apply a plan after %s',
  async (_, change) => {
    const { cluster, hosts } = await planned();
    change(cluster);
    const before = hosts.volumes();
    expect(await hosts.run('apply')).toMatchObject({
      applied: false,
      errors: [{ code: 'EOUTDATED', exitCode: 4 }],
    });
    expect(hosts.volumes()).toEqual(before);
  },
);

test.each(Object.entries(CHANGES))('refuses to undo a plan after %s', async (_, change) => {
  const { cluster, hosts } = await planned();
  await hosts.run('apply');
  change(cluster);
  const before = hosts.volumes();
  expect(await hosts.run('undo')).toMatchObject({ applied: false, errors: [{ exitCode: 4 }] });
  expect(hosts.volumes()).toEqual(before);
});

test('undoes a plan although modification times have changed', async () => {
  const { cluster, hosts } = await planned();
  const original = hosts.volumes();
  await hosts.run('apply');
  touch(cluster);
  expect(await hosts.run('undo')).toMatchObject({ applied: true, errors: [] });
  expect(hosts.volumes()).toEqual(original);
});

test('accepts refreshed metadata only if its segments are the same', async () => {
  const { cluster, hosts } = await planned();
  const segments = cluster.segments.map((one) => ({ ...one, truth: one.truth.slice(1) }));
  writeMetadata({ ...cluster, segments });
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'EOUTDATED' }]);
  writeMetadata(cluster);
  appendFileSync(join(cluster.directory, 'metadata.json'), '\n');
  expect((await hosts.run('apply')).errors).toEqual([]);
});

test('changes no host if another has a running node or cannot be reached', async () => {
  const { hosts } = await planned();
  const before = hosts.volumes();
  const running = overlay(quietDisk, {
    whoHolds: () => ({ kind: 'held', path: 'a.wal' }),
    readLink: (path) => (path.endsWith('ns/pid') ? 'pid:[1]' : nodeDisk.readLink(path)),
  });
  hosts.disks.set(N2, running);
  hosts.fromHost = (chunk, { node }) => (node === N3 ? null : chunk);
  expect((await hosts.run('apply')).errors).toMatchObject([
    { code: 'EINUSE', exitCode: 4 },
    { code: 'EHOST', exitCode: 3 },
  ]);
  expect(hosts.volumes()).toEqual(before);
});

test.each(['raft', `raft/${N1}`])(
  'refuses to apply a plan while a WAL is open in the ra_dir %s',
  async (raDir) => {
    const { cluster, hosts } = await planned();
    const wal = join(cluster.directory, 'raft', N1, '0000000000000001.wal');
    mkdirSync(dirname(wal), { recursive: true });
    writeFileSync(wal, '');
    hosts.disks.set(N1, withOpenFile(wal));
    const access = new Map(hosts.cluster.hosts);
    access.set(N1, { exec: [N1], program: 'malachi', raDir: join(cluster.directory, raDir) });
    const before = hosts.volumes();
    expect((await hosts.run('apply', { hosts: access })).errors).toMatchObject([
      { code: 'EINUSE' },
    ]);
    expect(hosts.volumes()).toEqual(before);
  },
);

/** A disk that silently alters `log` when a file is renamed to it. */
function altering(log: string): Disk {
  const rename = (from: string, to: string): void => {
    nodeDisk.rename(from, to);
    if (to === log) writeFileSync(log, readFileSync(log).fill(0x55, 25, 26));
  };
  return overlay(quietDisk, { rename });
}

const ALTERED = {
  code: 'ECHANGED',
  message: expect.stringContaining('does not match the plan after writing') as string,
};

test('reports a copy that the disk has altered during its installation', async () => {
  const { cluster, hosts } = await planned();
  const log = logOf(cluster, 1, 3);
  hosts.disks.set(N1, altering(log));
  expect((await hosts.run('apply')).errors).toMatchObject([ALTERED]);
  expect(readdirSync(dirname(log))).toContain('REPAIRING');
});

test('reports a copy that the disk has altered during a resumed installation', async () => {
  const { cluster, hosts } = await planned();
  const log = logOf(cluster, 1, 3);
  const rename = (from: string, to: string): void => {
    if (to === log) throw new StorageError('EIO', log, 'the rename failed');
    nodeDisk.rename(from, to);
  };
  hosts.disks.set(N1, overlay(quietDisk, { rename }));
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'EIO' }]);
  expect(readdirSync(dirname(log))).toContain('REPAIRING');
  hosts.disks.set(N1, altering(log));
  expect((await hosts.run('apply')).errors).toMatchObject([ALTERED]);
  expect(readdirSync(dirname(log))).toContain('REPAIRING');
});

test('refuses an undo without the backups', async () => {
  const { hosts } = await planned();
  await hosts.run('apply');
  const quarantine = { local: '/nonexistent', remote: 'another' };
  expect(await hosts.run('undo', { quarantine })).toMatchObject({
    applied: false,
    errors: [{ exitCode: 4 }],
  });
});

test('fills a blank volume only after confirmation, and undoes that completely', async () => {
  const cluster = outage({ batches: true, shard: 'shard_3' });
  const root = join(cluster.directory, 'n1/data');
  rmSync(root, { recursive: true });
  mkdirSync(root);
  const { hosts } = await planned(cluster);
  const before = hosts.volumes();
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'EWANTSYES' }]);
  expect(hosts.volumes()).toEqual(before);
  expect((await hosts.run('apply', { confirmedVolumes: [N1] })).diagnosis).toMatchObject({
    segments: [],
    errors: [],
    start: { order: { kind: 'staged', later: [N1] } },
  });
  expect(readdirSync(root)).toEqual(['malachi.format', 'shard_3']);
  await hosts.run('undo');
  expect(hosts.volumes()).toEqual(before);
});

test('rejects an edited plan, and a plan whose data is damaged', async () => {
  const { hosts } = await planned();
  const before = hosts.volumes();
  const blocks = `${hosts.planPath}.blocks`;
  expect(statSync(blocks).mode & 0o077).toBe(0);
  writeFileSync(blocks, readFileSync(blocks).fill(1, 50, 51));
  await expect(hosts.run('apply')).rejects.toThrow('a missing or corrupt block');
  expect(hosts.volumes()).toEqual(before);
  writeFileSync(
    hosts.planPath,
    readFileSync(hosts.planPath, 'utf8').replace('orders-r3-s0', 'orders-r4-s0'),
  );
  expect(() => readPlanFile(nodeDisk, hosts.planPath)).toThrow('edited or corrupt');
});

function withCreatedCopy(
  plan: ClusterPlan,
  edit: (copy: CopyPlan) => Partial<CopyPlan>,
): ClusterPlan {
  const nodes = plan.nodes.map((node) => ({
    ...node,
    copies: node.copies.map((copy) =>
      copy.action === 'create' ? { ...copy, ...edit(copy) } : copy,
    ),
  }));
  return { ...plan, nodes };
}

const renamed = (name: string) => (copy: CopyPlan) => ({
  after: (copy.after ?? []).slice(0, 1).map((file) => ({ ...file, name })),
});

test.each<[string, (plan: ClusterPlan) => ClusterPlan]>([
  ['a parent directory', (plan) => withCreatedCopy(plan, () => ({ path: '../orders-r3-s0' }))],
  ['an absolute path', (plan) => withCreatedCopy(plan, () => ({ path: '/orders-r3-s0' }))],
  ['a file outside its copy', (plan) => withCreatedCopy(plan, renamed('../../x.log'))],
  ['a file that is no segment file', (plan) => withCreatedCopy(plan, renamed('x.log'))],
  ['an ID that is a path', (plan) => ({ ...plan, id: '../../elsewhere' })],
])('an agent rejects a plan with %s, even if the controller accepts it', async (_, edit) => {
  const { cluster, hosts, plan } = await planned();
  const before = readTree(cluster.directory);
  const { errors } = await hosts.run('apply', { plan: edit(plan) });
  expect(errors[0]).toMatchObject({ code: 'EPROTO' });
  expect(readTree(cluster.directory)).toEqual(before);
});

test('an agent writes through no link that appeared after planning', async () => {
  const { cluster, hosts } = await planned();
  const away = join(cluster.directory, 'away');
  renameSync(cluster.copy(1, 1), away);
  symlinkSync(away, cluster.copy(1, 1));
  const before = readTree(cluster.directory);
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'ELINK' }]);
  expect(readTree(cluster.directory)).toEqual(before);
});

/** Edits the final message of one kind of request from n2. */
function editResponses(hosts: MemoryHosts, request: string, edit: (json: string) => string): void {
  hosts.fromHost = (chunk, { node, kind }) =>
    node === N2 && kind === request && chunk.includes('"result"')
      ? encodeWireFrame({
          type: 'message',
          id: chunk.readUInt32BE(5),
          value: JSON.parse(edit(chunk.toString('utf8', 9))),
        })
      : chunk;
}

test.each([
  ['"orders-r0-s0"', '"../../../orders-r0-s0"'],
  ['"path":"orders-r1-s0"', '"path":"shard_1/../../../orders-r1-s0"'],
  [`"${logName(0)}"`, '"../../../../x.log"'],
  ['"shards":[]', '"shards":["../../../x"]'],
])(
  'the controller stages nothing outside its directory if a host turns %s into %s',
  async (from, to) => {
    const hosts = hostsOf(outage());
    editResponses(hosts, 'list', (json) => json.replace(from, to));
    await expect(hosts.plan()).rejects.toMatchObject({ code: 'EPROTO', exitCode: 3 });
    expect(readdirSync(hosts.workplace)).toEqual([]);
  },
);

test('the controller stages no block that differs from its digest', async () => {
  const hosts = hostsOf(outage());
  hosts.fromHost = (chunk, { kind, received }) =>
    kind === 'read' && received.length > 0 && chunk[0] === 0x42 ? chunk.fill(7, 9, 10) : chunk;
  await expect(hosts.plan()).rejects.toMatchObject({ code: 'EOUTDATED' });
});

test('writes no plan if a file changes during the diagnosis', async () => {
  const cluster = outage();
  const hosts = hostsOf(cluster);
  hosts.toHost = (chunk, { kind }) => {
    if (kind === 'list') utimesSync(logOf(cluster, 2, 0), 1, 1);
    return chunk;
  };
  await expect(hosts.plan()).rejects.toThrow('files changed during the diagnosis');
});

test('rejects two nodes with one directory on one host', async () => {
  const cluster = outage();
  const root = itemAt([...cluster.roots.values()], 0);
  const hosts = hostsOf({ ...cluster, roots: new Map([...cluster.roots, [N2, root]]) });
  await expect(hosts.plan()).rejects.toThrow('expected a separate log directory');
});

test('needs --without for a host that cannot be reached', async () => {
  const hosts = hostsOf(outage());
  hosts.fromHost = (chunk, { node }) => (node === N3 ? null : chunk);
  await expect(hosts.plan()).rejects.toMatchObject({ code: 'EHOST', exitCode: 3 });
  await hosts.plan({}, { without: [N3] });
  const { nodes, diagnosis } = await hosts.run('apply');
  expect(nodes.map(({ node }) => node)).toEqual([N1, N2]);
  expect(diagnosis).toMatchObject({ without: [N3], summary: { isHealthy: true } });
});

test('refuses an install if another run has changed the files since the check', async () => {
  const { hosts } = await planned();
  const before = hosts.logDirectories();
  const stale = (chunk: Buffer) =>
    Buffer.from(
      chunk
        .toString('latin1')
        .replace(/("pending":\["orders-r)\d/, (_, head: string) => `${head}9`),
      'latin1',
    );
  hosts.toHost = (chunk, { kind }) => (kind === 'install' ? stale(chunk) : chunk);
  const { errors } = await hosts.run('apply');
  expect(errors[0]?.message).toContain('another run has changed the files');
  expect(hosts.logDirectories()).toEqual(before);
});
