/* Each option confirms one thing. The table tests the refusals, and this file the ways through them. */
import { describe, expect, test } from 'vitest';
import { bareEnvironment, malachiInNewProcess } from '../helpers/cli/cli.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { onNfs } from '../helpers/disk/nfs.js';
import { printedRun } from '../helpers/gate/backups.js';
import { damagedSite, HAZARDS, LOG, SEALED, type Damage } from '../helpers/gate/hazards.js';
import { frames } from '../helpers/gate/metadata.js';
import { ROUTES } from '../helpers/gate/routes.js';
import { LOCAL, logPath, METADATA, outputOf, REMOTE, type Site } from '../helpers/gate/site.js';

function overrunOnNfs(damage: Damage = 'overrun'): Site {
  const site = damagedSite('default', damage);
  HAZARDS['shared file system'].begin(site);
  return site;
}

describe('on a shared file system', () => {
  test('a dry run keeps its result, and predicts the refusal', () => {
    const site = overrunOnNfs();
    const assumed = site.run(`settle ${LOCAL} ${METADATA} --assume-stopped`);
    expect(assumed).toMatchObject({ status: 1, stderr: '' });
    expect(assumed.stdout).toMatch(/malachi settle .*--assume-stopped --apply/);

    const { status, stdout, stderr } = site.run(`settle ${LOCAL} ${METADATA}`);
    expect([status, stdout]).toEqual([1, assumed.stdout.replace(' --assume-stopped', '')]);
    expect(stderr).toMatch(
      /^--apply would fail with this error: refused.*\(NFS\).*--assume-stopped/s,
    );
  });

  test.each<[string, Damage]>([
    [`settle ${LOCAL}`, 'overrun'],
    [`settle ${REMOTE}`, 'overrun'],
    [`repair ${LOCAL}`, 'corrupt overrun'],
    [`recover ${LOG}`, 'torn tail'],
    [`reindex ${LOG}`, 'bad index'],
  ])('the JSON of a dry %s predicts the refusal', (line, damage) => {
    const site = overrunOnNfs(damage);
    const { stdout } = site.run(`${line} --json`);
    expect(JSON.parse(stdout)).toMatchObject({ predicted_refusal: { code: 'EUNCHECKED' } });
    expect(schemaViolations(stdout)).toEqual([]);
    expect(site.run(`${line} --json --assume-stopped`).stdout).not.toContain('predicted_refusal');
  });

  test.each([LOCAL, REMOTE])('the dry run of an undo predicts the refusal with %s', (cluster) => {
    const site = overrunOnNfs();
    const settled = site.run(`settle ${cluster} --apply --assume-stopped --json`);
    const dryRun = String(printedRun(settled.stdout)?.undo).replace(
      / --(apply|assume-stopped)/g,
      '',
    );
    const { status, stdout } = site.run(`${dryRun} --json`);
    expect([status, schemaViolations(stdout)]).toEqual([1, []]);
    expect(JSON.parse(stdout)).toMatchObject({ predicted_refusal: { code: 'EUNCHECKED' } });
  });

  test('a dry run of the library predicts the refusal', () => {
    const site = overrunOnNfs();
    const { stdout } = site.call('settle', { targets: ['v'] });
    expect(JSON.parse(stdout)).toMatchObject({ predictedRefusal: { code: 'EUNCHECKED' } });
  });

  test.each([LOCAL, REMOTE])('the printed next batch works with %s', (cluster) => {
    const site = damagedSite('no Raft', 'overrun');
    const next = { seq: 1, start: 5, length: 5 };
    site.writeMetadata([SEALED, next]);
    for (const host of site.hosts)
      site.write(logPath(host, next), frames(5, host === 'n1' ? 12 : 10));
    HAZARDS['shared file system'].begin(site);

    const line = `settle ${cluster} ${METADATA} --batch-size 1 --apply --assume-stopped`;
    const [, printed] = /Next batch:\s+malachi (.*)/.exec(site.run(line).stdout) ?? [];
    expect(site.run(String(printed)).status).toBe(0);
    expect(site.read(logPath('n1', next))).toEqual(frames(5, 10));
  });

  test.each([
    ['settle', `settle ${LOCAL} --apply --json`],
    ['settle through agents', `settle ${REMOTE} --apply --json`],
    ['a plan', `apply plan.json ${REMOTE} --apply --json`],
    ['settle, library, local', null],
    ['repair, library', null],
  ])('the printed undo of %s works', (name, line) => {
    const site = overrunOnNfs(ROUTES[name]?.damage);
    const before = site.read(LOG);
    // Planning changes no volume, so it needs no option.
    if (name === 'a plan') site.run(`diagnose ${REMOTE} --plan-out plan.json`);
    site.confirmations = ['--assume-stopped'];
    const change = line === null ? ROUTES[name]?.write(site) : site.run(line);
    expect(site.read(LOG)).toEqual(frames(0, 5));

    site.confirmations = [];
    const undo = site.run(String(printedRun(String(change?.stdout))?.undo));
    expect(undo.status, outputOf(undo)).toBe(0);
    expect(site.read(LOG)).toEqual(before);
  });

  test('check changes its temporary copies without the option', () => {
    const environment = { ...bareEnvironment, ...onNfs() };
    const result = malachiInNewProcess(['check', 'fixtures/cases/settle/incident'], {
      environment,
    });
    expect(result.status, result.stdout).toBe(0);
  });
});

