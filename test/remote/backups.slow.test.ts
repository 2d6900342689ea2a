import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { overlay } from '../../src/disk/overlay.js';
import { StorageError } from '../../src/errors.js';
import { framesOf, logName, writeLog } from '../helpers/clusters/log-files.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { hostsOf, quietDisk, type MemoryHosts } from '../helpers/remote/memory-hosts.js';
import { NODES, outage, type Outage } from '../helpers/remote/outage.js';

const [N1, N2] = NODES;
/** Two of the three replicas exceed this seal. */
const CONFIRMED = { trustMetadata: ['orders-r2-s0'] };

/** n1 and n2 both need changes. They have the same overrun, and n2 has another. */
async function planned() {
  const cluster = outage();
  const log = (node: number, range: number) => join(cluster.copy(node, range), logName(0));
  writeLog(cluster.copy(2, 2), 0, readFileSync(log(1, 2)));
  writeLog(cluster.copy(2, 3), 0, Buffer.concat([readFileSync(log(2, 3)), framesOf(6, 7)]));
  truncateSync(log(2, 0), 70);
  const hosts = hostsOf(cluster);
  await hosts.plan(CONFIRMED);
  const quarantine = { local: '/nonexistent', remote: join(hosts.workplace, 'q') };
  return { cluster, hosts, log, options: { path: hosts.planPath, quarantine } };
}

function hostsAt({ directory: old, roots }: Outage, directory: string): MemoryHosts {
  const moved = [...roots].map(([node, root]) => [node, root.replace(old, directory)] as const);
  return hostsOf({ directory, roots: new Map(moved) });
}

function copyOf(cluster: Outage): MemoryHosts {
  const directory = join(tempDirectory(), 'copy');
  execFileSync('cp', ['-a', cluster.directory, directory]);
  return hostsAt(cluster, directory);
}

async function applyWithoutN2(hosts: MemoryHosts): Promise<void> {
  hosts.toHost = (chunk, { node, kind }) => (node === N2 && kind === 'install' ? null : chunk);
  expect((await hosts.run('apply')).errors).toHaveLength(1);
  hosts.toHost = (chunk) => chunk;
}

const linesOf = (plan: string | null): string[] =>
  existsSync(`${plan}.discarded`)
    ? readFileSync(`${plan}.discarded`, 'utf8').split('\n').slice(0, -1)
    : [];

test.each([true, false])(
  'keeps the backups when a rehearsal is undone (applied: %s)',
  async (isApplied) => {
    const { cluster, hosts, options } = await planned();
    const [original, rehearsal] = [hosts.logDirectories(), copyOf(cluster)];
    await hosts.run('apply', options);
    if (isApplied) expect((await rehearsal.run('apply', options)).errors).toEqual([]);
    for (const one of [rehearsal, hosts]) {
      expect((await one.run('undo', options)).errors).toEqual([]);
      expect(one.logDirectories()).toEqual(original);
    }
    // The shared quarantine is on none of the volumes.
    expect(existsSync(options.quarantine.remote)).toBe(true);
  },
);

test('undoes a plan after the volumes have moved', async () => {
  const { cluster, hosts, options } = await planned();
  const [original, directory] = [hosts.logDirectories(), join(tempDirectory(), 'moved')];
  await hosts.run('apply', options);
  renameSync(cluster.directory, directory);
  const moved = hostsAt(cluster, directory);
  expect((await moved.run('undo', options)).errors).toEqual([]);
  expect(moved.logDirectories()).toEqual(original);
});

test('resumes a plan only with the quarantine that has its backups, and names it', async () => {
  const { cluster, hosts, options } = await planned();
  const original = hosts.logDirectories();
  await applyWithoutN2(hosts);
  const refused = await hosts.run('apply', options);
  expect(refused).toMatchObject({ applied: false, errors: [{ code: 'ENOCOPY', exitCode: 4 }] });
  expect(refused.errors[0]?.message).toContain(
    `--quarantine ${cluster.directory}/n1/malachi-quarantine.`,
  );
  expect((await hosts.run('apply')).errors).toEqual([]);
  expect((await hosts.run('apply', options)).errors).toEqual([]);
  expect((await hosts.run('undo')).errors).toEqual([]);
  expect(hosts.logDirectories()).toEqual(original);
});

