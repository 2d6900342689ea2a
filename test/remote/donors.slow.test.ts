import { mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { overlay } from '../../src/disk/overlay.js';
import { createPlan } from '../../src/library/plans.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import {
  DIVERGENT,
  INTACT,
  LOG,
  NODES,
  SEGMENT,
  archiveFixture,
  clusterWithLoss,
  tarOf,
} from '../helpers/clusters/backups.js';
import { outage } from '../helpers/remote/outage.js';
import { MemoryHosts, hostsOf, quietDisk } from '../helpers/remote/memory-hosts.js';

let cluster: ReturnType<typeof clusterWithLoss>;
let planPath = '';

beforeEach(() => {
  cluster = clusterWithLoss();
  planPath = join(cluster.directory, 'plan.json');
});

async function plan(donor: string, ...more: string[]) {
  const options = ['--plan-out', planPath, '--donor', donor, '--json', ...more];
  const { stdout, ...result } = await runInProcess(['diagnose', ...cluster.args, ...options]);
  expect(readdirSync(cluster.directory).filter((name) => name.includes('staging'))).toEqual([]);
  expect(stdout).not.toContain('malachi-staging');
  return { ...result, stdout, document: stdout ? (JSON.parse(stdout) as unknown) : null };
}

const written = (): unknown => JSON.parse(readFileSync(planPath, 'utf8'));

async function expectApplyRestores(): Promise<void> {
  const result = await runInProcess(['apply', planPath, '--apply', '--yes', ...cluster.quarantine]);
  expect(result).toMatchObject({ exitCode: 0 });
  expect(cluster.logs()).toEqual([INTACT, INTACT, INTACT]);
}

test('does not blame the backup if the nodes have neither segments nor metadata', async () => {
  const { roots, copy } = outage();
  for (const node of [1, 2, 3])
    for (const range of [0, 1, 2, 3]) rmSync(copy(node, range), { recursive: true, force: true });
  const donors = [archiveFixture('bsdtar.tar.gz')];
  await expect(new MemoryHosts(roots).plan({}, { donors })).rejects.toThrow(
    'neither segments nor metadata',
  );
});

test('a record that a donor supplies is neither lost nor filled', async () => {
  const donor = cluster.write('backup.tgz', readFileSync(archiveFixture('bsdtar.tar.gz')));
  const { document } = await plan(donor, '--fill-lost', SEGMENT);
  expect(document).toMatchObject({ summary: { lost_records: 0 }, errors: [] });
  expect(written()).toMatchObject({ losses: [], unresolved: [], options: { donors: [donor] } });
  rmSync(donor);
  await expectApplyRestores();
});

test('replaces an earlier placeholder with the record from a donor', async () => {
  await runInProcess(['repair', ...cluster.args, ...cluster.quarantine, '--fill-lost', '--apply']);
  expect(cluster.logs()[0]).not.toEqual(cluster.corrupt);
  await plan(archiveFixture('gnu.tar.zst'));
  expect(written()).toMatchObject({ losses: [], unresolved: [] });
  await expectApplyRestores();
});

test('repeats --donor in the command that accepts a remaining loss', async () => {
  const donor = cluster.write('old.tar', await tarOf([{ name: LOG, data: cluster.corrupt }]));
  const { stdout, document } = await plan(donor);
  expect(document).toMatchObject({ summary: { lost_records: 1 } });
  expect(stdout).toContain(`--donor ${donor} --fill-lost ${SEGMENT}`);
});

test('reports a conflict with a donor instead of using or filling the record', async () => {
  const donor = cluster.write('other.tar', await tarOf([{ name: LOG, data: DIVERGENT }]));
  await plan(donor, '--fill-lost', SEGMENT);
  expect(written()).toMatchObject({
    losses: [],
    unresolved: [{ segment: SEGMENT, reason: 'conflict' }],
  });
});

test('an unreadable file of a donor is reported and prevents --fill-lost', async () => {
  const donor = join(cluster.directory, 'backup');
  mkdirSync(join(donor, SEGMENT), { recursive: true });
  symlinkSync('missing', join(donor, LOG));
  const { exitCode, stderr } = await plan(donor, '--fill-lost', SEGMENT);
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining(join(donor, LOG))]);
  expect(written()).toMatchObject({ losses: [], unresolved: [{ segment: SEGMENT }] });
});

test('writes no plan if an archive is truncated', async () => {
  const bytes = readFileSync(archiveFixture('gnu.tar.zst')).subarray(0, -1);
  const { exitCode, stderr } = await plan(cluster.write('backup.tar.zst', bytes));
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('truncated')]);
  expect(readdirSync(cluster.directory)).not.toContain('plan.json');
});

test('--donor requires --plan-out', async () => {
  const { stderr } = await runInProcess(['diagnose', ...cluster.args, '--donor', 'backup.tar']);
  expect(stderr).toContain('--donor: requires --plan-out FILE');
});

test('the library recreates a segment that only a donor has', async () => {
  const { directory } = cluster;
  for (const node of NODES) rmSync(join(directory, node, SEGMENT), { recursive: true });
  const { plan } = await createPlan({
    nodes: Object.fromEntries(NODES.map((node) => [`malachi@${node}`, join(directory, node)])),
    metadata: join(directory, 'metadata.json'),
    out: planPath,
    donors: archiveFixture('gnu.tar.gz'),
  });
  expect(plan).toMatchObject({ losses: [], unresolved: [] });
  await expectApplyRestores();
});

test('reads an archive once for all batches of remote hosts', async () => {
  const remote = outage();
  const hosts = hostsOf(remote);
  const name = '00000000000000000000.log';
  const entries = [0, 3].map((range) => {
    const data = readFileSync(join(remote.copy(2, range), name));
    return { range, name: `orders-r${range}-s0/${name}`, data };
  });
  const copies = entries.flatMap(({ range, data }) =>
    (range === 0 ? [1, 2, 3] : [2, 3]).map((node) => ({
      path: join(remote.copy(node, range), name),
      data,
    })),
  );
  for (const { path, data } of copies) writeFileSync(path, Buffer.from(data).fill(0x55, 90, 100));
  const donor = cluster.write('backup.tar', await tarOf(entries));
  let readBytes = 0;
  hosts.controllerDisk = overlay(quietDisk, {
    read: (fd, target, position) => {
      const bytes = quietDisk.read(fd, target, position);
      if (quietDisk.fstat(fd).identity === quietDisk.stat(donor).identity) readBytes += bytes;
      return bytes;
    },
  });
  const { plan, diagnosis } = await hosts.plan({}, { donors: [donor], stagingBytes: 1 });
  expect(readBytes).toBeLessThan(1.5 * quietDisk.stat(donor).size);
  expect(plan).toMatchObject({ losses: [], unresolved: [] });
  expect(diagnosis.summary.lostRecords).toBe(0n);
  expect((await hosts.run('apply')).diagnosis?.summary.isHealthy).toBe(true);
  for (const { path, data } of copies) expect(readFileSync(path)).toEqual(data);
});

test('refuses a backup of another cluster than that of the remote hosts', async () => {
  const { directory } = cluster;
  const roots = new Map(NODES.map((node) => [`malachi@${node}`, join(directory, node)]));
  const marker = { name: 'malachi.cluster', data: 'cluster=staging\n' };
  const donor = cluster.write('backup.tar', await tarOf([{ name: LOG, data: INTACT }, marker]));
  await expect(hostsOf({ directory, roots }).plan({}, { donors: [donor] })).rejects.toThrow(
    `${donor}: expected the cluster "demo", as in malachi@n1, found "staging"`,
  );
});
