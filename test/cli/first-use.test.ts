import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { fixtures } from '../helpers/clusters/golden.js';
import { FRAME_BYTES, frames, corrupt } from '../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../helpers/gate/site.js';
import { runInProcess } from '../helpers/cli/in-process.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { StorageError } from '../../src/errors.js';

const FIRST = { seq: 0, start: 0, length: 10 };
const SECOND = { seq: 1, start: 10, length: 10 };

test('the fixtures have no case outside fixtures/cases, which "check fixtures" would run too', () => {
  const paths = readdirSync(fixtures, { recursive: true, encoding: 'utf8' });
  const cases = paths.filter((path) => basename(path) === 'case.json');
  expect(cases.filter((path) => !path.startsWith('cases/'))).toEqual([]);
});

test('the error for a wrong snapshot leads to an example that works', () => {
  const site = new Site([]);
  site.run('fixture --example --out demo');
  site.write('metadata.json', '{"segments": []}');
  const { stderr } = site.run(`settle demo ${METADATA}`);
  const [, explain = ''] = /lacks "name" and "ranges".* "malachi (.*)"/.exec(stderr) ?? [];
  const [, example = ''] = site.run(explain).stdout.split('\nExample\n');
  site.write('metadata.json', example);
  expect(site.run(`settle demo ${METADATA}`).stdout).toMatch(/^Would truncate 1 copy/);
});

test.each(['plan-overrun', 'settle'])('%s asks for a missing target', (command) => {
  const { status, stderr } = new Site([]).run(command);
  expect([status, stderr]).toEqual([2, expect.stringContaining('missing target')]);
});

test('diagnose does not count an unlisted segment as healthy', () => {
  const site = new Site();
  site.writeMetadata([SECOND]);
  for (const host of site.hosts) {
    site.write(logPath(host, FIRST), frames(0, 10));
    site.write(logPath(host, SECOND), frames(10, 20));
  }
  expect(site.run(`diagnose v ${METADATA}`).stdout).toMatch(/^Healthy: 1 segment,/);
});

test('inspect asks to repair a corrupt last record, but not an interrupted write', () => {
  const site = new Site(['n1']);
  const log = frames(0, 10);
  log.write('X', log.lastIndexOf('stored'));
  site.write(logPath('n1', FIRST), log);
  site.write(logPath('n1', SECOND), frames(10, 20).subarray(0, -Math.floor(FRAME_BYTES / 2)));
  expect(site.run('inspect v/n1').stdout).toContain('To repair orders-r0-s0, diagnose');
});

const TORN = frames(0, 10).subarray(0, -9);

test.each(['v', 'v/n1/log/orders-r0-s0', logPath('n1', FIRST)])(
  'inspect %s suggests a recover that discards the torn tail',
  (target) => {
    const site = new Site(['n1']);
    site.write(logPath('n1', FIRST), TORN);
    const [recover] = /(?<=malachi )recover .*/.exec(site.run(`inspect ${target}`).stdout) ?? [];
    expect(site.run(`${recover} --apply --yes`).status).toBe(0);
    expect(site.read(logPath('n1', FIRST))).toEqual(frames(0, 9));
  },
);

test('the suggested recover leaves a saved copy alone', () => {
  const site = new Site(['n1']);
  const live = logPath('n1', FIRST);
  const saved = live.replace('-s0/', '-s0.bak/');
  for (const path of [live, saved]) site.write(path, TORN);
  for (const line of site.run('inspect v').stdout.match(/(?<=malachi )recover .*/g) ?? [])
    site.run(`${line} --apply --yes`);
  expect([site.read(live), site.read(saved)]).toEqual([frames(0, 9), TORN]);
});

test('the suggested recover runs on the host, with the same rules', () => {
  const site = new Site(['n1']);
  site.write(logPath('n1', FIRST), TORN);
  site.write(
    'old.json',
    JSON.stringify({ nodes: site.nodes, hosts: site.remoteHosts, release: '0.22.0' }),
  );
  expect(site.run('inspect --cluster old.json').stdout).toMatch(
    /ssh .*n1 .*malachi recover \/\S+\/v\/n1\/log --release 0\.22\.0/,
  );
});

test.each([
  ['rot elsewhere', logPath('n1', SECOND), corrupt(frames(10, 20))],
  ['a tail that may be a corrupt record', logPath('n1', SECOND), corrupt(frames(10, 12))],
  ['a later file in the copy', logPath('n1', { ...FIRST, start: 9 }), frames(9, 12)],
  ['a sealed file', logPath('n1', FIRST, '.sealed'), ''],
  ['a file that was not read', logPath('n1', FIRST, '.old.log'), 'x'],
])('inspect does not suggest recover with %s', (_, path, contents) => {
  const site = new Site(['n1']);
  site.write(logPath('n1', FIRST), TORN);
  site.write(path, contents);
  const { stdout } = site.run('inspect v');
  expect(stdout).toContain('torn');
  expect(stdout).not.toContain('recover');
});

test('inspect says how to read a folder of freely named files, which recover refuses', () => {
  const site = new Site([]);
  site.write('samples/torn.log', TORN);
  expect(site.run('inspect samples').stderr).toContain('pass the file itself to malachi inspect');
  expect(site.run('inspect samples/torn.log').stdout).toMatch(
    /1 torn\.\n\nmalachi recover .* only in a segment directory/,
  );
});

test('the errors of check lead from a case file with an outside path to a passing case', () => {
  const site = new Site(['n1']);
  site.write(logPath('n1', FIRST), TORN);
  const writeCase = (path: string, copy: string[]) =>
    site.write('ci/case.json', JSON.stringify({ args: ['recover', path], exit: 1, copy }));
  writeCase('../v/n1', []);
  expect(site.run('check ci/case.json').stderr).toMatch(/found a file.* malachi check ci\n/);
  expect(site.run('check local.json').stderr).toContain('Save each case as case.json');
  expect(site.run('check ci').stderr).toContain('set "copy": ["../data"] and write "data"');
  writeCase('../v/n1', ['../v/']);
  expect(site.run('check ci').stderr).toContain('write "v/n1"');
  writeCase('v/n1', ['../v/']);
  expect(site.run('check ci').status).toBe(0);
});

test.each([
  ['cannot be created', 'makeDirectory', /\/denied$/],
  ['belongs to another user', 'makeDirectory', /\/denied\//],
  ['is in a private directory', 'lstat', /\/denied$/],
] as const)('settle asks once for another quarantine if it %s', async (_, call, denied) => {
  const site = new Site();
  site.writeRaft([FIRST, SECOND]);
  for (const host of site.hosts)
    for (const segment of [FIRST, SECOND])
      site.write(
        logPath(host, segment),
        frames(segment.start, segment.start + (host === 'n1' ? 12 : 10)),
      );
  const deny = (path: string) => {
    if (denied.test(path)) throw new StorageError('EACCES', path, `${path}: permission denied`);
    return nodeDisk[call](path);
  };
  const settle = (quarantine: string) =>
    runInProcess(
      ['settle', site.at('v'), '--apply', '--yes', '--quarantine', site.at(quarantine)],
      { ...nodeDisk, [call]: deny },
    );
  const { exitCode, stderr } = await settle('denied');
  expect([exitCode, site.read(logPath('n1', FIRST))]).toEqual([3, frames(0, 12)]);
  expect(stderr.match(/lacks permission: .* --quarantine DIR/g)).toHaveLength(1);
  expect((await settle('allowed')).exitCode).toBe(0);
});
