/* Commands that change nothing, beside a held lock, a dead lock or a read-only volume. */
import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { lockLogRoot } from '../../src/disk/lock.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { currentProcess } from '../../src/disk/process-identity.js';
import type { CliResult } from '../helpers/cli/standby.js';
import { damagedSite } from '../helpers/gate/hazards.js';
import { COMMAND_ROUTES, type Route } from '../helpers/gate/routes.js';
import { LOCAL, METADATA, REMOTE, type Site } from '../helpers/gate/site.js';

const HOLDER = `locked by process ${process.pid}`;
const lock = (site: Site, host: string) => lockLogRoot(nodeDisk, site.at(`v/${host}/log`));
const textOf = ({ stdout, stderr }: CliResult): string => (stdout + stderr).replace(/\s+/g, ' ');

function expectWait(result: CliResult, status: number): void {
  expect(textOf(result)).toContain(HOLDER);
  expect(textOf(result)).toContain('Wait until the lock is released');
  expect(textOf(result)).not.toMatch(/--apply|--plan-out|Healthy|was interrupted/);
  expect(result.status).toBe(status);
}

const prune: Route = {
  damage: 'overrun',
  prepare: (site) => site.run(`settle ${LOCAL} ${METADATA} --apply`),
  write: (site) => site.run('quarantine prune malachi-quarantine --topic orders --apply'),
};

test.each(
  Object.entries({ ...COMMAND_ROUTES, prune }).filter(
    ([name]) => !/diagnose|resumed|--metadata| of /.test(name),
  ),
)('a dry run of %s predicts a lock and a read-only volume', (_, route) => {
  const site = damagedSite('default', route.damage);
  route.prepare?.(site);
  const run = site.run.bind(site);
  site.run = (line) => run(line.replace(' --apply', ''));
  const held = lock(site, 'n1');
  expectWait(route.write(site), 4);
  held.release();
  expect(route.write(site).stdout).toContain('--apply');
  site.write('read-only', '');
  const result = route.write(site);
  expect([result.status, textOf(result)]).toEqual([3, expect.stringContaining('EROFS')]);
});

describe.each([LOCAL, REMOTE])('with %s', (cluster) => {
  const documentOf = (site: Site, line: string): unknown =>
    JSON.parse(site.run(`${line} ${cluster} --json`).stdout);

  function expectDiagnosesWait(site: Site): void {
    const plan = ' --plan-out other.json';
    for (const flags of ['', ' --steps', ' --quick', plan, `${plan} --rebuild-raft`]) {
      expectWait(site.run(`diagnose ${cluster}${flags}`), 1);
      expect(documentOf(site, `diagnose${flags}`)).toMatchObject({
        start_order: 'forbidden',
        steps: [{ kind: 'look', commands: [] }],
        next: [],
        summary: { is_healthy: false },
        errors: [{ code: 'ELOCKED' }],
      });
    }
    expect(existsSync(site.at('other.json'))).toBe(false);
  }

  test('a lock on any node withholds the advice until it is released', () => {
    const site = damagedSite('default', 'overrun');
    const held = lock(site, 'n3');
    expectDiagnosesWait(site);
    expectWait(site.run(`report ${cluster} --format markdown`), 1);
    expectWait(site.run(`explain orders-r0-s0 ${cluster}`), 1);
    expectWait(site.run(`settle ${cluster}`), 4);
    held.release();
    expect(site.run(`diagnose ${cluster}`).stdout).toContain('--plan-out');
  });

  test('a marked plan counts as interrupted only once no lock is held', () => {
    const site = damagedSite('default', 'overrun');
    site.remove('v/n3/ra');
    site.run(`diagnose ${cluster} --plan-out plan.json --rebuild-raft`);
    const apply = `apply plan.json ${cluster} --apply --yes`;
    site.interrupt(apply, '.malachi-plan');
    const held = lock(site, 'n3');
    expectDiagnosesWait(site);
    held.release();
    expect(documentOf(site, 'diagnose')).toHaveProperty('interrupted_plan');
    expect(site.run(apply).status).toBe(0);
    expect(site.run(apply.replace('apply', 'restore')).status).toBe(0);
    expect(existsSync(site.at('unlocked-while-marked'))).toBe(false);
  });
});

test('a dead lock on a replaced disk does not change the diagnosis', () => {
  const site = damagedSite('default', 'overrun');
  site.remove('v/n3');
  site.write('v/n3/log/.keep', '');
  const before = site.run('diagnose v');
  lockLogRoot(nodeDisk, site.at('v/n3/log'), { ...currentProcess(nodeDisk), pid: 2 ** 30 });
  expect(site.run('diagnose v')).toEqual(before);
});

test('check does not take a lock for a broken link to a case', () => {
  const site = damagedSite('default', 'overrun');
  site.write('one/case.json', JSON.stringify({ args: ['inspect', '../v/n2/log'], exit: 0 }));
  lock(site, 'n2');
  expect(site.run('check .').status).toBe(0);
});
