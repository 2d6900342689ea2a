import { readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from 'vitest';
import { fixtures } from '../helpers/clusters/golden.js';
import { FRAME_BYTES, frames } from '../helpers/gate/metadata.js';
import { logPath, METADATA, Site } from '../helpers/gate/site.js';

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
