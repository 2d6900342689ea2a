import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, linkSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { itemAt } from '../../src/basics/lists.js';
import { overlay } from '../../src/disk/overlay.js';
import { changedCopies } from '../../src/policy/advice/plan/copy-files.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { frameAt, logName, writeLog } from '../helpers/clusters/log-files.js';
import { pathsBelow } from '../helpers/raft/real-volumes.js';
import { flip } from '../helpers/raft/volumes.js';
import { resetTimes } from '../helpers/disk/crash-states.js';
import { damagedHost } from '../helpers/remote/damaged-host.js';
import { hostsOf, quietDisk, type MemoryHosts } from '../helpers/remote/memory-hosts.js';
import { NODES, outage, type Outage } from '../helpers/remote/outage.js';
import { powerCut } from '../helpers/remote/power-cut.js';

const VALUE_BYTES = 50_000;
const logOf = (cluster: Outage, node: number, range: number): string =>
  join(cluster.copy(node, range), logName(0));
const backupsOf = ({ directory }: Outage): string[] => pathsBelow(directory, /\.log\.\d+-\d+$/);
const bytesOf = ({ exchanges }: MemoryHosts, kind: string): number =>
  Buffer.concat(exchanges.flatMap((one) => (one.kind === kind ? one.received : []))).length;

test('appends only the missing bytes in place, without staging or backing up a record', async () => {
  const cluster = powerCut(VALUE_BYTES);
  const hosts = hostsOf(cluster);
  const original = hosts.volumes();
  const inodes = () => [0, 1, 2, 3].map((range) => statSync(logOf(cluster, 1, range)).ino);
  const before = inodes();
  const { plan } = await hosts.plan();
  expect(plan).toMatchObject({ losses: [], unresolved: [] });
  expect(plan?.nodes.flatMap(changedCopies).map((one) => one.copiedRecords)).toEqual([
    3n,
    3n,
    3n,
    3n,
  ]);
  expect(schemaViolations(readFileSync(hosts.planPath, 'utf8'))).toEqual([]);
  expect(bytesOf(hosts, 'read')).toBe(0);
  expect(statSync(`${hosts.planPath}.blocks`).size).toBeLessThan(1000);
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  expect(Math.round(bytesOf(hosts, 'read') / VALUE_BYTES)).toBe(12);
  expect(hosts.exchanges.filter(({ kind }) => kind === 'read')).toHaveLength(1);
  expect([inodes(), backupsOf(cluster)]).toEqual([before, []]);
  expect((await hosts.run('undo')).errors).toEqual([]);
  expect(hosts.volumes()).toEqual(original);
});

test('truncates an overrun in place, and backs up only the removed records', async () => {
  const cluster = outage({ valueBytes: VALUE_BYTES });
  const hosts = hostsOf(cluster);
  const { ino, size } = statSync(logOf(cluster, 1, 2));
  await hosts.plan();
  await hosts.run('apply');
  expect(statSync(logOf(cluster, 1, 2))).toMatchObject({ ino, size: (size * 6) / 8 });
  const [backup] = backupsOf(cluster).filter((path) => path.includes('orders-r2-s0'));
  expect(Math.round(statSync(String(backup)).size / VALUE_BYTES)).toBe(2);
});

test('changes no other name of a hard-linked file', async () => {
  const cluster = powerCut();
  const snapshot = join(cluster.directory, 'snapshot.log');
  linkSync(logOf(cluster, 1, 0), snapshot);
  const bytes = readFileSync(snapshot);
  const hosts = hostsOf(cluster);
  await hosts.plan();
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  expect(readFileSync(snapshot)).toEqual(bytes);
});

test('needs no room for the retained bytes, unless the file is hard-linked', async () => {
  const cluster = powerCut(VALUE_BYTES);
  const hosts = hostsOf(cluster);
  await hosts.plan();
  hosts.disks.set(NODES[0], overlay(quietDisk, { freeBytes: () => 19 * VALUE_BYTES }));
  expect((await hosts.run('apply', { apply: false })).errors).toEqual([]);
  linkSync(logOf(cluster, 1, 0), join(cluster.directory, 'snapshot.log'));
  expect((await hosts.run('apply', { apply: false })).errors).toMatchObject([{ code: 'ENOSPC' }]);
});

test('restores appended files from the quarantine, without the plan', async () => {
  const cluster = powerCut();
  const hosts = hostsOf(cluster);
  const original = hosts.logDirectories();
  await hosts.plan();
  await hosts.run('apply');
  const quarantine = join(cluster.directory, 'n1/malachi-quarantine');
  expect(await runInProcess(['restore', quarantine, '--apply', '--yes'])).toMatchObject({
    exitCode: 0,
  });
  expect(hosts.logDirectories()).toEqual(original);
});

