import { join } from 'node:path';
import { cpSync, rmSync, truncateSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import type { Disk } from '../../src/disk/disk.js';
import { lockLogRoot } from '../../src/disk/lock.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { overlay } from '../../src/disk/overlay.js';
import { StorageError } from '../../src/errors.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import { incident } from '../helpers/cli/quarantine.js';
import { logName } from '../helpers/clusters/log-files.js';
import { hostsOf, quietDisk } from '../helpers/remote/memory-hosts.js';
import { NODES, outage } from '../helpers/remote/outage.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { pathsBelow, unpackVolumes } from '../helpers/raft/real-volumes.js';
import { withOpenFile } from '../helpers/disk/open-file.js';

const withFree = (bytes: number): Disk => overlay(quietDisk, { freeBytes: () => bytes });

const failing =
  (code: string) =>
  (path: string): never => {
    throw new StorageError(code, path, `${path}: ${code}`);
  };

const readOnly = (disk = quietDisk): Disk =>
  overlay(disk, {
    checkWritable: failing('EROFS'),
    symbolicLink: failing('EROFS'),
    makeDirectory: failing('EROFS'),
  });

test('needs space for the end of a truncated file, but for all of a replaced one', async () => {
  const cluster = outage({ valueBytes: 300_000 });
  cpSync(cluster.copy(2, 3), cluster.copy(1, 3), { recursive: true });
  const hosts = hostsOf(cluster);
  hosts.disks.set(NODES[0], withFree(1_100_000));
  await hosts.plan();
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'ENOSPC' }]);
  rmSync(hosts.planPath);
  cpSync(join(cluster.copy(2, 1), logName(0)), join(cluster.copy(1, 1), logName(0)));
  await hosts.plan();
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
});

test('undoes no copy unless all of them fit', async () => {
  const cluster = outage({ valueBytes: 100_000 });
  cpSync(cluster.copy(2, 3), cluster.copy(1, 3), { recursive: true });
  const hosts = hostsOf(cluster);
  await hosts.plan();
  await hosts.run('apply');
  const repaired = hosts.volumes();
  hosts.disks.set(NODES[0], withFree(300_000));
  expect((await hosts.run('undo')).errors).toMatchObject([{ code: 'ENOSPC' }]);
  expect(hosts.volumes()).toEqual(repaired);
  hosts.disks.set(NODES[0], withFree(700_000));
  expect((await hosts.run('undo')).errors).toEqual([]);
});

test.each(['settle', 'repair'])('a dry run of %s adds up the needs of all copies', async (name) => {
  const { inputs, quarantine, runOn } = incident();
  const argv = [
    name,
    ...(name === 'settle' ? ['--all'] : []),
    ...inputs,
    '--quarantine',
    quarantine,
  ];
  const { exitCode, stderr } = await runOn(withFree(60_000), ...argv);
  expect(exitCode).toBe(3);
  const neededBytes = Number(/(\d+) bytes are needed for all changes/.exec(stderr)?.[1]);
  expect((await runOn(withFree(neededBytes), ...argv)).stderr).not.toContain('are needed');
});

test('applies a plan although an unchanged node is read-only, and still respects its lock', async () => {
  const cluster = outage();
  const hosts = hostsOf(cluster);
  await hosts.plan();
  hosts.disks.set(NODES[1], readOnly());
  const lock = lockLogRoot(nodeDisk, join(cluster.copy(2, 0), '..'));
  onTestFinished(() => lock.release());
  expect((await hosts.run('apply', { apply: false })).errors).toMatchObject([{ code: 'ELOCKED' }]);
  lock.release();
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
});

test('refuses a plan while an unchanged, read-only node is running', async () => {
  const cluster = outage();
  const hosts = hostsOf(cluster);
  await hosts.plan();
  hosts.disks.set(NODES[1], readOnly(withOpenFile(join(cluster.copy(2, 0), logName(0)))));
  expect((await hosts.run('apply')).errors).toMatchObject([{ code: 'EINUSE' }]);
});

test('predicts that a read-only node cannot be locked, even if its changes are complete', async () => {
  const hosts = hostsOf(outage());
  await hosts.plan();
  await hosts.run('apply');
  hosts.disks.set(NODES[0], readOnly());
  for (const apply of [false, true])
    expect((await hosts.run('apply', { apply })).errors).toMatchObject([{ code: 'EROFS' }]);
});

