import { cpSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { jsonLine } from '../../../src/json/json-output.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { overlay } from '../../../src/disk/overlay.js';
import { readRaft } from '../../../src/engine/raft/read-raft.js';
import { StorageError } from '../../../src/errors.js';
import { createPlan } from '../../../src/library/plans.js';
import { runInProcess } from '../../helpers/cli/in-process.js';
import { confirmVolumes } from '../../helpers/cli/confirm-volumes.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';
import {
  N1,
  N2,
  N3,
  nodeDirectories,
  pathsBelow,
  remove,
  unpackVolumes,
  type ShownDiagnosis,
} from '../../helpers/raft/real-volumes.js';
import { remoteVolumes } from '../../helpers/raft/rebuild.js';
import { flip, segmentsOf } from '../../helpers/raft/volumes.js';

const [A, B, C] = ['malachi@new-a', 'malachi@new-b', 'malachi@new-c'];
const THREE = { [N1]: A, [N2]: B, [N3]: C };
const SWAP = { [N1]: N2, [N2]: N1 };
const flagsOf = (names: Record<string, string>) =>
  Object.entries(names).flatMap((pair) => ['--rename-node', pair.join('=')]);
const segmentsAt = (root: string) =>
  segmentsOf(readRaft(nodeDisk, pathsBelow(root, /^[^/]+\/ra$/)));

function localVolumes(name: string) {
  const cwd = tempDirectory();
  const [root, path] = [unpackVolumes(name, cwd), join(cwd, 'plan.json')];
  const options = ['--quarantine', join(cwd, 'quarantine'), '--apply', '--yes', '--json'];
  const run = (command: string, inputs = [root], disk = nodeDisk) =>
    runInProcess([command, path, ...inputs, ...options], disk);
  return {
    cwd,
    root,
    path,
    run,
    directories: () => nodeDirectories(root).map((one) => relative(root, one)),
    plan: (flags: string[], inputs = [root]) =>
      runInProcess(['diagnose', ...inputs, '--plan-out', path, ...flags]),
    /** Expects a healthy cluster, and returns its diagnosis. */
    apply: async (inputs = [root]) => {
      const { stdout, stderr, exitCode } = await run('apply', [...inputs, ...confirmVolumes(path)]);
      expect(exitCode, stderr + stdout).toBe(0);
      expect(schemaViolations(stdout)).toEqual([]);
      return (JSON.parse(stdout) as { diagnosis: ShownDiagnosis }).diagnosis;
    },
  };
}

test.each<[string, Record<string, string>, string[], string[]]>([
  ['three-renamed-started', THREE, [], [A, B, C]],
  ['three-renamed-started', {}, ['--rebuild-raft'], [N1, N2, N3]],
  ['single-hostname-changed', { [N1]: 'malachi@3f9c2a7b1d04' }, [], ['malachi@3f9c2a7b1d04']],
  ['single-hostname-changed', { [N1]: A }, ['--salvage-raft'], [A]],
  ['single-hostname-changed', {}, ['--salvage-raft'], [N1]],
  ['short', SWAP, [], [N2, N1, N3]],
  ['volume-lost', THREE, [], [A, B, C]],
])('brings back %s with %j %j, and undoes that exactly', async (name, names, flags, nodes) => {
  const { root, path, plan, apply, run, directories } = localVolumes(name);
  const [original, segments] = [readTree(root), segmentsAt(root)];
  const { stdout, stderr } = await plan([...flagsOf(names), ...flags]);
  for (const pair of Object.entries(names))
    expect(stdout.replace(/\s+/g, ' '), stderr).toContain(pair.join(' as '));
  const text = readFileSync(path, 'utf8');
  expect(text).toContain('"malachi.plan/2"');
  expect(schemaViolations(text)).toEqual([]);
  expect((await apply()).raft_nodes.map(({ node }) => node).sort()).toEqual(nodes.toSorted());
  expect(directories()).toEqual(readdirSync(root).map((one, at) => `${one}/ra/${nodes[at]}`));
  expect(segmentsAt(root)).toEqual(
    segments.map((one) => ({
      ...one,
      primary: names[String(one.primary)] ?? one.primary,
      replicaSet: one.replicaSet.map((node) => names[node] ?? node),
    })),
  );
  await apply();
  expect(await run('restore')).toMatchObject({ exitCode: 0 });
  expect(readTree(root)).toEqual(original);
});

test('resumes and undoes a swap after any rename, on volumes that are named after no node', async () => {
  const { root, plan, apply, run } = localVolumes('raft-names-gone');
  for (const name of readdirSync(root)) renameSync(join(root, name), join(root, `pvc-${name}0`));
  const original = readTree(root);
  await plan(flagsOf(SWAP));
  // The disk stops at one rename on every volume, so each volume is left in the same phase.
  for (const pattern of [/new-[^/]+$/, /ra\/malachi@n\d$/, /old-[^/]+$/]) {
    const disk = overlay(nodeDisk, {
      rename: (from, to) => {
        if (pattern.test(from) && !to.includes('-new-'))
          throw new StorageError('EIO', from, 'failed');
        nodeDisk.rename(from, to);
      },
    });
    expect(await run('apply', [root], disk)).toMatchObject({ exitCode: 3 });
    await apply();
    expect(await run('restore')).toMatchObject({ exitCode: 0 });
    expect(readTree(root)).toEqual(original);
  }
});

test.each([[[N1, N2, N3]], [[A, B, C]]])('accepts a cluster file with %j', async (nodes) => {
  const { cwd, root, plan, apply } = localVolumes('three-renamed-started');
  const roots = readdirSync(root).map((volume, at) => [nodes[at], join(root, volume, 'log')]);
  const inputs = ['--cluster', join(cwd, 'cluster.json')];
  writeFileSync(
    join(cwd, 'cluster.json'),
    JSON.stringify({ nodes: Object.fromEntries(roots) as object }),
  );
  await plan(flagsOf(THREE), inputs);
  await apply(inputs);
});

test('gives the new names in the commands after an apply, and repeats the option before', async () => {
  const { cwd, root, path, run } = localVolumes('group-tail');
  const nodes = Object.fromEntries(
    readdirSync(root).map((one) => [`malachi@${one}`, join(root, one, 'log')]),
  );
  const { diagnosis } = await createPlan({ nodes, out: path, renameNodes: THREE });
  expect(jsonLine(diagnosis.steps)).toContain(`${N1}=${A}`);
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify({ nodes }));
  const { stdout } = await run('apply', ['--cluster', join(cwd, 'cluster.json')]);
  const steps = JSON.stringify(
    (JSON.parse(stdout) as { diagnosis: ShownDiagnosis }).diagnosis.steps,
  );
  expect(steps).toContain(`--node ${A}=`);
  expect(steps).not.toMatch(/malachi@n\d|cluster\.json/);
});

