import {
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { putLeft } from '../../../scripts/released/left.mjs';
import { lockLogRoot } from '../../../src/disk/lock.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { incident, type Incident } from '../../helpers/cli/quarantine.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { forEachCrashState, removeLocks } from '../../helpers/disk/crash-states.js';
import { LOSSES } from '../../helpers/disk/crashes.js';
import { CrashError, FaultyDisk } from '../../helpers/disk/faulty-disk.js';
import { MANY_SEEDS } from '../../helpers/disk/reorderings.js';
import { treeState } from '../../helpers/disk/tree-state.js';
import { readTree } from '../../helpers/disk/tree.js';

/** Makes two entries: `entry` for orders-r0-s3 on n1, and one for orders-r0-s1 on n3. */
async function settled(): Promise<Incident & { readonly entry: string }> {
  const cluster = incident();
  await cluster.run('settle', ...cluster.inputs, ...cluster.write);
  return { ...cluster, entry: cluster.entries().find((path) => path.includes('@n1')) ?? '' };
}

const ORDERS = ['--topic', 'orders', '--apply'];
const prune = (cluster: Incident, ...args: string[]) =>
  cluster.run('quarantine', 'prune', cluster.quarantine, ...args);

test('changes nothing without --apply or without a selection', async () => {
  const cluster = await settled();
  const before = treeState(cluster.cwd);
  const dry = await prune(cluster, '--topic', 'orders');
  expect(dry.exitCode).toBe(1);
  expect(dry.stdout).toContain('DATA LOSS: would delete 2 entries');
  expect((await prune(cluster, '--apply')).exitCode).toBe(2);
  expect(treeState(cluster.cwd)).toEqual(before);
});

test('matches the topic exactly', async () => {
  const cluster = await settled();
  const logs = cluster.logs();
  for (const topic of ['order', 'orders-r0', 'Orders', 'rders'])
    expect((await prune(cluster, '--topic', topic, '--apply')).stdout).toBe(
      'Nothing to delete: no entry matches.\n',
    );
  const { stdout, exitCode } = await prune(cluster, ...ORDERS, '--json');
  expect([exitCode, schemaViolations(stdout)]).toEqual([0, []]);
  expect([cluster.entries(), cluster.logs()]).toEqual([[], logs]);
});

test('selects by age, and requires every given option to match', async () => {
  const cluster = await settled();
  const path = join(cluster.entry, 'manifest.json');
  const manifest = JSON.parse(readFileSync(path, 'utf8')) as { run: object };
  const createdAt = new Date(Date.now() - 31 * 86_400_000).toISOString();
  writeFileSync(path, JSON.stringify({ ...manifest, created_at: createdAt }));
  const entries = cluster.entries();
  // Only the host's clock was slow: the run started today.
  await prune(cluster, '--older-than', '30d', '--apply');
  const run = { ...manifest.run, started_at: createdAt };
  writeFileSync(path, JSON.stringify({ ...manifest, created_at: createdAt, run }));
  await prune(cluster, '--older-than', '32d', '--apply');
  expect((await prune(cluster, '--older-than', '6m')).stdout).toContain('6m means 6 minutes');
  await prune(cluster, '--older-than', '30d', '--topic', 'other', '--apply');
  expect(cluster.entries()).toEqual(entries);
  await prune(cluster, '--older-than', '30d', '--apply');
  expect(cluster.entries()).toEqual(entries.filter((entry) => entry !== cluster.entry));
});

test('deletes the entry of a copy that its node has deleted', async () => {
  const cluster = await settled();
  rmSync(join(cluster.cwd, 'n1', 'orders-r0-s3'), { recursive: true });
  expect((await prune(cluster, ...ORDERS)).exitCode).toBe(0);
  expect(cluster.entries()).toEqual([]);
});

test.each(['SETTLING', 'RECOVERING', 'REPAIRING', 'RESTORING'])(
  'keeps the entry of a copy with the marker %s',
  async (marker) => {
    const cluster = incident();
    putLeft(`00fbef0-${marker}`, cluster.cwd);
    const before = treeState(cluster.quarantine);
    const id = (await cluster.list()).runs[0]?.id ?? '';
    const { exitCode, stderr } = await prune(cluster, '--run', id, '--apply');
    expect([exitCode, treeState(cluster.quarantine)]).toEqual([4, before]);
    expect(stderr).toContain('has an interrupted');
  },
);

const OBSTACLES: Record<string, (root: string, entry: string) => void> = {
  'the log directory is missing': (root) => renameSync(root, `${root}-moved`),
  'the volume is not mounted': (root) => {
    renameSync(root, `${root}-moved`);
    mkdirSync(join(root, 'lost+found'), { recursive: true });
  },
  'the log directory is locked': (root) => void lockLogRoot(nodeDisk, root),
  'the entry contains another file': (_, entry) => writeFileSync(join(entry, 'notes.txt'), 'x'),
  'the entry contains a symlink': (root, entry) =>
    symlinkSync(join(root, '../metadata.json'), join(entry, 'SEALED.0-1')),
};

test.each(Object.entries(OBSTACLES))('keeps only the affected entry if %s', async (_, obstruct) => {
  const cluster = await settled();
  obstruct(join(cluster.cwd, 'n1'), cluster.entry);
  const before = treeState(cluster.entry);
  expect((await prune(cluster, ...ORDERS)).exitCode).toBe(4);
  expect([cluster.entries(), treeState(cluster.entry)]).toEqual([[cluster.entry], before]);
});

test('keeps an entry whose copy cannot be read', async () => {
  const cluster = await settled();
  const disk = new FaultyDisk().inject({ kind: 'fail', code: 'EACCES' }, ({ path }) =>
    path.startsWith(join(cluster.cwd, 'n1', 'orders-r0-s3/')),
  );
  const result = await cluster.runOn(disk, 'quarantine', 'prune', cluster.quarantine, ...ORDERS);
  expect([result.exitCode, cluster.entries()]).toEqual([3, [cluster.entry]]);
});

test('leaves symlinks, other files and entries without a manifest', async () => {
  const cluster = await settled();
  const { cwd, quarantine, entry } = cluster;
  const outside = join(cwd, 'outside');
  cpSync(entry, join(outside, basename(entry)), { recursive: true });
  symlinkSync(outside, join(quarantine, '0123456789abcdef'));
  symlinkSync(join(outside, basename(entry)), `${entry}-2`);
  symlinkSync(join(outside, basename(entry)), `${entry}-3.pruned`);
  mkdirSync(join(quarantine, 'notes.pruned'));
  writeFileSync(join(quarantine, 'README'), 'x');
  rmSync(join(entry, 'manifest.json'));
  const before = [readTree(outside), cluster.entries().filter((path) => !path.includes('@n3'))];
  expect((await cluster.list()).unfinished).toEqual([entry]);
  const { exitCode, stdout } = await prune(cluster, ...ORDERS);
  expect([exitCode, readTree(outside), cluster.entries()]).toEqual([0, ...before]);
  expect(stdout).toContain(entry);
});

test('a rerun finishes a prune that was killed at any point', async () => {
  const cluster = await settled();
  const { cwd, quarantine } = cluster;
  const saved = join(cwd, 'saved');
  cpSync(quarantine, saved, { recursive: true });
  let step = 1;
  for (; ; step++) {
    cpSync(saved, quarantine, { recursive: true });
    let changes = 0;
    const disk = new FaultyDisk().inject(
      { kind: 'crash', when: 'before' },
      (call) => call.changes && call.path.startsWith(quarantine) && ++changes === step,
    );
    const isKilled = await cluster.runOn(disk, 'quarantine', 'prune', quarantine, ...ORDERS).then(
      () => false,
      (error: unknown) => error instanceof CrashError,
    );
    if (!isKilled) break;
    // This process still lives, so its locks would not be taken over.
    for (const node of ['n1', 'n3'])
      rmSync(join(cwd, node, 'malachi-toolkit.lock.1'), { force: true });
    // No partial entry is visible.
    for (const entry of cluster.entries().filter((path) => !path.endsWith('.pruned')))
      expect(readTree(entry)).toEqual(readTree(join(saved, basename(entry))));
    expect((await prune(cluster, ...ORDERS)).exitCode).toBe(0);
    expect(cluster.entries()).toEqual([]);
  }
  expect(step).toBeGreaterThan(8);
  expect(cluster.entries()).toEqual([]);
});

test.each([false, true])(
  'a rerun deletes every file after a power loss (full disk: %s)',
  async (isFull) => {
    const cluster = await settled();
    const { cwd, quarantine } = cluster;
    const work = async (disk: FaultyDisk): Promise<void> => {
      if (isFull) disk.inject({ kind: 'fail', code: 'ENOSPC' }, ({ name }) => name === 'rename');
      await cluster
        .runOn(disk, 'quarantine', 'prune', quarantine, ...ORDERS)
        .catch((error: unknown) => {
          if (!(error instanceof CrashError)) throw error;
        });
      removeLocks(cwd);
    };
    const crashes = { volume: quarantine, work, loss: LOSSES['unsynced lost'], seeds: MANY_SEEDS };
    const changes = await forEachCrashState(crashes, async (nth) => {
      expect((await prune(cluster, ...ORDERS)).exitCode, `change ${nth}`).toBe(0);
      // On a full disk, the directory of an entry is not renamed, and can outlive its manifest.
      const left = [...readTree(quarantine)].filter(([, kind]) => !isFull || kind !== 'directory');
      expect(left, `change ${nth}`).toEqual([]);
    });
    expect(changes).toBeGreaterThan(8);
  },
);
