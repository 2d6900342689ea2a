/* The outages in which a plain start of whole nodes lost, hid or blocked acknowledged records. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  adviceOf,
  followLossless,
  kindsOf,
  loseRaftState,
} from '../helpers/advice/recovery-advice.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';
import { encodeFrame, TIMESTAMP_AT } from '../../src/format/frame/frame.js';

const ACCESSES: readonly Access[] = ['local', 'remote'];
/** Of each record in `leftover-failover`. */
const RECORD_BYTES = 89;
/** The live replica whose file the failover has sealed. */
const SURVIVOR = 'n2';

const stemOn = (cluster: WholeCluster, host: string, offset = 0): string =>
  cluster.at(`v/${host}/log/logs-r1-s0/${String(offset).padStart(20, '0')}`);

const logOn = (cluster: WholeCluster, host: string): Buffer =>
  readFileSync(`${stemOn(cluster, host)}.log`);

function rewrite(cluster: WholeCluster, host: string, parts: readonly Uint8Array[]): void {
  const stem = stemOn(cluster, host);
  writeFileSync(`${stem}.log`, Buffer.concat(parts));
  for (const suffix of ['idx', 'manifest', 'sealed']) rmSync(`${stem}.${suffix}`, { force: true });
}

/** Appends the records of `source` to the first records of `host`, as healing does after the start. */
function heal(cluster: WholeCluster, host: string, source: string, records: number): void {
  const bytes = records * RECORD_BYTES;
  const [own, other] = [
    logOn(cluster, host).subarray(0, bytes),
    logOn(cluster, source).subarray(bytes),
  ];
  if (host !== SURVIVOR) return rewrite(cluster, host, [own, other]);

  rewrite(cluster, host, [own]);
  writeFileSync(`${stemOn(cluster, host)}.sealed`, '');
  writeFileSync(`${stemOn(cluster, host, records)}.log`, other);
}

function corruptRecord(cluster: WholeCluster, host: string, offset: number): void {
  const end = (offset + 1) * RECORD_BYTES;
  writeFileSync(`${stemOn(cluster, host)}.log`, logOn(cluster, host).fill('?', end - 20, end - 19));
}

/** Extends the 10 live records of n1 and n2 to the seal, with the timestamp of a host's tenth record. */
function liveRecordsToSeal(cluster: WholeCluster, timeFrom = 'n2'): Uint8Array[] {
  const live = logOn(cluster, 'n2').subarray(0, 10 * RECORD_BYTES);
  const timestamp = logOn(cluster, timeFrom).readBigUInt64BE(9 * RECORD_BYTES + TIMESTAMP_AT);
  const later = Array.from({ length: 14 }, (_, n) =>
    encodeFrame({
      offset: BigInt(10 + n),
      timestamp,
      key: Buffer.from(`logs:000${70 + n}`),
      value: Buffer.alloc(40, 'x'),
      headers: [],
    }),
  );
  return [live, ...later];
}

const keysOfCopies = (cluster: WholeCluster) =>
  cluster.hosts.map((host) => cluster.keys().get(`${host}/logs-r1-s0`));

/** Plans with the default options, and expects the question about a tail. Returns the options of each answer. */
function answersOf(cluster: WholeCluster, options = ''): string[] {
  const plan = `diagnose ${cluster.targets} --plan-out plan.json${options}`;
  const { status, segments, next } = adviceOf(cluster, plan);
  expect([status, segments]).toMatchObject([1, [{ conflict_cause: 'expired' }]]);
  for (const { command, data_loss } of next)
    if (command.includes('--discard-unproven')) expect(data_loss).toBe(true);
  return next.map(({ command }) => command.replace(`malachi ${plan} `, ''));
}

function applyAnswer(cluster: WholeCluster, options: string): void {
  cluster.run(`diagnose ${cluster.targets} --plan-out plan.json ${options}`);
  expect(cluster.run(`apply plan.json ${cluster.targets} --apply --yes`).status).toBe(0);
}

