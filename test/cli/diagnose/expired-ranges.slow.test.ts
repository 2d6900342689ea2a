/* Clusters in which a range has expired completely. */
import { readdirSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Outage } from '../../helpers/advice/unpacked-outage.js';
import { readTree } from '../../helpers/disk/tree.js';
import { realCluster } from '../../helpers/raft/consumers.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { nodeOf, raftFilesOf } from '../../helpers/gate/metadata.js';
import { Site, logPath } from '../../helpers/gate/site.js';
import { TIME, atom, command, noop, numbered, tuple } from '../../helpers/raft/encoder.js';
import { CREATE, VOLUMES, range, seal, segment } from '../../helpers/raft/volumes.js';

const PLAN = 'malachi diagnose v --plan-out plan.json';
const OLD_POSITION = { group: 'billing', segment: 'quiet-r0-s0', committed: 20, expired: true };
const DANGEROUS = ['again2-r0-s0', 'idle0-r0-s0', 'idle2-r0-s0'];
const HARMLESS = ['busy-r0-s0', 'busy-r0-s1', 'busy-r0-s2'];

const outageOf = (name: string, hasRaft = true) => new Outage(name, hasRaft, 'expired-ranges');
const logsOf = (outage: Outage) => VOLUMES.map((host) => readTree(outage.path(`v/${host}/log`)));
const copiesOnN3 = (outage: Outage): string[] =>
  readdirSync(outage.path('v/n3/log')).filter((name) => /-s\d+$/.test(name));

describe.each([
  ['local', ''],
  ['remote', ''],
  ['local', ' --metadata current.json'],
  ['remote', ' --quick'],
])('on %s volumes%s', (access, options) => {
  const planOf = (outage: Outage): string =>
    `malachi diagnose ${outage.targets(access)} --plan-out plan.json${options}`;

  test('an old position is no loss, and is never padded', () => {
    const outage = outageOf('refilled-range');
    const result = outage.run(`${planOf(outage)} --fill-lost quiet-r0-s0`);
    expect(result).toMatchObject({
      status: 1,
      segments: [],
      summary: { lost_records: 0 },
      consumer_groups: [{ ...OLD_POSITION, end: 8 }],
      plan: { changes: [], consumer_groups: [{ resolved: false }] },
    });
    expect(result.steps[0]?.what).toContain('commit offset 0 for group "billing"');
  });

  test('a position in an empty range is rewound before the start', () => {
    const outage = outageOf('emptied-range');
    expect(outage.run(planOf(outage))).toMatchObject({
      status: 1,
      steps: [{ kind: 'rescue' }, { kind: 'start' }, { kind: 'check' }],
      consumer_groups: [{ ...OLD_POSITION, end: 0 }],
    });
  });

  test.each([
    ['expired-while-down', HARMLESS],
    ['begun-again', []],
  ])(
    'the plan for %s counts and quarantines the dangerous leftovers, and its undo is exact',
    (name, remaining) => {
      const outage = outageOf(name);
      const countRecords = () => outage.run('malachi inspect v/n3/log').summary.records;
      const original = logsOf(outage);
      const recordsBefore = countRecords();
      const { status, plan, next: [apply] = [] } = outage.run(planOf(outage));
      expect([status, apply?.data_loss]).toEqual([1, false]);
      expect(outage.run(String(apply?.command)).status).toBe(0);
      expect(copiesOnN3(outage)).toEqual(remaining);
      const removed = recordsBefore - countRecords();
      expect(plan).toMatchObject({ expired_records: removed });
      expect(plan).not.toHaveProperty('discarded');
      expect([outage.discarded, outage.quarantinedRecords]).toEqual([[], removed]);
      outage.run(`malachi restore plan.json ${outage.targets(access)} --apply --yes`);
      expect(logsOf(outage)).toEqual(original);
    },
  );
});

test('repair reports an old position, and inserts no placeholder', () => {
  const outage = outageOf('refilled-range');
  const original = logsOf(outage);
  expect(outage.run('malachi repair v --fill-lost --apply --yes').status).toBe(1);
  expect(logsOf(outage)).toEqual(original);
  expect(outage.text('malachi repair v')).not.toContain('--fill-lost');
});

test('the table and the review say which copies are removed, and why', () => {
  const outage = outageOf('expired-while-down');
  expect(outage.text('malachi diagnose v')).toContain('idle0-r0-s0 malachi@n3 20 stray remove');
  expect(outage.run('malachi report v').status).toBe(1);
  expect(outage.text(PLAN)).not.toMatch(/back up/i);
  expect(outage.text('malachi apply plan.json v')).toMatch(
    /removes expired copies, because .* idle0-r0-s0 on malachi@n3 \(20 records\).* quarantine has the 60 expired records/,
  );
});

test.each([
  ['only a snapshot', false, '--metadata current.json --plan-out plan.json'],
  ['running nodes', true, '--running'],
])('with %s, a dangerous leftover gets a warning', (_, hasRaft, options) => {
  const outage = outageOf('expired-while-down', hasRaft);
  const line = `malachi diagnose v ${options}`;
  expect(outage.run(line)).toMatchObject({ status: 0, steps: [], reusable_leftovers: DANGEROUS });
  expect(outage.text(line)).toMatch(
    /^Nothing to repair .* Warning: a new segment can get the name/,
  );
});

