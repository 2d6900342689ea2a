import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { LOG, REMOTE, volumes } from '../helpers/remote/ssh-volumes.js';

const [NFS, XFS] = [0x6969, 0x58465342];
const LOCAL = ['copy/n1', 'copy/n2', 'copy/n3'];

/** Real volumes with a torn tail on n1. The CLI and its agents see this file system type. */
function volumesOn(type: number) {
  const { cwd, at } = volumes();
  const preload = join(cwd, 'statfs.cjs');
  writeFileSync(
    preload,
    `const fs = require('node:fs'), { statfsSync } = fs;
    fs.statfsSync = (...args) => Object.assign(statfsSync(...args), { type: ${type} });
    require('node:module').syncBuiltinESMExports();`,
  );
  const environment = {
    PATH: `${join(cwd, 'bin')}:${process.env['PATH']}`,
    NODE_OPTIONS: `--require ${JSON.stringify(preload)}`,
  };
  const log = at(`n1/${LOG}`);
  const intact = readFileSync(log);
  appendFileSync(log, intact.subarray(0, 12));
  const run = (...words: string[]) => {
    const result = malachi(words, { cwd, environment });
    const warnings = result.stderr.matchAll(/(n\d)\/log is on a shared file system \(NFS\)/g);
    return { ...result, warned: [...warnings].map(([, node]) => node).sort() };
  };
  return { run, corrupt: () => writeFileSync(log, Buffer.from(intact).fill(0xff, 6, 10)) };
}

const APPLY = ['--apply', '--yes'];

test.each([
  ['locally', LOCAL, ['n1', 'n2', 'n3']],
  // An agent locks a log directory only if it has a copy to settle.
  ['through agents', REMOTE, ['n1']],
])('settle, apply and restore warn once for each log directory %s', (_, targets, settled) => {
  const { run, corrupt } = volumesOn(NFS);
  expect(run('settle', ...targets).warned).toEqual([]);
  expect(run('settle', ...targets, ...APPLY).warned).toEqual(settled);
  corrupt();
  expect(run('diagnose', ...targets, '--plan-out', 'plan.json').warned).toEqual([]);
  for (const command of ['apply', 'restore']) {
    expect(run(command, 'plan.json', ...targets).warned).toEqual([]);
    const { status, warned } = run(command, 'plan.json', ...targets, ...APPLY);
    expect(status).toBe(0);
    expect(warned).toContain('n1');
    expect(warned).toEqual([...new Set(warned)]);
  }
});

test('recover, restore, reindex and repair warn, and do not refuse', () => {
  const { run, corrupt } = volumesOn(NFS);
  const warning = { status: 0, warned: ['n1'] };
  expect(run('recover', 'copy/n1/log', ...APPLY)).toMatchObject(warning);
  expect(run('restore', 'malachi-quarantine', ...APPLY)).toMatchObject(warning);
  expect(run('reindex', 'copy/n1/log', ...APPLY).warned).toEqual(['n1']);
  corrupt();
  expect(run('repair', ...LOCAL, ...APPLY)).toMatchObject({
    status: 0,
    warned: ['n1', 'n2', 'n3'],
  });
});

test('does not warn on a local file system', () => {
  const { status, stderr } = volumesOn(XFS).run('recover', 'copy/n1/log', ...APPLY);
  expect(status).toBe(0);
  expect(stderr).not.toContain('shared');
});
