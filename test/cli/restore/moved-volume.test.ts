import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { threeNodes } from '../../helpers/cli/diagnosing.js';
import { SmallCluster, recordsOf } from '../../helpers/cli/small-cluster.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

const SETTLE = `settle --metadata metadata.json ${threeNodes.join(' ')}`;

/** Changes n2 with a command, then copies the cluster and its quarantine to a new path. */
function changeAndCopy(command = SETTLE) {
  const cluster = new SmallCluster();
  cluster.write('n2', 0, recordsOf(0, 13).subarray(0, -5));
  const original = readTree(join(cluster.cwd, 'n2'));
  cluster.run([`malachi ${command} --apply`]);
  const cwd = tempCopy(cluster.cwd);
  expect(readTree(join(cwd, 'n2'))).not.toEqual(original);
  writeFileSync(join(cwd, 'cluster.json'), JSON.stringify({ nodes: { 'malachi@n2': 'n2' } }));
  const restore = (...args: string[]) =>
    malachi(['restore', 'malachi-quarantine', '--apply', ...args], { cwd });
  return { oldPath: cluster.cwd, cwd, original, restore };
}

test.each([
  ['--node=malachi@n2=n2', SETTLE],
  ['--cluster=cluster.json', SETTLE],
  ['--node=malachi@n2=n2', 'recover n2'],
])('%s restores at the new path only, after %s', (option, command) => {
  const { oldPath, cwd, original, restore } = changeAndCopy(command);
  const oldTree = readTree(oldPath);
  const { status, stderr } = restore(option);
  expect(stderr).toContain(`entries that were made in ${oldPath}/n2`);
  expect(status).toBe(0);
  expect(readTree(join(cwd, 'n2'))).toEqual(original);
  expect(readTree(oldPath)).toEqual(oldTree);
});

test('suggests --node when the recorded log directory is gone', () => {
  const { oldPath, restore } = changeAndCopy();
  rmSync(oldPath, { recursive: true });
  const { status, stderr } = restore();
  expect(stderr).toContain('--node malachi@n2=DIR');
  expect(status).toBe(4);
});

test.each([
  ['a misspelled node name', 'malachi@m2=n2', 4],
  ["another node's directory", 'malachi@n2=n1', 4],
  ['a missing directory', 'malachi@n2=nowhere', 2],
])('changes neither location given %s', (_, node, status) => {
  const { oldPath, cwd, restore } = changeAndCopy();
  const before = [readTree(oldPath), readTree(cwd)];
  expect(restore('--node', node).status).toBe(status);
  expect([readTree(oldPath), readTree(cwd)]).toEqual(before);
});

test.each(['settle', 'repair'])(
  'the undo hint of %s repeats a --node that overrode the cluster file',
  (command) => {
    const cluster = new SmallCluster();
    cluster.write('n2', 0, recordsOf(0, command === 'settle' ? 13 : 5));
    const file = { nodes: { 'malachi@n2': 'production' }, metadata: ['metadata.json'] };
    writeFileSync(join(cluster.cwd, 'cluster.json'), JSON.stringify(file));
    const output = cluster.run([
      `malachi ${command} --cluster cluster.json ${threeNodes.join(' ')} --apply`,
    ]);
    expect(output).toMatch(/malachi restore .*--node malachi@n2=n2/);
  },
);
