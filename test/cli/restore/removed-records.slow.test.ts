/* What an undo says about the records that it removes, and what its printed commands then do. */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { schemaViolations } from '../../helpers/cli/schema.js';
import type { CliResult } from '../../helpers/cli/standby.js';
import { onTerminal } from '../../helpers/cli/terminal.js';
import { copyVolume } from '../../helpers/disk/volumes.js';
import {
  entriesOf,
  liveRecords,
  printedRun,
  recordsOf,
  storedRecords,
} from '../../helpers/gate/backups.js';
import { damagedSite, LOG, SEALED } from '../../helpers/gate/hazards.js';
import { corrupt, frames } from '../../helpers/gate/metadata.js';
import {
  copyPath,
  LOCAL,
  logPath,
  METADATA,
  outputOf,
  QUARANTINE,
  REMOTE,
  type Site,
} from '../../helpers/gate/site.js';
import { requireLinux } from '../../helpers/machine/linux.js';
import * as ssh from '../../helpers/remote/ssh-volumes.js';

const INTACT = frames(0, 5);

const prose = ({ stdout }: CliResult): string => stdout.replaceAll(/\s+/g, ' ');
const putBackLine = ({ stdout }: CliResult): string =>
  String(/^ {2}malachi (repair .*)/m.exec(stdout)?.[1]);

function repair(site: Site, options = `${LOCAL} --yes`) {
  const repaired = site.run(`repair ${options} --apply --json`);
  const run = printedRun(repaired.stdout);
  if (!run) throw new Error(outputOf(repaired));
  return { ...run, dryRun: run.undo.replace(' --apply', '') };
}

function withoutCopy(layout: 'default' | 'no Raft' = 'default'): Site {
  const site = damagedSite(layout, 'overrun');
  site.remove(copyPath('n1', SEALED));
  return site;
}

test('calls a deleted copy deleted, and counts its records in the text and in JSON', () => {
  const site = withoutCopy();
  const { id, undo, dryRun } = repair(site);

  const preview = site.run(dryRun);
  const { stdout } = site.run(`${undo} --json`);

  expect(prose(preview)).toMatch(
    /^Would delete 1 copy that a repair created; this is a dry run\..* would delete /,
  );
  expect(prose(preview)).toContain(
    'The undo removes 5 records from 1 copy. It first backs them up',
  );
  expect(schemaViolations(stdout)).toEqual([]);
  expect(JSON.parse(stdout)).toMatchObject({
    results: [{ run_id: id, deleted: true, removed: { records: 5, kept: true } }],
    put_back: [expect.stringMatching(/^malachi repair .* --donor /)],
  });
});

test('the prompt counts the records', () => {
  requireLinux('the script command of util-linux');
  const site = withoutCopy();

  const { terminal } = onTerminal(repair(site).undo.split(' '), 'n\n', site.cwd);

  expect(terminal).toMatch(/^This backs up and removes 5 records\. Restore these/m);
});

test('the undo of a whole quarantine lists its runs', () => {
  const site = withoutCopy();
  const first = repair(site);
  site.write(logPath('n2', SEALED), corrupt(INTACT));
  const second = repair(site);

  const text = prose(site.run(`restore ${QUARANTINE}`));

  expect(text).toMatch(/^Would restore 1 copy, 225 bytes of log data, and delete 1 copy/);
  expect(text).toContain(`This undoes 2 runs: ${[first.id, second.id].sort().join(' and ')}.`);
});

test.each(['default', 'no Raft'] as const)(
  'the printed command puts the records back after the peers are gone (layout: %s)',
  (layout) => {
    const site = withoutCopy(layout);
    const { undo } = repair(site, `${LOCAL} ${METADATA} --yes`);
    site.remove('v/n2');
    site.remove(copyPath('n3', SEALED));

    const putBack = site.run(putBackLine(site.run(undo)));

    expect([putBack.status, site.read(LOG)], outputOf(putBack)).toEqual([0, INTACT]);
  },
);

test('warns that the printed command lacks some nodes of the run', () => {
  const site = withoutCopy();
  const { undo } = repair(site);

  const alone = site.run(`${undo} --node malachi@n1=v/n1/log`);
  const withPeers = site.run(undo);

  expect([alone, withPeers].map(({ stderr }) => /lacks some nodes/.test(stderr))).toEqual([
    true,
    false,
  ]);
});

