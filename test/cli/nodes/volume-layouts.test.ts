import { execSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { parseResult } from '../../helpers/cli/cli.js';
import { realVolumes } from '../../helpers/raft/real-volumes.js';

/** Three real volumes in `v`, rearranged by a shell script. */
function arranged(script: string) {
  const { cwd, run } = realVolumes('short');
  execSync(script, { cwd });
  const inspect = (path: string) => {
    const { status, stdout } = run(`inspect ${path} --json`);
    const { files, errors } = parseResult<{
      files: { path: string }[];
      errors: { message: string }[];
    }>(stdout);
    const roots = new Set(files.map((file) => file.path.split('/').slice(0, -2).join('/')));
    return { status, roots: [...roots], errors: errors.map(({ message }) => message) };
  };
  return { run, inspect };
}

test('file commands read a log directory with another name, as 0.2.0 did', () => {
  const { run, inspect } = arranged('mv v/n3/log v/n3/data && cp -r v/n3/data v/n3/data.bak');
  expect(inspect('v/n3')).toEqual({ status: 0, roots: ['v/n3/data'], errors: [] });
  expect(inspect('v').roots).toEqual(['v/n1/log', 'v/n2/log', 'v/n3/data']);
  for (const command of ['recover', 'dump --limit 1'])
    expect(run(`${command} v/n3`).status).toBe(0);
});

test('diagnose reports such a directory, and uses it once it is the target', () => {
  const { run } = arranged('cp -r v/n1/log/orders-r0-s5 v/n3/log && mv v/n3/log v/n3/data');
  const { status, stderr } = run('diagnose v');
  expect(status).toBe(1);
  expect(stderr).toContain('v/n3/log has no copies, and v/n3/data is not used');
  expect(run('diagnose v/n1 v/n2 v/n3/data').stdout).toMatch(/^Healthy/);
});

test.each([
  ['log is a backup', 'mv v/n3/log v/n3/log.old', 'To read v/n3/log.old, name that directory'],
  ['log is empty', 'mv v/n3/log v/n3/data && mkdir v/n3/log', 'To read v/n3/data, name'],
  ['two directories qualify', 'mv v/n3/log v/n3/a && cp -r v/n3/a v/n3/b', 'v/n3/a or v/n3/b'],
  ['ra is missing too', 'mv v/n3/log v/n3/data && rm -r v/n3/ra', 'To read v/n3/data, name'],
  ['log is missing', 'rm -r v/n3/log', 'Check that the volume is mounted'],
])('inspect reports a volume that it skips because %s', (_, script, remedy) => {
  expect(arranged(script).inspect('v')).toEqual({
    status: 1,
    roots: ['v/n1/log', 'v/n2/log'],
    errors: [expect.stringMatching(new RegExp(`^v/n3: skipped.*${remedy}`))],
  });
});

test.each(['cp -r v/n3/log v/n3/data', 'mkdir v/backup && cp -r v/n3/log v/backup/n3'])(
  'a backup beside live data is neither read nor a finding: %s',
  (script) => {
    const roots = ['v/n1/log', 'v/n2/log', 'v/n3/log'];
    expect(arranged(script).inspect('v')).toEqual({ status: 0, roots, errors: [] });
  },
);

test('recover refuses a volume that has only a backup', () => {
  const { status, stderr } = arranged('mv v/n3/log v/n3/log.bak').run('recover v/n3 --apply --yes');
  expect([status, stderr]).toEqual([2, expect.stringContaining('v/n3: skipped')]);
});

test('reads log directories beside their collected Raft directories, as 0.2.0 did', () => {
  const { run, inspect } = arranged(
    'mkdir -p o/ra; for n in n1 n2 n3; do mv v/$n/log o/$n; mv v/$n/ra o/ra/$n; done',
  );
  expect(inspect('o')).toEqual({ status: 0, roots: ['o/n1', 'o/n2', 'o/n3'], errors: [] });
  const { status, stdout } = run('diagnose o --ra-dir o/ra/n1 --ra-dir o/ra/n2 --ra-dir o/ra/n3');
  expect([status, stdout]).toEqual([1, expect.stringContaining('orders-r0-s5')]);
});

test.each([
  ['touch v/n3/HOLD', 'v', 1],
  ['touch v/n3/HOLD', 'v/n1 v/n2 v/n3', 1],
  ['touch v/n3/replaced', 'v', 1],
  ['echo 16 > v/n3/PG_VERSION', 'v', 2],
])('on a replaced disk after %s, diagnose %s exits %i', (script, targets, expected) => {
  const { run } = arranged(`rm -r v/n3 && mkdir v/n3 && ${script}`);
  expect(run(`diagnose ${targets}`).status).toBe(expected);
});
