/* Real clusters in which a range expired and began again while n3 was down. */
import { cpSync, existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { crc32 } from '../../../src/format/frame/crc32.js';
import {
  FRAME_HEADER_BYTES,
  MIN_FRAME_BYTES,
  TIMESTAMP_AT,
  encodeFrame,
} from '../../../src/format/frame/frame.js';
import { Outage } from '../../helpers/advice/unpacked-outage.js';
import { logName } from '../../helpers/clusters/log-files.js';
import { flip } from '../../helpers/raft/volumes.js';

const PLAN = 'malachi diagnose v --plan-out plan.json';
const SALVAGE = `${PLAN} --salvage-raft`;
const OLD_COPY = 'v/n3/log/rolled-r0-s0';

const ONLY_LIVE = { missing: 0, expired: 0 };

test.each([
  ['the Raft state', true, '', false],
  ['the Raft state and a snapshot', true, ' --metadata current.json', false],
  ['a snapshot', false, ' --metadata current.json', true],
])(
  'with %s, a plan removes an old copy outside the replica set, and its undo is exact',
  (_, hasRaft, options, isLossy) => {
    const outage = new Outage('adopted-leftover', hasRaft);
    const before = outage.files(OLD_COPY);
    const { status, plan, next = [] } = outage.run(PLAN + options);
    expect([status, next[0]?.data_loss]).toEqual([1, isLossy]);
    expect(outage.discarded.map(({ expired = false }) => expired)).toEqual(
      Array(isLossy ? 4 : 0).fill(false),
    );
    expect(plan?.expired_records).toBe(isLossy ? undefined : 4);
    expect(outage.run(String(next[0]?.command)).status).toBe(0);
    expect([existsSync(outage.path(OLD_COPY)), outage.records]).toEqual([false, ONLY_LIVE]);
    expect(outage.run('malachi restore plan.json v --apply --yes').status).toBe(0);
    expect(outage.files(OLD_COPY)).toEqual(before);
  },
);

test('a plan removes that copy on a remote host too, and its undo is exact', () => {
  const outage = new Outage('adopted-leftover', true);
  const before = outage.files(OLD_COPY);
  const hosts = outage.targets('remote');
  expect(outage.run(`malachi diagnose ${hosts} --plan-out plan.json`).next?.[0]?.data_loss).toBe(
    false,
  );
  expect(outage.run(`malachi apply plan.json ${hosts} --apply --yes`).status).toBe(0);
  expect([existsSync(outage.path(OLD_COPY)), outage.records]).toEqual([false, ONLY_LIVE]);
  expect(outage.run(`malachi restore plan.json ${hosts} --apply --yes`).status).toBe(0);
  expect(outage.files(OLD_COPY)).toEqual(before);
});

test('without a plan, the steps move that copy, and the cluster is then healthy', () => {
  const outage = new Outage('adopted-leftover', true);
  const [step] = outage.run('malachi diagnose v').steps;
  expect(step?.what).toMatch(/^Move the expired copies of rolled-r0-s0 on malachi@n3/);
  for (const command of step?.commands ?? []) outage.shell(command);
  expect([outage.run('malachi diagnose v').status, outage.records]).toEqual([0, ONLY_LIVE]);
});

test('a copy outside the replica set that is newer than the replicas is a conflict', () => {
  const outage = new Outage('adopted-leftover', true);
  outage.rewrite(OLD_COPY, 0, 5, 2n ** 42n);
  const { next = [] } = outage.run(PLAN);
  expect(next[0]).toMatchObject({
    command: expect.stringContaining('--prefer') as unknown,
    data_loss: true,
  });
  expect([outage.follow(PLAN), existsSync(outage.path(OLD_COPY))]).toEqual([0, false]);
  expect(outage.records).toEqual(ONLY_LIVE);
});

test('a stray copy of the live history needs no action', () => {
  const outage = new Outage('adopted-leftover', true);
  rmSync(outage.path(OLD_COPY), { recursive: true });
  cpSync(outage.path('v/n2/log/rolled-r0-s0'), outage.path(OLD_COPY), { recursive: true });
  expect(outage.run('malachi diagnose v').status).toBe(0);
});

test('settle truncates an overrun beside an old copy, and leaves that copy alone', () => {
  const outage = new Outage('adopted-leftover', true);
  const [log, before] = [
    outage.path(`v/n1/log/rolled-r0-s0/${logName(0)}`),
    outage.files(OLD_COPY),
  ];
  const sealed = readFileSync(log);
  const excess = encodeFrame({
    offset: 3n,
    timestamp: 1n,
    key: null,
    value: Buffer.from('v'),
    headers: [],
  });
  writeFileSync(log, Buffer.concat([sealed, excess]));
  expect(outage.run('malachi settle v --all --apply --yes').status).toBe(0);
  expect([readFileSync(log), outage.files(OLD_COPY)]).toEqual([sealed, before]);
});

test.each(['leftover-first', 'only-leftover-offered', 'later-leftover'])(
  'the first advice of a salvage keeps only the live records of %s',
  (name) => {
    const outage = new Outage(name, false);
    expect([outage.follow(SALVAGE), outage.records]).toEqual([0, ONLY_LIVE]);
  },
);

test('a later leftover does not count as a loss', () => {
  expect(new Outage('later-leftover', false).run(SALVAGE).summary.lost_records).toBe(0);
});

test('a leftover that starts before the live segment does not shorten its predecessor', () => {
  const outage = new Outage('only-leftover-offered', false);
  outage.rewrite('v/n3/log/rolled-r0-s1', 2, 9, 1n);
  expect([outage.follow(SALVAGE), outage.records]).toEqual([0, ONLY_LIVE]);
});

test('a salvage accepts --prefer for the history of a minority', () => {
  const outage = new Outage('only-leftover-offered', false);
  const own = outage.files(OLD_COPY)[logName(0)];
  expect(outage.follow(`${SALVAGE} --prefer rolled-r0-s0=malachi@n3`)).toBe(0);
  const kept = readFileSync(outage.path(`v/n1/log/rolled-r0-s0/${logName(0)}`));
  expect(own?.subarray(0, kept.length)).toEqual(kept);
});

/** Without n2's copies, the live history of n1 and the expired one of n3 have one copy each. */
function tied(name: string): Outage {
  const outage = new Outage(name, false);
  for (const entry of readdirSync(outage.path('v/n2/log')))
    rmSync(outage.path(`v/n2/log/${entry}`), { recursive: true });
  return outage;
}

test.each([
  ['a sealed', 'n1', 'only-leftover-offered', 'rolled-r0-s0'],
  ['a sealed', 'n3', 'only-leftover-offered', 'rolled-r0-s0'],
  ['an active', 'n1', 'leftover-first', 'same-r0-s0'],
  ['an active', 'n3', 'leftover-first', 'same-r0-s0'],
])('in a tie of %s segment, the offer for %s keeps that history', (_, node, name, segment) => {
  const outage = tied(name);
  const logOn = (host: string) => outage.files(`v/${host}/log/${segment}`)[logName(0)];
  const chosen = logOn(node);
  const offer = outage
    .run(SALVAGE)
    .next?.find(({ command }) => command.includes(`--prefer ${segment}=malachi@${node}`));
  expect(offer?.data_loss).toBe(true);
  expect(outage.follow(String(offer?.command))).toBe(0);
  expect(['n1', 'n3'].map(logOn)).toEqual([chosen, chosen]);
  const saved = readFileSync(outage.path('plan.json.discarded'), 'utf8').trim().split('\n');
  expect(outage.records.missing).toBe(node === 'n1' ? 0 : saved.length);
});

test('after the choice of the live history, the first advice keeps no record of the other', () => {
  const outage = tied('only-leftover-offered');
  const line = `${SALVAGE} --prefer rolled-r0-s0=malachi@n1`;
  expect(outage.run(line).summary.lost_records).toBe(0);
  expect([outage.follow(line), outage.records]).toEqual([0, ONLY_LIVE]);
});

test('a tie that decides a seal asks for a choice, and writes no plan', () => {
  const outage = tied('only-leftover-offered');
  const { status, stderr } = outage.shell(SALVAGE);
  expect([status, existsSync(outage.path('plan.json'))]).toEqual([4, false]);
  expect(stderr).toMatch(/equally many copies.*choose the history to keep.*not a recommendation/);
});

test.each([
  ['only-leftover-offered', 'rolled-r0-s0'],
  ['leftover-first', 'same-r0-s0'],
])('a salvage of %s keeps the live records if the old copy starts corrupt', (name, segment) => {
  const outage = new Outage(name, false);
  const log = outage.path(`v/n3/log/${segment}/${logName(0)}`);
  writeFileSync(log, readFileSync(log).fill('X', MIN_FRAME_BYTES, MIN_FRAME_BYTES + 8));
  expect([outage.follow(SALVAGE), outage.records]).toEqual([0, ONLY_LIVE]);
});

const ACCESSES = ['local', 'remote'];
const firstLogOn = (host: string): string => `v/${host}/log/rolled-r0-s0/${logName(0)}`;
const planOf = (outage: Outage, access: string): string =>
  `malachi diagnose ${outage.targets(access)} --plan-out plan.json`;
const corruptFirstRecord = (outage: Outage, host: string): void =>
  flip(outage.path(firstLogOn(host)), MIN_FRAME_BYTES);

test.each([
  ['local', true, ''],
  ['remote', true, ''],
  ['local', false, ' --metadata current.json'],
])(
  'a %s plan saves and removes an old copy whose first record is corrupt (Raft state: %s)',
  (access, hasRaft, options) => {
    const outage = new Outage('adopted-leftover', hasRaft);
    corruptFirstRecord(outage, 'n3');
    const plan = planOf(outage, access) + options;
    expect(outage.text(plan)).toMatch(/stray remove .* DATA LOSS: .* 3 records .* another history/);
    expect([outage.follow(plan), outage.records, outage.discarded.length]).toEqual([
      0,
      ONLY_LIVE,
      3,
    ]);
  },
);

test('a stray copy whose first record is corrupt still supplies a record that the replicas lack', () => {
  const outage = new Outage('adopted-leftover', true);
  rmSync(outage.path(OLD_COPY), { recursive: true });
  cpSync(outage.path('v/n1/log/rolled-r0-s0'), outage.path(OLD_COPY), { recursive: true });
  corruptFirstRecord(outage, 'n3');
  for (const host of ['n1', 'n2']) outage.shell(`truncate -s -20 ${firstLogOn(host)}`);
  expect(outage.text(PLAN)).toContain('have no needed record: rolled-r0-s0 on malachi@n3');
  expect([outage.follow(PLAN), outage.records]).toEqual([0, ONLY_LIVE]);
});

/** Replaces the first record of the live s0 with a placeholder, and then gives n3 a copy that was set aside. */
function withPlaceholder(returning: 'live' | 'old'): Outage {
  const outage = new Outage('adopted-leftover', true);
  outage.shell(`mv ${OLD_COPY} old && rm -f v/*/log/*/*.manifest`);
  for (const host of ['n1', 'n2']) {
    // The placeholder takes the time of the second record, which must differ.
    const log = readFileSync(outage.path(firstLogOn(host)));
    const payload = log.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + log.readUInt32BE(2));
    log.writeBigUInt64BE(log.readBigUInt64BE(TIMESTAMP_AT) - 1n, TIMESTAMP_AT);
    log.writeUInt32BE(crc32(payload), 6);
    writeFileSync(outage.path(firstLogOn(host)), log);
  }
  outage.shell('cp -r v/n1/log/rolled-r0-s0 live');
  for (const host of ['n1', 'n2'])
    outage.shell(
      `printf XXXXXXXX | dd of=${firstLogOn(host)} bs=1 seek=${MIN_FRAME_BYTES} conv=notrunc`,
    );
  expect([outage.follow(`${PLAN} --fill-lost rolled-r0-s0`), outage.records.missing]).toEqual([
    0, 1,
  ]);
  outage.shell(`mv ${returning} ${OLD_COPY}`);
  return outage;
}