const savedOffsets = (cluster: WholeCluster): number[] =>
  readFileSync(cluster.at('plan.json.discarded'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => (JSON.parse(line) as { offset: number }).offset);

const offsetsFrom = (first: number): number[] =>
  Array.from({ length: 24 - first }, (_, n) => first + n);

const KEEP = '--prefer logs-r1-s0=malachi@malachi1';
const DISCARD = '--discard-unproven logs-r1-s0 --fill-lost logs-r1-s0';

describe.each(ACCESSES)('a seal at the end of an expired copy, %s', (access) => {
  test('is repaired without a question or a loss if no copy was healed', () => {
    const cluster = new WholeCluster('leftover-failover', access);
    const live = cluster.keys().get('n1/logs-r1-s0');
    expect(live).toHaveLength(10);
    expect(adviceOf(cluster)).toMatchObject({ status: 1, summary: { lost_records: 0 } });

    expect(followLossless(cluster).status).toBe(0);

    expect(keysOfCopies(cluster)).toEqual([live, live, live]);
    // A replay would bring the expired records back.
    expect(cluster.has('plan.json.discarded')).toBe(false);
  });

  test.each<[string, Record<string, number>, number, string?, number?]>([
    ['one copy was healed from it', { n2: 10 }, 10],
    ['a lagging copy was healed from it', { n1: 10, n2: 8 }, 8],
    ['a healed tail is corrupt', { n1: 10, n2: 10 }, 10, 'n1', 15],
    ['it is corrupt where the tails begin', { n1: 10, n2: 10 }, 10, 'n3', 10],
    ['it is corrupt within the tails', { n1: 10, n2: 10 }, 10, 'n3', 15],
    ['its last record is corrupt', { n2: 10 }, 10, 'n3', 23],
  ])('saves the tails that the operator discards if %s', (_, healed, first, corrupt, offset) => {
    const cluster = new WholeCluster('leftover-failover', access);
    const live = cluster.keys().get('n1/logs-r1-s0');
    for (const [host, records] of Object.entries(healed)) heal(cluster, host, 'n3', records);
    if (corrupt && offset) corruptRecord(cluster, corrupt, offset);
    expect(answersOf(cluster)).toContain(DISCARD);

    applyAnswer(cluster, DISCARD);

    expect(keysOfCopies(cluster)).toEqual([live, live, live]);
    expect(savedOffsets(cluster)).toEqual(offsetsFrom(first));
  });

  test.each<[string, (cluster: WholeCluster) => void]>([
    ['a survivor was fenced where they begin', (cluster) => heal(cluster, 'n2', 'n1', 10)],
    ['the leftover is corrupt within them', (cluster) => corruptRecord(cluster, 'n3', 15)],
    ['the leftover ends in a corrupt record', (cluster) => corruptRecord(cluster, 'n3', 23)],
    [
      'only the leftover has the last ones',
      (cluster) => {
        for (const host of ['n1', 'n2'])
          rewrite(cluster, host, [logOn(cluster, host).subarray(0, 20 * RECORD_BYTES)]);
      },
    ],
  ])('keeps backdated live records that healing appended to a leftover if %s', (_, change) => {
    const cluster = new WholeCluster('leftover-failover', access);
    const records = liveRecordsToSeal(cluster, 'n3');
    for (const host of ['n1', 'n2']) rewrite(cluster, host, records);
    const live = cluster.keys().get('n1/logs-r1-s0');
    expect(live).toHaveLength(24);
    heal(cluster, 'n3', 'n1', 10);
    change(cluster);
    expect(answersOf(cluster)).toEqual([KEEP, DISCARD]);

    applyAnswer(cluster, KEEP);

    expect(keysOfCopies(cluster)).toEqual([live, live, live]);
    expect(cluster.has('plan.json.discarded')).toBe(false);
  });

  test('leaves only the offsets after the live records unwritten', () => {
    expect(adviceOf(new WholeCluster('leftover-failover', access)).segments).toMatchObject([
      { segment: 'logs-r1-s0', lost: [], unwritten: [{ first: 10, last: 23 }] },
    ]);
  });

  test.each(['an intact', 'a corrupt'])(
    'keeps the live records that healing has appended to %s leftover',
    (state) => {
      const cluster = new WholeCluster('leftover-failover', access);
      for (const host of ['n1', 'n2']) rewrite(cluster, host, liveRecordsToSeal(cluster));
      const live = cluster.keys().get('n1/logs-r1-s0');
      expect(live).toHaveLength(24);
      heal(cluster, 'n3', 'n1', 6);
      if (state === 'a corrupt') corruptRecord(cluster, 'n3', 3);
      // Only the leftover has the last four live records.
      for (const host of ['n1', 'n2'])
        rewrite(cluster, host, [logOn(cluster, host).subarray(0, 20 * RECORD_BYTES)]);

      const plan = `diagnose ${cluster.targets} --plan-out plan.json`;
      const [choice] = adviceOf(cluster, plan).next;
      expect(choice?.command).toBe(`malachi ${plan} --prefer logs-r1-s0=malachi@malachi1`);
      cluster.run(`${plan} --prefer logs-r1-s0=malachi@malachi1`);
      expect(cluster.run(`apply plan.json ${cluster.targets} --apply --yes`).status).toBe(0);

      expect(keysOfCopies(cluster)).toEqual([live, live, live]);
    },
  );
});

describe('a tail that may have expired', () => {
  const directoryOn = (cluster: WholeCluster, host: string): string =>
    cluster.at(`v/${host}/log/logs-r1-s0`);

  test.each(['--fill-lost logs-r1-s0', '--prefer logs-r1-s0=malachi@malachi1'])(
    'is neither copied nor dropped with %s, which does not answer the question',
    (options) => {
      const cluster = new WholeCluster('leftover-failover');
      heal(cluster, 'n2', 'n3', 10);
      const before = keysOfCopies(cluster);

      expect(cluster.run(`diagnose v --plan-out plan.json ${options}`).status).not.toBe(0);
      cluster.run('apply plan.json v --apply --yes');

      expect(keysOfCopies(cluster)).toEqual(before);
    },
  );

  test('is named in every format', () => {
    const cluster = new WholeCluster('leftover-failover');
    heal(cluster, 'n2', 'n3', 10);
    for (const line of ['diagnose v', 'explain logs-r1-s0 v', 'report v --format markdown --out -'])
      expect(cluster.run(line).stdout.replace(/\s+/g, ' '), line).toContain(
        'the records at offsets 10 to 23 may belong to an expired segment',
      );
  });

  test('has commands with no needless option for an operator who changes the answer', () => {
    const cluster = new WholeCluster('leftover-failover');
    heal(cluster, 'n1', 'n3', 10);
    const plan = 'diagnose v --plan-out plan.json';

    expect(adviceOf(cluster, `${plan} ${DISCARD}`).next.at(-1)?.command).toBe(
      `malachi ${plan} ${KEEP}`,
    );
    expect(answersOf(cluster, ' --fill-lost logs-r1-s0')).toContain(
      '--discard-unproven logs-r1-s0',
    );
  });

  test('is in question if the only other live copy is missing', () => {
    const cluster = new WholeCluster('leftover-failover');
    const live = cluster.keys().get('n1/logs-r1-s0');
    heal(cluster, 'n1', 'n3', 10);
    rmSync(directoryOn(cluster, 'n2'), { recursive: true });
    expect(answersOf(cluster)).toContain(DISCARD);

    applyAnswer(cluster, DISCARD);

    expect(keysOfCopies(cluster)).toEqual([live, live, live]);
  });

  test.each(ACCESSES)("is in question if the primary's copy is missing, %s", (access) => {
    const cluster = new WholeCluster('leftover-failover', access);
    const live = cluster.keys().get('n1/logs-r1-s0');
    heal(cluster, 'n2', 'n3', 10);
    rmSync(directoryOn(cluster, 'n3'), { recursive: true });
    expect(answersOf(cluster)).toContain(DISCARD);

    applyAnswer(cluster, DISCARD);

    expect(keysOfCopies(cluster)).toEqual([live, live, live]);
  });

  test('is in question over SSH, although the server could backfill the missing copy', () => {
    const cluster = new WholeCluster('leftover-failover', 'remote');
    for (const host of ['n1', 'n2']) heal(cluster, host, 'n3', 10);
    rmSync(directoryOn(cluster, 'n3'), { recursive: true });

    const plan = `diagnose ${cluster.targets} --backfill --plan-out plan.json`;

    expect(adviceOf(cluster, plan).segments).toMatchObject([{ conflict_cause: 'expired' }]);
  });

  test('disproves no live record after corruption, and is discarded without it', () => {
    const cluster = new WholeCluster('leftover-failover');
    const live = cluster.keys().get('n1/logs-r1-s0')?.toSpliced(5, 1);
    heal(cluster, 'n2', 'n3', 5);
    corruptRecord(cluster, 'n1', 5);
    const { next } = adviceOf(cluster, 'diagnose v --plan-out plan.json --no-reconstruct');
    expect(next.filter(({ data_loss }) => !data_loss)).toEqual([]);

    applyAnswer(cluster, `${DISCARD} --no-reconstruct`);

    expect(keysOfCopies(cluster)).toEqual([live, live, live]);
  });

  test('is saved in full if only the leftover has its end', () => {
    const cluster = new WholeCluster('leftover-failover');
    heal(cluster, 'n1', 'n3', 10);
    rewrite(cluster, 'n1', [logOn(cluster, 'n1').subarray(0, 15 * RECORD_BYTES)]);

    applyAnswer(cluster, DISCARD);

    expect(savedOffsets(cluster)).toEqual(offsetsFrom(10));
  });

  test.each([
    ['a replica that an interrupted plan did not reach', 'v/n1/log/logs-r1-s0', ''],
    ['a backup', 'backup/logs-r1-s0', ' --donor backup/logs-r1-s0'],
  ])('is not copied back from %s, once the leftover is replaced', (_, place, options) => {
    const cluster = new WholeCluster('leftover-failover');
    const live = cluster.keys().get('n1/logs-r1-s0');
    heal(cluster, 'n1', 'n3', 10);
    cpSync(directoryOn(cluster, 'n1'), cluster.at('healed'), { recursive: true });
    applyAnswer(cluster, DISCARD);
    rmSync(cluster.at(place), { recursive: true, force: true });
    cpSync(cluster.at('healed'), cluster.at(place), { recursive: true });

    const repair = cluster.run(`repair v --segment logs-r1-s0${options}`);
    cluster.run(`diagnose v --plan-out second.json${options}`);
    cluster.run('apply second.json v --apply --yes');

    expect(repair.status).toBe(1);
    expect(repair.stdout).toContain('14 records need a decision');
    expect(keysOfCopies(cluster).slice(1)).toEqual([live, live]);
  });

  test('is a finding if only a backup has it, and returns with the advised option', () => {
    const cluster = new WholeCluster('leftover-failover');
    heal(cluster, 'n1', 'n3', 10);
    const healed = cluster.keys().get('n1/logs-r1-s0');
    cpSync(directoryOn(cluster, 'n1'), cluster.at('backup/logs-r1-s0'), { recursive: true });
    applyAnswer(cluster, DISCARD);

    const { status, stdout } = cluster.run(
      'diagnose v --plan-out second.json --donor backup/logs-r1-s0 --json',
    );
    expect([status, JSON.parse(stdout)]).toMatchObject([1, { errors: [{ code: 'EDONOR' }] }]);

    applyAnswer(cluster, `--donor backup/logs-r1-s0 ${/--prefer \S+\w/.exec(stdout)?.[0]}`);
    expect(keysOfCopies(cluster)).toEqual([healed, healed, healed]);
  });
});

describe('a donor of a segment that was sealed at the end of an expired copy', () => {
  const FIRST_LOG = `${'0'.repeat(20)}.log`;
  const records = (log: Buffer, first: number, end: number): Buffer =>
    log.subarray(first * RECORD_BYTES, end * RECORD_BYTES);
  const corrupted = (log: Buffer): Buffer => Buffer.from(log).fill('?', 69, 70);
  type Files = (live: Buffer, expired: Buffer) => Record<string, Buffer[]>;

  // The replicas have offsets 0 to 9. `live` continues them to the seal.
  test.each<[string, number, number | null, Files]>([
    ['is an exported range', 0, 10, (live) => ({ 'range.log': [records(live, 0, 10)] })],
    ['exports later records', 0, 15, (live) => ({ 'range.log': [records(live, 8, 15)] })],
    [
      'exports records after a gap',
      2,
      15,
      (live) => ({ [FIRST_LOG]: [records(live, 0, 10)], 'range.log': [records(live, 12, 15)] }),
    ],
    [
      'was salvaged with a gap',
      3,
      15,
      (live) => ({ [FIRST_LOG]: [records(live, 0, 10), records(live, 13, 15)] }),
    ],
    ['is torn early', 0, 10, (live) => ({ [FIRST_LOG]: [records(live, 0, 6).subarray(0, -30)] })],
    [
      'is corrupt in the middle',
      0,
      10,
      (live) => ({ [FIRST_LOG]: [records(live, 0, 3), corrupted(records(live, 3, 10))] }),
    ],
    ['is expired and starts corrupt', 0, 10, (_, old) => ({ [FIRST_LOG]: [corrupted(old)] })],
    [
      'ends in a later corrupt record',
      12,
      null,
      (live) => ({ [FIRST_LOG]: [records(live, 0, 12), corrupted(records(live, 12, 13))] }),
    ],
  ])('%s: %i records are lost, and unwritten offsets start at %s', (_, lost, first, filesOf) => {
    const cluster = new WholeCluster('leftover-failover');
    const log = Buffer.concat(liveRecordsToSeal(cluster));
    mkdirSync(cluster.at('backup/logs-r1-s0'), { recursive: true });
    for (const [name, parts] of Object.entries(filesOf(log, logOn(cluster, 'n3'))))
      writeFileSync(cluster.at(`backup/logs-r1-s0/${name}`), Buffer.concat(parts));

    const { summary, segments } = adviceOf(
      cluster,
      'diagnose v --plan-out plan.json --donor backup/logs-r1-s0',
    );

    expect(summary.lost_records).toBe(lost);
    expect(segments[0]?.['unwritten']).toEqual(first === null ? undefined : [{ first, last: 23 }]);
  });
});

test('the offsets that were never written are named in every format', () => {
  const cluster = new WholeCluster('leftover-failover');
  for (const line of [
    'diagnose v',
    'diagnose v --steps',
    'report v --format markdown --out -',
    'repair v --fill-lost',
  ]) {
    const text = cluster.run(line).stdout.replace(/\s+/g, ' ');
    expect(text, line).toContain('No record was ever written at offsets 10 to 23');
    expect(text, line).not.toContain('DATA LOSS');
    expect(text, line).not.toMatch(/search backups/i);
  }
});

test('a plan that rebuilds the Raft state warns about a legal hold when it is applied', () => {
  const cluster = new WholeCluster('lost-volume');
  cluster.run('diagnose v/n1 v/n2 v/n3 --plan-out plan.json --rebuild-raft');
  const { stderr } = cluster.run('apply plan.json v/n1 v/n2 v/n3');
  expect(stderr.match(/topic \w+ is under legal hold/g)).toEqual([
    'topic audit is under legal hold',
  ]);
});

test('a leftover is removed before its name is used again', () => {
  const cluster = new WholeCluster('three-leftover');
  followLossless(cluster);
  expect([...cluster.keys().keys()].filter((copy) => copy.includes('/logs-'))).toEqual([]);
});

describe('a consumer group in a range that has expired completely', () => {
  test.each(ACCESSES)('is stopped before the start, and rewound, %s', (access) => {
    const advice = adviceOf(new WholeCluster('three-retention', access));
    expect([advice.status, kindsOf(advice)]).toEqual([1, ['rescue', 'start', 'check']]);
    expect(advice.steps[0]?.what).toContain('Stop the consumers of group "billing"');
  });

  test('raises no alarm while every node runs', () => {
    const cluster = new WholeCluster('three-retention');
    cluster.start(cluster.hosts);
    expect(adviceOf(cluster).status).toBe(0);
  });
});

describe.each(ACCESSES)('the running survivor of two lost Raft states, %s', (access) => {
  test('is told to stop, and gets no command that changes it', () => {
    const cluster = new UnpackedCluster('whole-0.28/restart-loop', access);
    cluster.start(['n1']);

    const { steps, next } = adviceOf(cluster);

    expect(steps.find(({ kind }) => kind === 'stop')?.nodes).toEqual(['malachi@malachi1']);
    expect(next).toMatchObject([{ data_loss: false }]);
    expect(JSON.stringify([steps, next])).not.toMatch(/\bmv\b|DATA LOSS|Do not stop/);
    expect(cluster.diagnose(['n1']).text).toMatch(/^Stop all nodes together\./);
  });

  test('keeps the users and the legal hold once it has stopped', () => {
    const cluster = new UnpackedCluster('whole-0.28/restart-loop', access);

    expect(followLossless(cluster).status).toBe(0);

    for (const host of cluster.hosts) {
      const files = [...cluster.files()].filter(([path]) => path.startsWith(`${host}/ra/malachi@`));
      const state = files.map(([, text]) => text).join('');
      expect([state.includes('alice'), state.includes('case 7')], host).toEqual([true, true]);
    }
  });
});

test('the JSON of a salvage has the settings that its text lists', () => {
  const cluster = new WholeCluster('three-clean');
  for (const host of cluster.hosts) loseRaftState(cluster, host);
  cluster.run('diagnose v --plan-out plan.json --salvage-raft');

  const { stdout } = cluster.run('apply plan.json v --apply --yes --json');

  const listed = cluster.run('apply plan.json v').stdout.match(/(?<=^ +)MALACHI_\w+=\w+$/gm);
  expect(listed).toContain('MALACHI_RETENTION_ORPHAN_SWEEP=report');
  expect(JSON.parse(stdout)).toMatchObject({ start_settings: listed });
});
