/* What the commands do while a plan is half applied. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { StorageError } from '../../../src/errors.js';
import { createPlan, diagnose } from '../../../src/index.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { CrashError } from '../../helpers/disk/faulty-disk.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import { pathsBelow, realVolumes, remove, unpackVolumes } from '../../helpers/raft/real-volumes.js';
import { intactVolumes } from '../../helpers/raft/rebuild.js';

function failingAt(obstacle: RegExp) {
  return overlay(nodeDisk, {
    rename: (from, to) => {
      if (obstacle.test(to)) throw new StorageError('ENOSPC', to, `${to}: no space left`);
      nodeDisk.rename(from, to);
    },
  });
}

/** Applies a salvage that fails at each rename to a path that matches `obstacle`, by default on n3. */
async function interrupted(obstacle = /\/n3\/ra\/\.malachi-old/) {
  const work = tempDirectory();
  const volumes = unpackVolumes('lagging-survivor', work);
  const [plan, quarantine] = [join(work, 'plan.json'), join(work, 'quarantine')];
  await runInProcess(['diagnose', volumes, '--plan-out', plan, '--salvage-raft']);
  const apply = ['apply', plan, volumes, '--quarantine', quarantine, '--apply', '--yes'];
  const before = readTree(volumes);
  expect((await runInProcess(apply, failingAt(obstacle))).exitCode).toBe(3);
  return { work, volumes, plan, quarantine, apply, before };
}

test('every command reports the plan, and none changes a volume', async () => {
  const { work, volumes, quarantine } = await interrupted();
  const before = [readTree(volumes), readTree(quarantine)];
  const node = ['--node', `malachi@n1=${join(volumes, 'n1/log')}`];
  const runs = await runInProcess(['quarantine', 'list', '--quarantine', quarantine, '--json']);
  const runId = String((JSON.parse(runs.stdout) as { runs: { id: string }[] }).runs[0]?.id);
  const saved = join(work, 'metadata.json');
  const writes = ['--quarantine', quarantine, '--apply', '--yes'];
  const commands: [number, ...string[]][] = [
    [1, 'inspect', volumes],
    [1, 'metadata', volumes, '--out', join(work, 'all.json')],
    [1, 'metadata', '--ra-dir', join(volumes, 'n1/ra'), '--out', saved],
    [1, 'diagnose', ...node],
    [1, 'plan-overrun', ...node, '--metadata', saved],
    [4, 'plan-overrun', volumes],
    [4, 'compare', ...node],
    [4, 'report', volumes, '--out', join(work, 'report.html')],
    [4, 'settle', volumes, ...writes],
    [4, 'settle', ...node, '--metadata', saved],
    [4, 'repair', volumes, '--metadata', saved, ...writes],
    [4, 'recover', volumes, ...writes],
    [4, 'quarantine', 'prune', '--quarantine', quarantine, '--run', runId, '--apply', '--yes'],
  ];
  for (const [exitCode, ...argv] of commands) {
    const result = await runInProcess(argv);
    const text = (result.stdout + result.stderr).replaceAll('\n', ' ');
    expect([result.exitCode, text], argv.join(' ')).toEqual([
      exitCode,
      expect.stringMatching(/plan was interrupted/i),
    ]);
  }
  expect([readTree(volumes), readTree(quarantine)]).toEqual(before);
});

test('a diagnosis keeps the files of the plan, which then resumes and removes its markers', async () => {
  const { work, volumes, plan, apply } = await interrupted();
  const files = () =>
    readdirSync(work).flatMap((name) =>
      name.startsWith('plan') ? [name, readFileSync(join(work, name), 'latin1')] : [],
    );
  const before = files();
  const created = await createPlan({ targets: volumes, out: plan, salvageRaft: true });
  expect(created).toMatchObject({ plan: null, diagnosis: { interruptedPlan: { file: plan } } });
  expect(files()).toEqual(before);
  const { next, startOrder } = await diagnose({ targets: volumes });
  expect(startOrder).toBe('forbidden');
  expect(next.at(-1)?.command).toBe(`malachi ${apply.slice(0, -1).join(' ')}`);
  expect((await runInProcess(apply)).exitCode).toBe(0);
  expect(pathsBelow(volumes, /\.malachi-/)).toEqual([]);
});

test('resumes a plan of an earlier release that left no trace on the host where it failed', async () => {
  const { volumes, plan, apply } = await interrupted();
  pathsBelow(volumes, /\.malachi-[^/]+$/).forEach(remove);
  const { next, diagnosis } = await createPlan({ targets: volumes, out: plan });
  expect(diagnosis).toMatchObject({ startOrder: 'forbidden', interruptedPlan: { file: plan } });
  expect(next.at(-1)?.command).toBe(`malachi ${apply.slice(0, -1).join(' ')}`);
  const record = readFileSync(`${plan}.applied`);
  expect((await runInProcess(apply)).exitCode).toBe(0);
  // Those releases did not record that a plan had finished.
  writeFileSync(`${plan}.applied`, record);
  expect((await runInProcess(['diagnose', volumes, '--plan-out', plan])).exitCode).toBe(0);
});

test('a plan for another cluster keeps the blocks of the unfinished plan of the same name', async () => {
  const { volumes, plan } = await interrupted();
  await runInProcess(['diagnose', intactVolumes('short'), '--plan-out', plan]);
  const { next, interruptedPlan } = await diagnose({ targets: volumes });
  expect(interruptedPlan?.file).toMatch(/plan\.\w{16}\.json$/);
  expect((await runInProcess(String(next.at(-1)?.command).split(' ').slice(1))).exitCode).toBe(0);
});