test.each(['ENOSPC', 'EDQUOT'])('prunes despite %s, and resumes after an error', async (code) => {
  const { inputs, write, quarantine, run, entries } = incident();
  await run('settle', '--all', ...inputs, ...write);
  const full = overlay(nodeDisk, { symbolicLink: failing(code), rename: failing(code) });
  const unlink = (path: string) =>
    path.endsWith('.json') ? failing('EIO')(path) : full.unlink(path);
  const argv = ['quarantine', 'prune', quarantine, '--topic', 'orders', '--apply', '--yes'];
  expect((await runInProcess(argv, overlay(full, { unlink }))).exitCode).toBe(3);
  expect(await runInProcess(argv, full)).toMatchObject({ exitCode: 0 });
  expect(entries()).toEqual([]);
});

test('prunes a Raft backup if the quota allows no new name', async () => {
  const work = tempDirectory();
  const volumes = unpackVolumes('raft-wal-corrupt', work);
  const [plan, quarantine] = [join(work, 'plan.json'), join(work, 'quarantine')];
  const write = ['--quarantine', quarantine, '--apply', '--yes'];
  await runInProcess(['diagnose', volumes, '--plan-out', plan, '--rebuild-raft']);
  await runInProcess(['apply', plan, volumes, ...write]);
  const { stdout } = await runInProcess(['quarantine', 'list', quarantine, '--json']);
  const run = String((JSON.parse(stdout) as { runs: { id: string }[] }).runs[0]?.id);
  const full = overlay(nodeDisk, { symbolicLink: failing('EDQUOT'), rename: failing('EDQUOT') });
  const pruned = await runInProcess(['quarantine', 'prune', '--run', run, ...write], full);
  expect(pruned).toMatchObject({ exitCode: 0 });
  expect(pathsBelow(quarantine, /./)).toEqual([]);
});

test.each(['symbolicLink', 'makeDirectory'])('blames the quota if %s exceeds it', async (call) => {
  const hosts = hostsOf(outage());
  await hosts.plan();
  hosts.disks.set(NODES[0], overlay(quietDisk, { [call]: failing('EDQUOT') }));
  expect((await hosts.run('apply')).errors[0]?.message).toContain('raise the disk quota');
});

test('refuses a block file that is one large hole', async () => {
  const hosts = hostsOf(outage());
  await hosts.plan();
  const path = `${hosts.planPath}.blocks`;
  truncateSync(path, 2 ** 40);
  expect((await hosts.run('apply', { apply: false })).errors).toEqual([]);
  truncateSync(path, 0);
  truncateSync(path, 2 ** 40);
  await expect(hosts.run('apply')).rejects.toThrow('a missing or corrupt block');
});

test('adds up the needs of the local nodes that share a file system', async () => {
  const cluster = outage({ valueBytes: 100_000 });
  rmSync(cluster.copy(2, 2), { recursive: true });
  const hosts = hostsOf(cluster);
  await hosts.plan();
  const original = hosts.volumes();
  const disk = withFree(2_200_000);
  hosts.disks = new Map(NODES.map((node) => [node, disk]));
  hosts.controllerDisk = disk;
  expect((await hosts.run('apply', { apply: false })).errors).toEqual([]);
  const { errors } = await hosts.run('apply', { hosts: new Map() });
  expect(errors).toMatchObject([{ code: 'ENOSPC' }]);
  expect(errors[0]?.message).toContain('malachi@n1, malachi@n2: ');
  expect(hosts.volumes()).toEqual(original);
});

test('offers another quarantine only before a plan has begun', async () => {
  const cluster = outage({ valueBytes: 100_000 });
  cpSync(cluster.copy(2, 3), cluster.copy(1, 3), { recursive: true });
  rmSync(cluster.copy(2, 0), { recursive: true });
  const hosts = hostsOf(cluster);
  await hosts.plan();
  const refusal = async () => {
    hosts.disks.set(NODES[0], withFree(800_000));
    return (await hosts.run('apply')).errors.map(({ message }) => message);
  };
  expect(await refusal()).toEqual([expect.stringContaining('--quarantine DIR')]);
  hosts.disks.set(NODES[0], overlay(quietDisk, { write: () => failing('EIO')('log') }));
  await hosts.run('apply');
  expect(await refusal()).toEqual([expect.stringMatching(/quarantine prune$/)]);
});
