import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mockHosts } from '../../scripts/released/runs.mjs';
import { bin, malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { treeState } from '../helpers/disk/tree-state.js';

const APPLY = ['--apply', '--yes'];
const NODES = ['n1', 'n2', 'n3'];

/** A cluster with overruns in `live/`, beside cases that refer to it. */
function workspace() {
  const top = tempDirectory();
  const live = join(top, 'live');
  cpSync(join(fixtures, 'incident'), live, { recursive: true });
  const byNode = <T>(valueOf: (node: string) => T) =>
    Object.fromEntries(NODES.map((node) => [`malachi@${node}`, valueOf(node)]));
  const local = {
    nodes: byNode((node) => join(live, node)),
    metadata: [join(live, 'metadata.json')],
  };
  writeFileSync(join(top, 'local.json'), JSON.stringify(local));
  const remote = { ...local, hosts: byNode((ssh) => ({ ssh })) };
  writeFileSync(join(top, 'remote.json'), JSON.stringify(remote));

  /** Runs one case, and expects it to leave the workspace as it is. */
  function check(args: string[], exit: number, environment = {}) {
    const directory = join(top, 'case');
    mkdirSync(directory);
    writeFileSync(join(directory, 'case.json'), JSON.stringify({ args, exit }));
    for (const name of ['local.json', 'remote.json'])
      symlinkSync(join(top, name), join(directory, name));
    if (existsSync(join(top, 'kept')))
      cpSync(join(top, 'kept'), join(directory, 'kept'), { recursive: true });
    const before = treeState(top);
    const PATH = mockHosts(tempDirectory(), [process.execPath, bin]);
    const { stdout } = malachi(['check', 'case'], {
      cwd: top,
      environment: { PATH, ...environment },
    });
    expect(treeState(top)).toEqual(before);
    return stdout.replaceAll(/\s+/g, ' ');
  }
  return { top, live, check };
}

test.each([
  ['absolute paths in a cluster file', ['settle', '--cluster', 'local.json', ...APPLY]],
  ['the hosts of a cluster file', ['settle', '--cluster', 'remote.json', ...APPLY]],
  ['a remote target', ['quarantine', 'prune', 'n1:live', '--older-than', '1s', ...APPLY]],
])('refuses a change through %s', (_, args) => {
  expect(workspace().check(args, 0)).toContain('changes only its temporary copy');
});

test.each(['local.json', 'remote.json'])('does not inherit MALACHI_CLUSTER=%s', (file) => {
  const { top, check } = workspace();
  const report = check(['settle', ...APPLY], 2, { MALACHI_CLUSTER: join(top, file) });
  expect(report).toContain('1 passed');
});

test.each(['local.json', 'remote.json', '../local.json'])(
  'does not inherit MALACHI_CLUSTER=%s, which leads out of the case',
  (file) => {
    expect(workspace().check(['diagnose'], 2, { MALACHI_CLUSTER: file })).toContain('1 passed');
  },
);

test.each([[['plan-overrun']], [['settle', ...APPLY]]])(
  '%j inherits a relative MALACHI_CLUSTER that names a file of the case',
  (args) => {
    const { live } = workspace();
    const nodes = Object.fromEntries(NODES.map((node) => [`malachi@${node}`, node]));
    writeFileSync(join(live, 'own.json'), JSON.stringify({ nodes, metadata: ['metadata.json'] }));
    writeFileSync(join(live, 'case.json'), JSON.stringify({ args, exit: 1 }));
    const before = treeState(live);
    const { stdout } = malachi(['check', live], { environment: { MALACHI_CLUSTER: 'own.json' } });
    expect(stdout).toContain('1 passed');
    expect(treeState(live)).toEqual(before);
  },
);

test('refuses to restore a quarantine entry to the copy that it came from', () => {
  const { top, check } = workspace();
  malachi(['settle', '--cluster', 'local.json', '--quarantine', 'kept', ...APPLY], { cwd: top });
  expect(check(['restore', 'kept', ...APPLY], 0)).toContain('changes only its temporary copy');
});

test.each([[['--out', '../out.json']], [['--out=../out.json']]])(
  'rejects the output %j of a reading command',
  (out) => {
    expect(workspace().check(['inventory', '--node', 'a=../live/n1', ...out], 0)).toContain(
      '1 invalid',
    );
  },
);

test.each([
  ['an output', ['inventory', '--node', 'a=../live/n1', '--out', 'out.json'], 0],
  ['an output after =', ['inventory', '--node', 'a=../live/n1', '--out=out.json'], 0],
  ['a dry run on other files', ['settle', '--cluster', 'local.json'], 1],
  ['a dry run on hosts', ['settle', '--cluster', 'remote.json'], 1],
  ['a plan for other files', ['diagnose', '--cluster', 'local.json', '--plan-out', 'p.json'], 1],
  ['a remote target to read', ['inspect', 'n1:../live/n1/orders-r0-s0'], 0],
])('passes a case with %s', (_, args, exit) => {
  expect(workspace().check(args, exit)).toContain('1 passed');
});
