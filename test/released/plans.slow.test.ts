import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describe, expect, test } from 'vitest';
import { PLACE, renamePlace } from '../../scripts/released/left.mjs';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { contentState } from '../helpers/disk/tree-state.js';

const NODES = ['n1', 'n2', 'n3'];
const CLUSTER = ['--cluster', 'cluster.json'];
const incident = join(fixtures, 'incident');
const contentsOf = (cwd: string): string[] =>
  NODES.flatMap((node) => [...contentState(join(cwd, node))]).map(
    ([path, bytes]) => `${relative(cwd, path)} ${bytes}`,
  );

function unpack(commit: string, state: string): string {
  const cwd = tempDirectory();
  const archive = join(fixtures, 'released', commit, 'plans', `${state}.tar.gz`);
  execFileSync('tar', ['-xzf', archive, '--no-same-owner'], { cwd });
  renamePlace(cwd, PLACE, cwd);
  // The locks of the killed run name another machine, so an operator would have to remove them.
  for (const node of NODES) rmSync(join(cwd, node, 'malachi-toolkit.lock.1'), { force: true });
  return cwd;
}

function run(cwd: string, command: 'apply' | 'restore'): void {
  const args = [command, 'plan.json', ...CLUSTER, '--apply', '--yes', '--json'];
  const { stdout, stderr } = malachi(args, { cwd });
  expect(JSON.parse(stdout), stderr).toMatchObject({ applied: true, errors: [] });
}

describe.each(['0ad1c2e'])('a plan of %s', (commit) => {
  test.each(['unapplied', 'half-applied', 'applied'])(
    'that is %s ends like a new plan',
    (state) => {
      const [stored, fresh] = [unpack(commit, state), tempCopy(incident)];
      cpSync(join(stored, 'cluster.json'), join(fresh, 'cluster.json'));
      malachi(['diagnose', ...CLUSTER, '--plan-out', 'plan.json'], { cwd: fresh });
      for (const cwd of [stored, fresh]) run(cwd, 'apply');
      expect(contentsOf(stored)).toEqual(contentsOf(fresh));
      expect(contentsOf(stored)).not.toEqual(contentsOf(incident));
    },
  );

  test.each(['half-applied', 'applied'])('that is %s can be undone', (state) => {
    const cwd = unpack(commit, state);
    run(cwd, 'restore');
    expect(contentsOf(cwd)).toEqual(contentsOf(incident));
  });

  test('has its run in the history', () => {
    const cwd = unpack(commit, 'applied');
    const { stdout } = malachi(['quarantine', 'list', 'kept', '--json'], { cwd });
    expect(JSON.parse(stdout)).toMatchObject({
      runs: [{ command: expect.stringContaining('apply plan.json') as string }],
    });
  });
});
