/* `/proc/PID/root` leads to the volumes of another container, as `kubectl debug` offers them. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, type TestContext } from 'vitest';
import { bin, malachi, malachiInNewProcess } from '../helpers/cli/cli.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';
import { copyVolume } from '../helpers/disk/volumes.js';
import { unpackVolumes } from '../helpers/raft/real-volumes.js';

const REFUSAL = /is mounted only in another container: mount the volume where malachi runs/;

/** Here, `v` has volumes with an overrun. The container has a copy of them at the same path. */
async function container({ skip }: TestContext) {
  const cwd = tempDirectory();
  const here = unpackVolumes('fast-producer', cwd);
  const script = 'cp -a v copy && mount -t tmpfs tmpfs v && cp -a copy/. v && echo && read _';
  const holder = spawn('sh', ['-c', 'exec unshare --mount sh -c "$0"', script], { cwd });
  onTestFinished(() => void holder.stdin.end());
  const [reply] = (await Promise.race([
    once(holder.stdout, 'data'),
    once(holder, 'exit'),
  ])) as unknown[];
  skip(!Buffer.isBuffer(reply), 'this user cannot mount a file system');
  const there = `/proc/${holder.pid}/root${here}`;
  const run = (line: string) => malachi(line.replaceAll('THERE', there).split(' '), { cwd });
  return { cwd, here, there, run };
}

test('refuses every change there, and changes no volume at the same path here', async (context) => {
  const { cwd, here, there, run } = await container(context);
  const before = readTree(here);
  run('diagnose v --plan-out plan.json');
  const results = [
    'settle THERE',
    'settle THERE --apply',
    'recover THERE --apply',
    'reindex THERE --apply',
    'apply plan.json THERE',
    'apply plan.json THERE --apply',
    'settle v --quarantine THERE/backups --apply',
  ].map(run);
  const backups = `--quarantine=${cwd}/backups`;
  for (const line of [
    `settle . ${backups}`,
    `recover . ${backups}`,
    `apply ${cwd}/plan.json . ${backups}`,
  ])
    results.push(malachiInNewProcess([...line.split(' '), '--apply'], { cwd: there }));
  for (const { status, stderr } of results) {
    expect(stderr).toMatch(REFUSAL);
    expect(status).toBe(4);
  }
  expect([readTree(here), readTree(there)]).toEqual([before, before]);
});

test('neither restores nor prunes a backup there', async (context) => {
  const { cwd, there, run } = await container(context);
  run('settle v --apply');
  copyVolume(join(cwd, 'malachi-quarantine'), join(there, 'backups'));
  const before = [readTree(cwd), readTree(there)];
  for (const line of [
    'restore malachi-quarantine --node malachi@n1=THERE/n1/log',
    'restore THERE/backups',
    'restore THERE --run 20260101-000000-5f3a9c',
    'quarantine prune THERE/backups --topic orders',
    'quarantine prune THERE --topic orders',
  ]) {
    const { status, stderr } = run(`${line} --apply`);
    expect(stderr, line).toMatch(REFUSAL);
    expect(status, line).toBe(4);
  }
  expect([readTree(cwd), readTree(there)]).toEqual(before);
  expect(run('quarantine list THERE/backups').stdout).toContain('1 entry');
});

test('settles by absolute paths although a mount covers the working directory', async (context) => {
  const { cwd, here } = await container(context);
  const settle = `'${process.execPath}' '${bin}' settle '${here}' --quarantine '${cwd}/backups' --apply`;
  const script = `cd copy && mount -t tmpfs tmpfs "$PWD" && ${settle}`;
  const { stdout } = spawnSync('unshare', ['--mount', 'sh', '-c', script], {
    cwd,
    encoding: 'utf8',
  });
  expect(stdout).toContain('Truncated 1 copy');
});

test('reads the volumes there, and writes an output file there', async (context) => {
  const { here, there, run } = await container(context);
  rmSync(join(here, 'n1'), { recursive: true });
  mkdirSync(join(here, 'n1/log'), { recursive: true });
  rmSync(join(here, 'n2'), { recursive: true });
  for (const command of ['plan-overrun', 'diagnose', 'compare']) {
    const { status, stdout } = run(`${command} THERE`);
    expect(stdout).toMatch(/orders-r0-s3.*overrun/);
    expect(status).toBe(1);
  }
  run('report THERE --out THERE/report.html');
  expect([there, here].map((path) => existsSync(join(path, 'report.html')))).toEqual([true, false]);
});
