import { spawnSync } from 'node:child_process';
import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { INTACT, archiveFixture, clusterWithLoss } from '../../helpers/clusters/backups.js';

type Cluster = ReturnType<typeof clusterWithLoss>;

function repair({ args, quarantine }: Cluster, donor: string) {
  const options = ['--donor', donor, '--fill-lost', '--apply', '--yes'];
  return runInProcess(['repair', ...args, ...quarantine, ...options]);
}

test('takes a lost record from a match 100 MiB back in a --long=27 archive', async () => {
  const cluster = clusterWithLoss();
  expect(await repair(cluster, archiveFixture('long-27.tar.zst'))).toMatchObject({ exitCode: 0 });
  expect(cluster.logs()).toEqual([INTACT, INTACT, INTACT]);
});

test('refuses a larger window, and neither reports nor accepts a loss', async () => {
  const cluster = clusterWithLoss();
  const donor = archiveFixture('long-28.tar.zst');
  const plan = join(cluster.directory, 'plan.json');
  for (const { exitCode, stdout, stderr } of [
    await repair(cluster, donor),
    await runInProcess(['diagnose', ...cluster.args, '--donor', donor, '--plan-out', plan]),
  ]) {
    expect([exitCode, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(/window of at most 128 MiB, found 256 MiB\. .*: zstd -d --long=31 /);
  }
  expect(cluster.logs()).toEqual([cluster.corrupt, cluster.corrupt, cluster.corrupt]);
  expect(existsSync(plan)).toBe(false);
});

test.runIf(spawnSync('zstd', ['--version']).status === 0)(
  'the printed command makes a refused archive usable',
  async () => {
    const cluster = clusterWithLoss();
    const donor = join(cluster.directory, 'latest backup');
    symlinkSync(archiveFixture('long-28.tar.zst'), donor);
    const [command = 'false'] = /zstd -d .*/.exec((await repair(cluster, donor)).stderr) ?? [];
    expect(spawnSync('sh', ['-c', command], { cwd: cluster.directory }).status).toBe(0);

    await repair(cluster, join(cluster.directory, 'decompressed.tar'));
    expect(cluster.logs()).toEqual([INTACT, INTACT, INTACT]);
  },
);