test.each([
  ['only a fence', 'rm COPY/* && touch COPY/SEALED'],
  ['a torn tail', 'truncate -s -5 COPY/*.log'],
  ['a blank tail', 'truncate -s 1M COPY/*.log'],
])('a plan removes a leftover with %s', (_, change) => {
  const outage = outageOf('expired-while-down');
  outage.shell(change.replaceAll('COPY', 'v/n3/log/idle0-r0-s0'));
  expect([outage.follow(PLAN), copiesOnN3(outage)]).toEqual([0, HARMLESS]);
});

test('the operator moves a leftover that a plan cannot remove', () => {
  const outage = outageOf('expired-while-down');
  outage.shell('mv v/n3/log/idle0-r0-s0 elsewhere && ln -s "$PWD/elsewhere" v/n3/log/idle0-r0-s0');
  expect(outage.follow(PLAN)).toBe(1);
  expect(outage.text(PLAN)).toContain('Move the expired copies of idle0-r0-s0');
  for (const line of outage.run(PLAN).steps[0]?.commands ?? []) outage.shell(line);
  expect([outage.run(PLAN).status, copiesOnN3(outage)]).toEqual([0, HARMLESS]);
});

test('no leftover is removed while the Raft state lacks another segment', () => {
  const outage = outageOf('expired-while-down');
  for (const host of ['n1', 'n2'])
    outage.shell(`cp -r v/n1/log/busy-r0-s2 v/${host}/log/busy-r0-s3`);
  expect(outage.run(PLAN)).toMatchObject({ status: 1, plan: { changes: [] } });
});

test.each(['', ' --steps', ' --plan-out plan.json'])(
  'diagnose%s leads from outdated Raft state to the salvage, and offers no loss',
  (options) => {
    const { run, diagnose } = realCluster('second-three-old-raft');
    const { stdout } = run(`diagnose${options}`);
    expect(stdout.trim()).toMatch(/--salvage-raft$/);
    const diagnosis = diagnose(options.trim());
    expect(diagnosis.summary.lost_records).toBe(0);
    expect(stdout + JSON.stringify(diagnosis)).not.toMatch(/--donor|--fill-lost/);
  },
);

test('repair fills no segment that only outdated Raft state lists, and explain warns of it', () => {
  const { run, logs } = realCluster('second-three-old-raft');
  const original = logs();
  const { status, stderr } = run('repair --segment audit.v2-r0-s1 --fill-lost --apply --yes');
  expect([status, logs()]).toEqual([1, original]);
  expect(stderr).toContain('may have expired');
  expect(run('repair').stdout).not.toMatch(/--donor|--fill-lost/);
  expect(run('explain audit.v2-r0-s1').stdout).toContain('If the metadata is outdated');
});

test('a node that may have dangerous leftovers is named if it is not given', () => {
  const outage = outageOf('begun-again');
  const line = 'malachi diagnose v/n1 v/n2';
  expect(outage.text(line)).toMatch(/^Healthy as far as checked.* Not read: malachi@n3/);
  expect(outage.text(`${line} --without malachi@n3`)).not.toContain('Not read');
});

test.each([
  ['older than the Raft state is moved only on request', -1, [/--salvage-raft$/, / mv /]],
  ['newer than the Raft state is not moved', 86_400_000, [/--salvage-raft$/]],
])('on a single node, a copy of the deleted size that is %s', (_, age, commands) => {
  const site = new Site(['n1']);
  const record = encodeFrame({
    offset: 0n,
    timestamp: BigInt(TIME + age),
    key: null,
    value: Buffer.from('v'),
    headers: [],
  });
  const replica = tuple(atom('Elixir.Malachi.LogReplication'), atom(nodeOf('n1')));
  const entries = numbered([
    noop(12),
    CREATE,
    command('register_segment', range(), segment(0), [replica], 0),
    seal(0, 1, record.length),
    command('delete_segment', segment(0)),
  ]);
  for (const [name, bytes] of raftFilesOf('n1', ['n1'], entries))
    site.write(`v/n1/ra/${nodeOf('n1')}/${name}`, bytes);
  site.write(logPath('n1', { seq: 0, start: 0, length: 1 }), record);
  const { status, stdout } = site.run('diagnose v --plan-out plan.json --json');
  const next = commands.map((command) => ({
    command: expect.stringMatching(command) as unknown,
    data_loss: true,
  }));
  expect([status, JSON.parse(stdout)]).toMatchObject([1, { plan: { changes: [] }, next }]);
});

test('a plan does not offer --trust-metadata for a segment whose deletion is committed', () => {
  const { next = [] } = new Outage('302-0', true, '.').run(
    'malachi diagnose v --metadata old.json --plan-out plan.json',
  );
  const commands = next.map(({ command }) => command).join();
  expect(commands).toContain('malachi diagnose v ');
  expect(commands).not.toContain('--trust-metadata');
});

test.each([true, false])(
  '--trust-metadata lets a plan fill a segment that seems expired (Raft state: %s)',
  (hasRaft) => {
    const outage = new Outage('302-0', hasRaft, '.');
    outage.run(
      'malachi diagnose v --metadata old.json --plan-out plan.json --trust-metadata orders-r0-s0 --fill-lost orders-r0-s0',
    );
    outage.shell('malachi apply plan.json v --metadata old.json --apply --yes');
    expect(Object.keys(outage.files('v/n1/log/orders-r0-s0'))).toContain(
      '00000000000000000000.log',
    );
  },
);