test('a second undo prints the command again, because the first may have been killed', () => {
  const site = withoutCopy();
  const { undo } = repair(site);

  const [first, second] = [site.run(undo), site.run(undo)];

  expect(putBackLine(second)).toBe(putBackLine(first));
  expect(putBackLine(first)).toContain('--donor');
});

test('the printed command fails without the snapshot that a deleted copy needs', () => {
  const site = withoutCopy('no Raft');
  const { undo } = repair(site, `${LOCAL} ${METADATA} --yes`);
  site.move('metadata.json', 'moved.json');
  const putBack = putBackLine(site.run(undo));

  const statuses = [putBack, putBack.replace('SNAPSHOT', 'moved.json')].map(
    (line) => site.run(line).status,
  );

  expect([statuses, site.read(LOG)]).toEqual([[2, 0], INTACT]);
});

test('the printed command for other hosts has the snapshot of the run', () => {
  const site = withoutCopy('no Raft');
  site.run(`diagnose ${REMOTE} ${METADATA} --plan-out plan.json`);
  const run = printedRun(site.run(`apply plan.json ${REMOTE} --apply --yes --json`).stdout);

  const { stdout } = site.run(`restore ${REMOTE} --run ${run?.id} --apply`);

  expect(stdout).toMatch(/malachi diagnose .*--metadata metadata.json .*--plan-out/);
});

test('the entry that an undone plan has left does not fail a later undo', () => {
  const site = withoutCopy();
  site.run(`diagnose ${LOCAL} --plan-out plan.json`);
  site.run(`apply plan.json ${LOCAL} --apply --yes`);
  site.rot(logPath('n2', SEALED), 0, 20);
  site.rot(logPath('n3', SEALED), 0, 20);
  site.run(`restore plan.json ${LOCAL} --apply`);
  site.write(LOG, frames(0, 3));

  const undone = site.run(`restore ${QUARANTINE} --apply`);

  expect([entriesOf(site).length, undone.status], outputOf(undone)).toEqual([1, 0]);
});

test("the printed commands return a donor's records after the undo has removed a log directory", () => {
  const site = damagedSite('default', 'overrun');
  site.write(LOG.replace('v/n1/log', 'donor'), INTACT);
  for (const host of ['n2', 'n3']) site.write(logPath(host, SEALED), corrupt(INTACT));
  for (const directory of ['log', 'ra']) site.remove(`v/n1/${directory}`);
  site.run(`diagnose ${LOCAL} --donor donor --rebuild-raft --plan-out plan.json`);
  const applied = site.run(`apply plan.json ${LOCAL} --apply --yes --confirm-volume malachi@n1`);
  expect(applied.status, outputOf(applied)).toBe(0);
  site.remove('donor');

  const { stdout } = site.run(`restore plan.json ${LOCAL} --apply --yes --json`);
  const { put_back: commands } = JSON.parse(stdout) as { put_back: string[] };
  const outputs = commands.map((line) => outputOf(site.run(line.replace('malachi ', ''))));

  expect(liveRecords(site), outputs.join('')).toEqual(new Set(recordsOf(INTACT)));
  expect(site.read(LOG)).toEqual(INTACT);
});

test('dump shows the backup of a file together with the records that its undo removed', () => {
  const site = damagedSite('default', 'overrun');
  site.write(LOG, frames(0, 2));
  site.run(repair(site).undo);

  const { stdout } = site.run(`dump ${String(entriesOf(site)[0])}`);

  expect(stdout.match(/stored/g)).toHaveLength(5);
});

test.each([
  [':removed', INTACT],
  ['', frames(0, 5, 'excess')],
])('--prefer ENTRY%s chooses one of two histories after an undo', (suffix, expected) => {
  const site = damagedSite('default', 'overrun');
  site.write(LOG, frames(0, 5, 'excess'));
  const { undo } = repair(site, `${LOCAL} --segment orders-r0-s0 --prefer malachi@n2 --yes`);
  for (const host of ['n2', 'n3']) site.remove(copyPath(host, SEALED));
  const putBack = putBackLine(site.run(undo));
  const entry = String(/--donor (\S+)/.exec(putBack)?.[1]);

  const conflict = site.run(putBack);
  const review = [...conflict.stdout.matchAll(/malachi (salvage .*)/g)].map(
    ([, line]) => site.run(String(line)).stdout,
  );
  const chosen = site.run(`${putBack} --prefer ${entry}${suffix}`);

  expect([conflict.status, review.join('')]).toEqual([1, expect.stringMatching(/excess.*stored/s)]);
  expect([chosen.status, site.read(LOG)], outputOf(chosen)).toEqual([0, expected]);
});