test('still warns against an early start after it has refilled an empty log directory', async () => {
  const { directory, roots, copy } = powerCut();
  for (const range of [0, 1, 2, 3]) rmSync(copy(3, range), { recursive: true });
  const plan = join(directory, 'plan.json');
  const nodes = [...roots].map(([node, root]) => `--node=${node}=${root}`);
  await runInProcess([
    'diagnose',
    ...nodes,
    '--metadata',
    join(directory, 'metadata.json'),
    '--plan-out',
    plan,
  ]);
  const options = ['--quarantine', join(directory, 'q'), '--confirm-volume', NODES[2]];
  const { stdout } = await runInProcess(['apply', plan, ...options, '--apply', '--yes']);
  expect(stdout).toMatch(/of malachi@n3 was empty.*Do not start it until/s);
});

test('asks for a choice if a shorter copy is not a prefix', async () => {
  const cluster = powerCut();
  writeLog(cluster.copy(1, 0), 0, frameAt(0, 'x'.repeat(20)));
  const { plan } = await hostsOf(cluster).plan();
  expect(plan?.unresolved).toEqual([{ segment: 'orders-r0-s0', reason: 'conflict' }]);
});

test('calls an intact copy behind if a corrupt one has later records', async () => {
  const cluster = powerCut();
  for (const node of [2, 3]) flip(logOf(cluster, node, 0), 30);
  const { diagnosis } = await hostsOf(cluster).plan();
  const { copies } = diagnosis.segments.find(({ segment }) => segment === 'orders-r0-s0') ?? {};
  expect(copies?.find(({ node }) => node === NODES[0])).toMatchObject({
    state: 'behind',
    need: 'repair',
  });
});

test('changes nothing if a source was modified after planning, even with its old time', async () => {
  const cluster = powerCut();
  resetTimes(cluster.directory);
  const hosts = hostsOf(cluster);
  await hosts.plan();
  flip(logOf(cluster, 2, 3), 400);
  execFileSync('touch', ['-d', '@1000000000', logOf(cluster, 2, 3)]);
  expect(await hosts.run('apply')).toMatchObject({
    applied: false,
    errors: [{ code: 'EOUTDATED' }],
  });
});

test('names the source whose connection drops, and resumes', async () => {
  const hosts = hostsOf(powerCut());
  await hosts.plan();
  hosts.fromHost = (chunk, { kind, received }) =>
    kind === 'read' && received.length === 2 ? null : chunk;
  const { errors } = await hosts.run('apply');
  expect(errors).toMatchObject([{ code: 'EHOST', exitCode: 3 }]);
  expect(itemAt(errors, 0).message).toContain(`${NODES[0]}: cannot copy from ${NODES[1]}`);
  hosts.fromHost = (chunk) => chunk;
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
});

test('does not read a sealed copy again after it was verified as a copy of an intact one', async () => {
  const cluster = powerCut();
  rmSync(cluster.copy(1, 3), { recursive: true });
  const hosts = hostsOf(cluster);
  await hosts.plan();
  hosts.exchanges.length = 0;
  expect((await hosts.run('apply')).diagnosis?.summary).toMatchObject({ healthy: 4 });
  const inventories = hosts.exchanges.filter(({ kind }) => kind === 'inventory');
  const text = Buffer.concat(inventories.flatMap(({ received }) => received)).toString();
  expect([text.includes(':"orders-r1-s0"'), text.includes(':"orders-r3-s0"')]).toEqual([
    true,
    false,
  ]);
});

test('neither resumes nor undoes an interrupted append after a node has written to the file', async () => {
  const cluster = powerCut();
  const { run, fail } = await damagedHost(cluster);
  const log = logOf(cluster, 1, 3);
  for (let nth = 1; !existsSync(join(cluster.copy(1, 3), 'REPAIRING')); nth++) {
    await run('undo');
    expect(await fail('apply', { kind: 'crash', when: 'before' }, nth)).toBe(true);
  }
  appendFileSync(log, frameAt(5, 'a new record'));
  const bytes = readFileSync(log);
  await expect(run('apply')).rejects.toMatchObject({ code: 'EOUTDATED' });
  await expect(run('undo')).rejects.toMatchObject({ code: 'EOUTDATED' });
  expect(readFileSync(log)).toEqual(bytes);
});