describe('a new plan of the same name', () => {
  test.each([true, false])(
    'for a copy keeps the applied plan (with its record: %s)',
    async (hasRecord) => {
      const { cluster, hosts } = await planned();
      const [original, saved, copy] = [
        hosts.logDirectories(),
        linesOf(hosts.planPath),
        copyOf(cluster),
      ];
      await hosts.run('apply');
      if (!hasRecord) rmSync(`${hosts.planPath}.applied`);
      const { previousPlan } = await copy.plan(CONFIRMED, { out: hosts.planPath });
      expect([linesOf(previousPlan), linesOf(hosts.planPath)]).toEqual([saved, saved]);
      await hosts.run('undo', { path: String(previousPlan) });
      expect(hosts.logDirectories()).toEqual(original);
    },
  );

  test('keeps a plan that was applied to other volumes than its own', async () => {
    const { cluster, hosts, options } = await planned();
    await copyOf(cluster).run('apply', options);
    expect((await hosts.plan(CONFIRMED, { backfill: true })).previousPlan).not.toBeNull();
  });

  test('replaces a plan that was undone', async () => {
    const { hosts } = await planned();
    const saved = linesOf(hosts.planPath);
    await hosts.run('apply');
    await hosts.run('undo');
    expect((await hosts.plan(CONFIRMED)).previousPlan).toBeNull();
    expect(linesOf(hosts.planPath)).toEqual(saved);
  });

  test('saves only the records that a half-applied plan has not saved', async () => {
    const { cluster, hosts, log } = await planned();
    const saved = linesOf(hosts.planPath);
    expect(saved).toHaveLength(3);
    await applyWithoutN2(hosts);
    writeLog(cluster.copy(2, 3), 0, Buffer.concat([readFileSync(log(2, 3)), framesOf(7, 8)]));
    const { previousPlan } = await hosts.plan();
    const { plan } = await hosts.plan();
    expect(linesOf(previousPlan)).toEqual(saved);
    expect(linesOf(hosts.planPath).map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { segment: 'orders-r3-s0', offset: 7 },
    ]);
    expect(plan?.discardedRecords).toBe(1n);
    expect(hosts.notes.join()).toContain(`${previousPlan}.discarded already has 3 records`);
    expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  });
});

describe('a read-only file', () => {
  const withReadOnly = (file: string, code: string) =>
    overlay(quietDisk, {
      checkWritable: (path) => {
        if (path === file) throw new StorageError(code, path, 'read-only');
      },
      open: (path, mode, permissions) => {
        if (path === file && mode === 'write') throw new StorageError(code, path, 'read-only');
        return quietDisk.open(path, mode, permissions);
      },
    });

  test.each([
    ['apply', 'extended', 2, 0, 'EACCES'],
    ['apply', 'truncated', 1, 2, 'EACCES'],
    ['apply', 'replaced but is immutable', 1, 1, 'EPERM'],
    ['undo', 'truncated', 2, 0, 'EACCES'],
    ['undo', 'extended', 1, 2, 'EACCES'],
  ] as const)(
    'stops %s before any change if it would be %s',
    async (goal, _, node, range, code) => {
      const { hosts, log } = await planned();
      if (goal === 'undo') await hosts.run('apply');
      const before = hosts.volumes();
      hosts.disks.set(`malachi@n${node}`, withReadOnly(log(node, range), code));
      for (const apply of [false, true])
        expect(await hosts.run(goal, { apply })).toMatchObject({
          applied: false,
          errors: [{ code }],
        });
      expect(hosts.volumes()).toEqual(before);
    },
  );

  test('can be replaced', async () => {
    const { hosts, log } = await planned();
    hosts.disks.set(N1, withReadOnly(log(1, 1), 'EACCES'));
    expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
    expect((await hosts.run('undo')).errors).toEqual([]);
  });
});