describe.each([
  ['local', LOCAL],
  ['remote', REMOTE],
])('the undo of a %s plan', (_, cluster) => {
  function applied(): Site {
    const site = withoutCopy();
    site.run(`diagnose ${cluster} --plan-out plan.json`);
    site.run(`apply plan.json ${cluster} --apply --yes`);
    return site;
  }

  test('backs up no record if it has read the source', () => {
    const site = applied();

    const preview = site.run(`restore plan.json ${cluster}`);
    const { stdout } = site.run(`restore plan.json ${cluster} --apply --json`);

    expect(prose(preview)).toMatch(
      / deletes 1 copy that it created; this is a dry run\..* removes 5 records /,
    );
    expect(schemaViolations(stdout)).toEqual([]);
    expect(JSON.parse(stdout)).toMatchObject({
      removed: [{ node: 'malachi@n1', records: 5, deleted: true, has_source: true, kept: false }],
    });
    const files = entriesOf(site).flatMap((entry) => readdirSync(resolve(site.cwd, entry)));
    expect(files.filter((name) => !name.endsWith('.json'))).toEqual([]);
  });

  test('is refused if a source is gone, and the advised undo of the run backs the records up', () => {
    const site = applied();
    for (const host of ['n2', 'n3']) site.remove(copyPath(host, SEALED));

    const refused = site.run(`restore plan.json ${cluster} --apply`);
    const { runs } = JSON.parse(site.run(`quarantine list ${cluster} --json`).stdout) as {
      runs: { id: string }[];
    };
    const advised = String(/^ {2}malachi (restore .*)/m.exec(refused.stdout)?.[1]);
    const undone = site.run(`${advised.replace('RUN_ID', String(runs[0]?.id))} --apply`);

    expect([refused.status, undone.status], outputOf(undone)).toEqual([4, 0]);
    expect([liveRecords(site).size, storedRecords(site).size]).toEqual([0, 5]);
  });

  test('proceeds if the source has rotted, and a second undo leaves the backup', () => {
    const site = applied();
    for (const host of ['n2', 'n3']) site.rot(logPath(host, SEALED), 0, 20);

    const first = site.run(`restore plan.json ${cluster} --apply --json`);
    const second = site.run(`restore plan.json ${cluster} --apply`);

    expect([first.status, second.status, entriesOf(site).length]).toEqual([0, 0, 1]);
    expect(schemaViolations(first.stdout)).toEqual([]);
    expect(JSON.parse(first.stdout)).toMatchObject({
      removed: [{ has_source: false, kept: true }],
    });
  });
});

test.each(['plan.json', '--run'])(
  "the commands that restore %s prints put a donor's records back on other hosts",
  (form) => {
    const { cwd, run, at } = ssh.volumes();
    const original = readFileSync(at(`n3/${ssh.LOG}`));
    copyVolume(at('n1/log'), join(cwd, 'backup'));
    for (const host of ['n1', 'n2', 'n3']) rmSync(at(`${host}/${ssh.LOG}`));
    run('diagnose', ...ssh.REMOTE, '--donor', 'backup', '--plan-out', 'plan.json');
    const plan = printedRun(run('apply', 'plan.json', ...ssh.REMOTE, '--apply', '--json').stdout);
    rmSync(join(cwd, 'backup'), { recursive: true });

    const operands =
      form === '--run' ? [...ssh.REMOTE, form, String(plan?.id)] : [form, ...ssh.REMOTE];
    const undone = run('restore', ...operands, '--apply', '--json');
    rmSync(join(cwd, 'plan.json.blocks'));
    const { put_back: commands } = JSON.parse(undone.stdout) as { put_back: string[] };
    const env = { PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` };
    const putBack = spawnSync('sh', ['-c', commands.join('\n')], { cwd, env, encoding: 'utf8' });

    expect(putBack.status, putBack.stdout + putBack.stderr).toBe(0);
    expect(readFileSync(at(`n3/${ssh.LOG}`))).toEqual(original);
  },
);