test('renames remote nodes, and repairs their segments in the same plan', async () => {
  const { root, hosts } = remoteVolumes('raft-all-corrupt');
  flip(String(pathsBelow(root, /^n2\/log\/orders-r0-s1\/\d+\.log$/)[0]), 100);
  const original = hosts.volumes();
  const renameNodes = Object.entries(THREE).map(([from, to]) => ({ from, to }));
  await hosts.plan({ rebuildRaft: true, renameNodes });
  expect(await hosts.run('apply')).toMatchObject({
    errors: [],
    diagnosis: {
      summary: { isHealthy: true },
      start: { nodes: [A, B, C].map((node) => ({ node })) },
    },
  });
  expect(hosts.notes).toContain('Change the node names in cluster.json before you use it again.');
  expect(await hosts.run('undo')).toMatchObject({ errors: [] });
  const kept = (tree: Map<string, string>) =>
    [...tree].filter(([path]) => !path.includes('quarantine'));
  expect(hosts.volumes().map(kept)).toEqual(original.map(kept));
});

test('renames a node whose only Raft directory is from the failed start', async () => {
  const { root, plan, apply } = localVolumes('three-renamed-started');
  remove(join(root, 'new-a/ra', N1));
  await plan(flagsOf(THREE));
  await apply();
});

test.each([[['--salvage-raft']], [flagsOf({ [N1]: A })]])(
  'refuses %j if a volume has metadata under two names',
  async (flags) => {
    const { root, plan } = localVolumes('short');
    cpSync(join(root, 'n2/ra', N2), join(root, 'n1/ra', N2), { recursive: true });
    writeFileSync(join(root, 'n1/ra', N2, '0000000000000009.wal'), '');
    const { exitCode, stderr } = await plan(flags);
    expect(stderr).toContain('has metadata under another name');
    expect(exitCode).toBe(4);
  },
);

test('writes the same schema for a plain rebuild', async () => {
  const { path, plan } = localVolumes('two-raft-lost');
  await plan(['--rebuild-raft']);
  expect(readFileSync(path, 'utf8')).toContain('"malachi.plan/2"');
});