test('a plan that confirms a seal leads through an interrupted settle of that segment', () => {
  const site = damagedSite('default', 'overrun');
  HAZARDS['a majority exceeds the seal'].begin(site);
  const trust = '--trust-metadata orders-r0-s0';
  site.interrupt(`settle ${LOCAL} --apply ${trust}`, 'SETTLING');

  const { stdout } = site.run(`diagnose ${LOCAL} --plan-out plan.json ${trust}`);
  const [, resume] = /DATA LOSS: .*\n +malachi (settle .*)/.exec(stdout) ?? [];
  expect(site.run(String(resume)).status, stdout).toBe(0);
  expect(site.read(LOG)).toEqual(frames(0, 5));
});

test('resuming the repair of a copy outside that majority needs no confirmation', () => {
  const site = damagedSite('default', 'overrun');
  HAZARDS['a majority exceeds the seal'].begin(site);
  site.rot(logPath('n3', SEALED), 20, 21);
  site.interrupt(`repair ${LOCAL} --apply`, 'REPAIRING');

  const { stdout } = site.run(`diagnose ${LOCAL} --plan-out plan.json --json`);
  const { next } = JSON.parse(stdout) as { next: { command: string }[] };
  const [, resume] = /^malachi (repair .*--apply);/.exec(String(next[0]?.command)) ?? [];
  expect(resume).not.toContain('--trust-metadata');
  site.run(String(resume));
  expect(site.read(logPath('n3', SEALED))).toEqual(frames(0, 5));
  expect(site.read(LOG)).toEqual(frames(0, 8));
});

test('only --confirm-volume confirms an empty log directory', () => {
  const site = damagedSite('default', 'overrun');
  for (const name of ['orders-r0-s0', 'malachi.format', 'malachi.cluster'])
    site.remove(`v/n1/log/${name}`);
  site.remove('v/n1/ra');
  site.run(`diagnose ${LOCAL} --plan-out plan.json --rebuild-raft`);
  site.confirmations = ['--yes', '--assume-stopped'];

  const apply = `apply plan.json ${LOCAL} --apply --json`;
  expect(outputOf(site.run(apply))).toMatch(/^exit 4\n.*EWANTSYES/s);
  expect(site.call('applyPlan', 'plan.json', { apply: true }).stdout).toContain('EWANTSYES');
  expect(site.run(`${apply} --confirm-volume malachi@n1`).status).toBe(0);
  expect(site.read(LOG)).toEqual(frames(0, 5));
});
