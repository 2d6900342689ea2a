/* The volumes of `fixtures/golden-ordinary/whole-server`. */
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { unpackOutage } from '../../helpers/advice/real-outages.js';
import { Outage } from '../../helpers/advice/unpacked-outage.js';

const FORMAT_MARKER = 'format=1\nwritten_by=0.28.4\nrequires=0.12.0\n';

const volumesOf = (name: string) => new Outage(name, true, 'whole-server');
const parseLines = <T>(text: string): T[] =>
  text.split('\n').flatMap((line) => (line ? (JSON.parse(line) as T) : []));

test.each([
  ['clean-stop', 0, ''],
  ['one-node', 0, ''],
  ['killed-ra3', 1, ''],
  ['short-copies', 1, ''],
  ['promoted', 1, ' --prefer u2-r0-s0=malachi@n1'],
])('most nodes of %s have each record of the ledger after a repair', (name, status, choice) => {
  const outage = volumesOf(name);
  expect(outage.shell(`malachi diagnose v --plan-out plan.json${choice}`).status).toBe(status);
  if (status === 1) expect(outage.shell('malachi apply plan.json v --apply --yes').status).toBe(0);
  const ledger = parseLines<{ id: string; pad: number }>(
    readFileSync(outage.path('ledger.ndjson'), 'utf8'),
  ).map(({ id, pad }) => `${id}:${'x'.repeat(pad)}`);
  expect(ledger).not.toEqual([]);
  const stored = readdirSync(outage.path('v')).map((host) => {
    const log = `v/${host}/${name === 'one-node' ? 'malachi_log' : 'log'}`;
    const { stdout } = outage.shell(`malachi dump ${log} --format ndjson`);
    return new Set(parseLines<{ value: { data: string } }>(stdout).map(({ value }) => value.data));
  });
  // A segment that was opened while a node was down has only two replicas.
  const isKept = (value: string): boolean =>
    2 * stored.filter((values) => values.has(value)).length > stored.length;
  expect(ledger.filter((value) => !isKept(value))).toEqual([]);
});

describe.each(['local', 'hosts'])('a failed first boot: %s', (access) => {
  test('moving the Raft state aside leaves the volumes ready for a new cluster', () => {
    const outage = volumesOf('failed-first-boot');
    const diagnose = `malachi diagnose ${outage.targets(access)}`;
    const result = outage.run(diagnose);
    expect(result).toMatchObject({
      status: 1,
      start_order: 'forbidden',
      next: [],
      steps: [{ raft_action: 'keep_stopped', failed_first_boot: true, commands: [] }],
    });
    const { stdout } = outage.shell(diagnose);
    expect(stdout.replace(/\s+/g, ' ')).toMatch(/nothing to rebuild.*start all nodes.*DATA LOSS/);
    for (const move of stdout.match(/^ +mv .*/gm) ?? []) expect(outage.shell(move).status).toBe(0);
    for (const host of ['n1', 'n2', 'n3'])
      expect(readdirSync(outage.path(`v/${host}/ra`))).toEqual([
        expect.stringMatching(/^first-boot-[^@]+$/),
      ]);
    // Unlike this release of the server, the supported ones write a format marker before the Raft state.
    for (const host of ['n1', 'n2', 'n3'])
      writeFileSync(outage.path(`v/${host}/log/malachi.format`), FORMAT_MARKER);
    expect(outage.run(diagnose)).toMatchObject({
      start_order: 'together',
      steps: [{ kind: 'start' }],
    });
    mkdirSync(outage.path('v/n3/log/t-r0-s0'));
    expect(outage.run(diagnose)).toMatchObject({ start_order: 'forbidden' });
    outage.shell('rm -r v/n3/log/t-r0-s0 v/*/log/malachi.format');

    // The files of a successful boot.
    unpackOutage('whole-server/clean-stop', outage.cwd, true);
    expect(outage.run(diagnose)).toMatchObject({ status: 0, start_order: 'together', steps: [] });
  });

  test.each(['--rebuild-raft', '--salvage-raft'])('%s writes no plan', (flag) => {
    const outage = volumesOf('failed-first-boot');
    const line = `malachi diagnose ${outage.targets(access)} --plan-out plan.json ${flag}`;
    const { status, stdout, stderr } = outage.shell(line);
    expect([status, stdout, existsSync(outage.path('plan.json'))]).toEqual([4, '', false]);
    expect(stderr).toContain('there is nothing to rebuild');
  });
});

test.each<[string, string, (outage: Outage) => void]>([
  ['a node was not given', 'v/n1 v/n2', () => {}],
  ['a node is declared lost', 'v/n1 v/n2 --without malachi@n3', () => {}],
  ['a node has a segment', 'v', (outage) => mkdirSync(outage.path('v/n3/log/t-r0-s0'))],
  [
    'a node has metadata entries',
    'v',
    (outage) => {
      const used = volumesOf('clean-stop');
      outage.shell(`rm -r v/n3/ra && cp -R ${used.path('v/n3/ra')} v/n3/`);
    },
  ],
  [
    'a snapshot lists segments',
    'v --metadata metadata.json',
    (outage) => {
      const out = outage.path('metadata.json');
      volumesOf('clean-stop').shell(`malachi metadata --ra-dir v/n1 --ra-dir v/n2 --out ${out}`);
    },
  ],
])('no failed first boot is reported if %s', (_, targets, change) => {
  const outage = volumesOf('failed-first-boot');
  change(outage);
  const result = outage.run(`malachi diagnose ${targets}`);
  expect(result).toMatchObject({ status: 1, start_order: 'forbidden' });
  expect(JSON.stringify(result)).not.toMatch(/first.boot/);
});

test.each(['local', 'hosts'])(
  'the backup of a rebuild names existing directories: %s',
  (access) => {
    const outage = volumesOf('clean-stop');
    rmSync(outage.path('v/n3/ra'), { recursive: true });
    // A node that is no member starts last, so the plan keeps the step that backs up the Raft state.
    mkdirSync(outage.path('v/n4/log'), { recursive: true });
    const hosts = ['n1', 'n2', 'n3', 'n4'];
    const byNode = <T>(valueOf: (host: string) => T) =>
      Object.fromEntries(hosts.map((host) => [`malachi@${host}`, valueOf(host)]));
    const cluster = {
      nodes: byNode((host) => outage.path(`v/${host}/log`)),
      ...(access === 'hosts' && { hosts: byNode((ssh) => ({ ssh })) }),
    };
    writeFileSync(outage.path('cluster.json'), JSON.stringify(cluster));
    const { steps } = outage.run(
      'malachi diagnose --cluster cluster.json --plan-out plan.json --rebuild-raft',
    );
    const copies = steps.flatMap(({ commands }) => commands).filter((one) => one.startsWith('cp '));
    expect(copies.join(' ').match(/\S+\/malachi@n\d/g)).toEqual(
      ['n1', 'n2'].map((host) => outage.path(`v/${host}/ra/malachi@${host}`)),
    );
  },
);

test('a rebuild writes no plan if only a salvage would allow a start', () => {
  const outage = new Outage('failover-seal', true, 'salvage');
  outage.shell('for host in $(ls backup); do rm -r v/$host/ra; mv backup/$host/ra v/$host/; done');
  const { status, next = [] } = outage.run(
    'malachi diagnose v --plan-out plan.json --rebuild-raft',
  );
  expect([status, existsSync(outage.path('plan.json'))]).toEqual([1, false]);
  expect(next.map(({ command }) => command)).toEqual([expect.stringContaining('--salvage-raft')]);
});
