import { spawnSync } from 'node:child_process';
import { copyFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parseResult } from '../../helpers/cli/cli.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { frames } from '../../helpers/gate/metadata.js';
import { volumes } from '../../helpers/remote/ssh-volumes.js';

const METADATA = '--metadata c/metadata.json';
const SEGMENT = 'sales-r0-s0';
const RECORDS = 10;

interface Result {
  next: { command: string; data_loss: boolean }[];
  steps: {
    kind: string;
    commands: string[];
    files?: string[];
    choices?: { commands: string[] }[];
  }[];
}

function cluster(state: 'active' | 'sealed', hosts = ['n1', 'n2', 'n3']) {
  const { cwd, run: malachi } = volumes();
  const run = (line: string) => malachi(...line.split(' '));
  const nodes = hosts.map((host) => ({ name: `malachi@${host}`, path: `${host}/log` }));
  const segment = {
    topic: 'sales',
    range: 0,
    segment: 0,
    state,
    replica_set: nodes.map(({ name }) => name),
    records: [{ count: RECORDS, value: 'sale' }],
    ...(state === 'sealed' && { length: RECORDS }),
  };
  writeFileSync(
    join(cwd, 'spec.json'),
    JSON.stringify({ cluster: { name: 'a', nodes, segments: [segment] } }),
  );
  expect(run('fixture spec.json --out c')).toMatchObject({ status: 0 });
  const logOf = (host: string) => join(cwd, 'c', host, 'log', SEGMENT, `${'0'.repeat(20)}.log`);
  const logs = hosts.map(logOf);
  const intact = readFileSync(logOf('n1'));
  const env = { PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` };
  return {
    cwd,
    run,
    hosts,
    logs,
    logOf,
    targets: { local: 'c', remote: hosts.map((host) => `${host}:c/${host}`).join(' ') },
    shell: (line: string) => spawnSync('sh', ['-c', line], { cwd, env, encoding: 'utf8' }),
    isIntact: () => logs.every((log) => intact.equals(readFileSync(log))),
    /** Saves the directory on each host, and then truncates the live log. */
    save: (suffix: string, records: number) => {
      for (const log of logs) {
        cpSync(dirname(log), dirname(log) + suffix, { recursive: true });
        writeFileSync(log, intact.subarray(0, (intact.length / RECORDS) * records));
      }
    },
    /** Like logrotate's copytruncate. A node writes at explicit positions, so later records follow a hole. */
    rotate: (suffix: string, records: number) => {
      const end = (intact.length / RECORDS) * records;
      for (const log of logs) {
        const bytes = readFileSync(log);
        const packed = suffix
          .split('.gz')
          .slice(1)
          .reduce<Buffer>((data) => gzipSync(data), bytes.subarray(0, end));
        writeFileSync(log.replace(/\.log$/, suffix), packed);
        writeFileSync(log, records === RECORDS ? '' : bytes.fill(0, 0, end));
      }
    },
  };
}

/** Runs the first next command: the plan with donors, any decisions, and then `apply`. */
function follow(
  site: ReturnType<typeof cluster>,
  targets: string,
  decisions: readonly string[] = [],
): void {
  const diagnose = `diagnose ${targets} ${METADATA} --json`;
  let { stdout } = site.run(diagnose);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(stdout).toContain('EROTATED');
  for (const expected of ['--donor', ...decisions, '--apply']) {
    const [next] = parseResult<Result>(stdout).next;
    expect(next?.command).toContain(expected);
    expect(next?.data_loss).toBe(false);
    // Replaying an export would duplicate the records that the plan restores.
    if (expected === '--apply') expect(stdout).not.toContain('malachi salvage');
    ({ stdout } = site.shell(`${next?.command} --json${expected === '--apply' ? ' --yes' : ''}`));
  }
  expect(site.isIntact()).toBe(true);
  expect(site.run(diagnose.replace(/ --donor \S+/, ''))).toMatchObject({ status: 0 });
}

test.each([
  ['local', 'active', '.log.1', 2],
  ['local', 'active', '.1.log.gz', RECORDS],
  ['local', 'sealed', '.log.1.gz.1.gz', 2],
  ['remote', 'active', '.log.1.gz', 2],
  ['remote', 'sealed', '.log-2026-01-05T03', RECORDS],
] as const)('the advice restores a %s, %s segment from NAME%s', (place, state, suffix, records) => {
  const site = cluster(state);
  site.rotate(suffix, records);
  follow(site, site.targets[place]);
});

test('the advice restores a single node that was rotated twice', () => {
  const site = cluster('active', ['n1']);
  site.rotate('.log.2.gz', 3);
  site.rotate('.log.1', 6);
  // The records of the second file follow a hole, so they are unproven.
  follow(site, 'c', ['--prefer']);
});

test('the advice restores log files that were renamed', () => {
  const site = cluster('active');
  site.rotate('.log.bak', RECORDS);
  for (const log of site.logs) rmSync(log);
  follow(site, 'c');
});

test.each([
  ['local', 'active', ['n1']],
  ['remote', 'sealed', ['n1', 'n2', 'n3']],
] as const)(
  'the advice restores a %s, %s segment from three saved copies',
  (place, state, hosts) => {
    const site = cluster(state, [...hosts]);
    // A second cp -a with the same target makes the inner one.
    site.save(`.bak/${SEGMENT}`, 8);
    site.save('.bak', 6);
    site.save(' (copy)', 2);
    follow(site, site.targets[place]);
  },
);

test.each(['active', 'sealed'] as const)(
  'a saved copy with other records overwrites no replica of a segment that is %s',
  (state) => {
    const site = cluster(state);
    site.save('.bak', 4);
    for (const log of site.logs)
      writeFileSync(log.replace(SEGMENT, `${SEGMENT}.bak`), frames(0, RECORDS, 'excess'));
    const before = site.logs.map((log) => readFileSync(log));
    const [next] = parseResult<Result>(site.run(`diagnose c ${METADATA} --json`).stdout).next;
    expect(site.shell(`${next?.command}`).stdout).toMatch(/records that they lack|diverged/);
    site.run('apply plan.json c --apply --yes');
    expect(site.logs.map((log) => readFileSync(log))).toEqual(before);
  },
);

test('the advice works if the operator has already named the saved copy as a donor', () => {
  const site = cluster('active', ['n1']);
  site.save('.bak', 4);
  follow(site, `c --plan-out plan.json --donor c/n1/log/${SEGMENT}.bak`);
});

test('the steps that export a diverged saved copy end with a healthy cluster', () => {
  const site = cluster('active', ['n1']);
  site.save('.bak', 4);
  writeFileSync(site.logOf('n1').replace(SEGMENT, `${SEGMENT}.bak`), frames(0, RECORDS, 'excess'));
  const [next] = parseResult<Result>(site.run(`diagnose c ${METADATA} --json`).stdout).next;
  const [exporting, again] = parseResult<Result>(
    site.shell(`${next?.command} --json`).stdout,
  ).steps;
  const lines = [exporting, ...(exporting?.choices?.slice(-1) ?? []), again].flatMap(
    (step) => step?.commands ?? [],
  );
  expect(site.shell(lines.join(' && '))).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/excess[^]*Healthy/) as string,
  });
});

test.each([
  ['NAME.log.1', 'rotate', '.log.1', 2],
  ['NAME.log.gz', 'rotate', '.log.gz', RECORDS],
  ['SEGMENT.bak', 'save', '.bak', 2],
] as const)('the steps for inventories restore the records from %s', (_, how, suffix, records) => {
  const site = cluster('active');
  const { cwd, run, shell, hosts, isIntact } = site;
  site[how](suffix, records);
  for (const host of hosts)
    run(`inventory --records --node malachi@${host}=c/${host}/log --out ${host}.json`);
  expect(schemaViolations(readFileSync(join(cwd, 'n1.json'), 'utf8'))).toEqual([]);
  const inventories = hosts.map((host) => `--inventory ${host}.json`).join(' ');
  const { stdout } = run(`diagnose ${inventories} ${METADATA} --json`);
  expect(stdout).not.toContain('--fill-lost');
  for (const { kind, commands, files = [], choices = [] } of parseResult<Result>(stdout).steps) {
    if (kind !== 'copy' && kind !== 'look') continue;
    const copies = files.map((file) => `cp ${file} ${commands.join().split(' ').at(-1)}`);
    shell([...commands, ...copies, ...choices.flatMap((one) => one.commands)].join('\n'));
  }
  expect(isIntact()).toBe(true);
  expect(run(`diagnose c ${METADATA}`)).toMatchObject({ status: 0 });
});

test.each([
  ['active', 'rotate', '.log.1'],
  ['sealed', 'rotate', '.log.1'],
  ['sealed', 'save', '.bak'],
] as const)(
  'no command gives up the records of a segment that is %s, after a %s to %s',
  (state, how, suffix) => {
    const site = cluster(state);
    const { run, logs, targets } = site;
    site[how](suffix, 2);
    const before = logs.map((log) => readFileSync(log));
    expect(run(`repair c ${METADATA} --fill-lost --apply --yes`)).toMatchObject({ status: 4 });
    for (const target of Object.values(targets)) {
      const listing = run(`inspect ${target}`);
      expect(how === 'save' ? listing.stdout : listing.stderr).toContain(suffix);
      const plan = `diagnose ${target} ${METADATA} --plan-out plan.json`;
      expect(run(plan).stdout).not.toMatch(/DATA LOSS|--fill-lost/);
      expect(run(`${plan} --fill-lost ${SEGMENT}`)).toMatchObject({ status: 1 });
      run(`apply plan.json ${target} --apply --yes`);
    }
    expect(logs.map((log) => readFileSync(log))).toEqual(before);
  },
);

test('a backup of a corrupt copy is listed and blocks nothing', () => {
  const { run, logOf, targets, isIntact } = cluster('active');
  const log = logOf('n2');
  writeFileSync(log, readFileSync(log).fill(0, 0, 99));
  copyFileSync(log, `${log}.bak`);
  run(`repair c ${METADATA} --apply --yes`);
  expect(isIntact()).toBe(true);
  for (const target of Object.values(targets))
    for (const command of ['inspect', `compare ${METADATA}`, `diagnose ${METADATA}`]) {
      const { status, stdout } = run(`${command} ${target}`);
      expect([status, stdout]).toEqual([0, expect.stringContaining('.log.bak')]);
      if (target === 'c') expect(schemaViolations(run(`${command} c --json`).stdout)).toEqual([]);
    }
});

test('a compressed file cannot add to a complete, sealed segment', () => {
  const { run, logs } = cluster('sealed');
  for (const log of logs) writeFileSync(`${log}.gz`, gzipSync(readFileSync(log)));
  for (const command of ['diagnose', 'compare', 'repair', 'plan-overrun', 'settle'])
    expect(run(`${command} c ${METADATA}`)).toMatchObject({ status: 0 });
});
