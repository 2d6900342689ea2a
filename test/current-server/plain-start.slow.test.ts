/* The outages in which a plain start of whole nodes lost, hid or blocked acknowledged records. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import {
  adviceOf,
  followLossless,
  kindsOf,
  loseRaftState,
} from '../helpers/advice/recovery-advice.js';
import { UnpackedCluster, type Access } from '../helpers/advice/unpacked-cluster.js';
import { WholeCluster } from '../helpers/advice/whole-nodes.js';

const ACCESSES: readonly Access[] = ['local', 'remote'];
/** Of each record in `leftover-failover`. */
const RECORD_BYTES = 89;

/** Appends the expired records of n3 to a live copy, as healing does after the start. */
function healFromLeftover(cluster: WholeCluster, host: string): void {
  const stemOn = (one: string): string => cluster.at(`v/${one}/log/logs-r1-s0/${'0'.repeat(20)}`);
  const [live, expired] = [
    readFileSync(`${stemOn(host)}.log`),
    readFileSync(`${stemOn('n3')}.log`),
  ];
  const liveBytes = 10 * RECORD_BYTES;
  writeFileSync(
    `${stemOn(host)}.log`,
    Buffer.concat([live.subarray(0, liveBytes), expired.subarray(liveBytes)]),
  );
  for (const suffix of ['idx', 'manifest', 'sealed'])
    rmSync(`${stemOn(host)}.${suffix}`, { force: true });
}

describe.each(ACCESSES)('a seal at the end of an expired copy, %s', (access) => {
  test.each([[[]], [['n2']], [['n1', 'n2']]])(
    'keeps exactly the acknowledged records if %j were healed from it',
    (healed) => {
      const cluster = new WholeCluster('leftover-failover', access);
      const live = cluster.keys().get('n1/logs-r1-s0');
      expect(live).toHaveLength(10);
      for (const host of healed) healFromLeftover(cluster, host);
      expect(adviceOf(cluster)).toMatchObject({ status: 1, summary: { lost_records: 0 } });

      expect(followLossless(cluster).status).toBe(0);

      const copies = cluster.hosts.map((host) => cluster.keys().get(`${host}/logs-r1-s0`));
      expect(copies).toEqual([live, live, live]);
      // A replay would bring the expired records back.
      expect(cluster.has('plan.json.discarded')).toBe(false);
    },
  );
});

test('the offsets that were never written are named in every format', () => {
  const cluster = new WholeCluster('leftover-failover');
  expect(adviceOf(cluster).segments).toMatchObject([
    { segment: 'logs-r1-s0', lost: [], unwritten: [{ first: 10, last: 23 }] },
  ]);
  for (const line of ['diagnose v', 'diagnose v --steps', 'report v --format markdown --out -']) {
    const text = cluster.run(line).stdout.replace(/\s+/g, ' ');
    expect(text, line).toContain('No record was ever written at offsets 10 to 23');
    expect(text, line).not.toContain('DATA LOSS');
    expect(text, line).not.toContain('--donor');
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