test.each(ACCESSES)('a %s plan restores the original of a placeholder', (access) => {
  const outage = withPlaceholder('live');
  expect([outage.follow(planOf(outage, access)), outage.records]).toEqual([0, ONLY_LIVE]);
  expect(outage.files('v/n1/log/rolled-r0-s0')[logName(0)]).toEqual(
    outage.files(OLD_COPY)[logName(0)],
  );
});

test.each(
  ACCESSES.flatMap(
    (access) =>
      [
        [access, 4],
        [access, 1],
      ] as const,
  ),
)('a placeholder hides no old copy from a %s plan, with %i records', (access, records) => {
  const outage = withPlaceholder('old');
  const log = readFileSync(outage.path(firstLogOn('n3')));
  if (records === 1)
    writeFileSync(
      outage.path(firstLogOn('n3')),
      log.subarray(0, FRAME_HEADER_BYTES + log.readUInt32BE(2)),
    );
  const { plan, next: [apply] = [] } = outage.run(planOf(outage, access));
  expect(apply?.data_loss).toBe(false);
  expect([outage.discarded, plan?.expired_records]).toEqual([[], records]);
  expect([outage.run(String(apply?.command)).status, outage.records]).toEqual([
    0,
    { missing: 1, expired: 0 },
  ]);
});

test('no step moves a stray copy beside a seal that is older than its records', () => {
  const outage = new Outage('adopted-leftover', false);
  outage.shell('rm -r v/*/log/rolled-r0-s1');
  for (const host of ['n1', 'n2']) outage.rewrite(`v/${host}/log/rolled-r0-s0`, 0, 9, 2n ** 42n);
  const { steps } = outage.run('malachi diagnose v --metadata current.json');
  expect(steps.map(({ what }) => what).join()).toContain('Back up rolled-r0-s0');
  expect(
    steps.flatMap(({ commands }) => commands).filter((line) => line.startsWith('mv ')),
  ).toEqual([]);
});