test('another plan is refused until the interrupted one is finished', async () => {
  const { work, volumes, quarantine } = await interrupted();
  const other = join(work, 'other');
  mkdirSync(other);
  const plan = join(other, 'plan.json');
  await runInProcess(['diagnose', unpackVolumes('lagging-survivor', other), '--plan-out', plan]);
  const result = await runInProcess(['apply', plan, volumes, '--quarantine', quarantine]);
  expect([result.exitCode, result.stderr]).toEqual([
    4,
    expect.stringContaining('a plan was interrupted'),
  ]);
});

test('changes no volume if one of them cannot be marked', async () => {
  const { volumes, before } = await interrupted(/\/n3\/log\/\.malachi-plan/);
  expect(readTree(volumes)).toEqual(before);
});

test('keeps the markers if a resume cannot mark a volume and another host has finished', async () => {
  const { volumes, apply } = await interrupted(/\/n[23]\/ra\/(\.malachi-old|malachi@)/);
  // n1 has finished. n2 and n3 are as before the plan, and n3 needs a new marker.
  pathsBelow(volumes, /(\/ra\/\.malachi-new[^/]*|n3\/log\/\.malachi-plan)$/).forEach(remove);
  const markers = () => pathsBelow(volumes, /\.malachi-plan$/);
  const before = markers();
  expect(before).toHaveLength(2);
  expect((await runInProcess(apply, failingAt(/\/n3\/log\/\.malachi-plan/))).exitCode).toBe(3);
  expect(markers()).toEqual(before);
});

test('a plan that is killed during its checks does not count as interrupted', async () => {
  const work = tempDirectory();
  const volumes = unpackVolumes('single-lockouts', work);
  const plan = join(work, 'plan.json');
  await runInProcess(['diagnose', volumes, '--plan-out', plan, '--salvage-raft']);
  const apply = ['apply', plan, volumes, '--quarantine', join(work, 'q'), '--apply', '--yes'];
  const killed = overlay(nodeDisk, {
    rename: (from, to) => {
      if (to.includes('/ra/')) throw new CrashError();
      nodeDisk.rename(from, to);
    },
  });
  await runInProcess(apply, killed).catch(() => undefined);
  expect(pathsBelow(volumes, /\.probe$/)).toHaveLength(1);
  expect((await diagnose({ targets: volumes })).interruptedPlan).toBeUndefined();
  expect((await runInProcess(apply)).exitCode).toBe(0);
  expect(pathsBelow(volumes, /\.malachi-/)).toEqual([]);
});

test('a directory that an earlier release only staged stops a diagnosis, but no other command', async () => {
  const volumes = intactVolumes('short');
  const staged = join(volumes, 'n1/ra/.malachi-new-0123abcd');
  mkdirSync(staged);
  expect((await runInProcess(['settle', volumes])).exitCode).toBe(0);
  expect((await diagnose({ targets: volumes })).next[0]?.command).toContain(`mv -T ${staged} `);
  renameSync(staged, staged.replace('new', 'old'));
  expect((await runInProcess(['settle', volumes])).exitCode).toBe(4);
});

test.each([
  ['is full', { freeBytes: () => 0 }],
  [
    'is read-only',
    {
      checkWritable: (path: string) => {
        throw new StorageError('EROFS', path, 'read-only file system');
      },
    },
  ],
])('the diagnosis says that a volume %s', async (text, calls) => {
  const volumes = intactVolumes('short');
  const { exitCode, stdout } = await runInProcess(['diagnose', volumes], overlay(nodeDisk, calls));
  // A volume can be mounted read-only just for the diagnosis.
  expect(exitCode).toBe(text === 'is full' ? 1 : 0);
  expect(stdout).toContain(text);
  expect((await runInProcess(['diagnose', volumes])).stdout).not.toContain(text);
});

test('suggests another file system for a plan that does not fit', async () => {
  const plan = join(tempDirectory(), 'plan.json');
  const full = overlay(nodeDisk, {
    write: () => {
      throw new StorageError('ENOSPC', plan, `${plan}: no space left`, { cause: new Error() });
    },
  });
  const { exitCode, stderr } = await runInProcess(
    ['diagnose', intactVolumes('short'), '--plan-out', plan],
    full,
  );
  expect([exitCode, stderr]).toEqual([3, expect.stringContaining('--plan-out a path on another')]);
});

test.each([
  ['raft-all-corrupt', 'n3', 'n2'],
  ['two-raft-lost', 'n1', 'n2'],
])(
  '%s is rebuilt without a loss if the disk of %s is replaced meanwhile',
  async (name, lost, last) => {
    const { cwd, root, run } = realVolumes(name);
    run('diagnose v --plan-out plan.json --rebuild-raft');
    const killed = overlay(nodeDisk, {
      rename: (from, to) => {
        if (from.includes(`/${last}/ra/.malachi-new`)) throw new CrashError();
        nodeDisk.rename(from, to);
      },
    });
    const apply = ['apply', join(cwd, 'plan.json'), root, '--quarantine', join(cwd, 'q')];
    await runInProcess([...apply, '--apply', '--yes'], killed).catch(() => undefined);
    remove(join(root, lost));
    mkdirSync(join(root, lost));
    const followed: string[] = [];
    let result = run('diagnose v --json');
    while (result.status === 1 && followed.length < 5) {
      const { next } = JSON.parse(result.stdout) as {
        next: { command: string; data_loss: boolean }[];
      };
      expect(next[0]?.data_loss).toBe(false);
      const commands = String(next[0]?.command).split(' && ');
      followed.push(String(commands[0]));
      for (const line of commands)
        if (line.startsWith('malachi ')) result = run(`${line.replace(' --json', '')} --json`);
        else execFileSync('sh', ['-c', line], { cwd });
    }
    expect(followed[0]).toMatch(/^mv /);
    expect([result.status, run('diagnose v').status]).toEqual([0, 0]);
  },
);
