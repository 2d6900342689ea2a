import { cpSync, mkdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { tempDirectory } from '../helpers/disk/temp.js';
import { commit, consumerCluster } from '../helpers/raft/consumers.js';
import { atom, command, noop, numbered } from '../helpers/raft/encoder.js';
import {
  CREATE,
  VOLUMES,
  nodeName,
  range,
  register,
  seal,
  writeMember,
} from '../helpers/raft/volumes.js';

const FILE = 'orders-r0-s0/00000000000000000000.log';

/** Three nodes whose topic has the given history and no records. */
function withLog(...commands: Buffer[]) {
  const cwd = tempDirectory();
  const setLog = (...later: Buffer[]): void => {
    for (const volume of VOLUMES) {
      const member = writeMember(volume, numbered([noop(12), CREATE, ...commands, ...later]));
      cpSync(member, `${cwd}/${volume}/ra/${nodeName(volume)}`, { recursive: true });
      mkdirSync(`${cwd}/${volume}/log/orders-r0-s0`, { recursive: true });
    }
  };
  setLog();
  return { ...consumerCluster(cwd, nodeName), setLog };
}

test('refuses an offset of 2^60, protects the other groups and says how to continue', () => {
  const { run, diagnose, setLog } = withLog(
    register(0, 0),
    commit('a', 2n ** 60n),
    commit('b', 3),
    commit('c', 2),
  );
  const { status, stderr } = run('repair --fill-lost --apply --yes');
  expect(status).toBe(4);
  expect(stderr).toContain('the limit is 1,100,145 placeholders');
  expect(stderr).toContain('commit offset 3 for the group');
  for (const options of ['', '--plan-out plan.json --fill-lost orders-r0-s0']) {
    const diagnosis = diagnose(options);
    expect(diagnosis).toMatchObject({
      status: 1,
      consumer_groups: [{ group: 'a', committed: 2n ** 60n, end: 3 }],
      summary: { lost_records: 0 },
      kinds: ['rescue', 'start', 'check'],
    });
    expect(diagnosis.steps[0]?.what).toContain('commit offset 3 for group "a" in range 0');
  }
  setLog(commit('a', 3));
  expect(diagnose().status).toBe(0);
});

test('asks to rewind a group if the range has no active segment', () => {
  const { run, diagnose, explain, logs } = withLog(register(0, 0), seal(0, 0, 0), commit('a', 5));
  const diagnosis = diagnose();
  expect(diagnosis).toMatchObject({
    status: 1,
    consumer_groups: [{ segment: 'orders-r0-s0', committed: 5, end: 0 }],
    kinds: ['rescue', 'start', 'check'],
  });
  expect(diagnosis.steps[0]?.what).toContain('cannot extend a sealed segment');
  expect(explain('orders-r0-s0').consumer_groups).toHaveLength(1);
  expect(run('diagnose').stdout).toMatch(/^No corruption in 1 segment, but a consumer group/);
  run('repair --fill-lost --apply --yes');
  expect(
    logs()
      .flatMap((tree) => [...tree.values()])
      .join(),
  ).not.toContain(Buffer.from('malachi-repair').toString('hex'));
});

test('does not ask to stop a group whose range receives no more records', () => {
  const split = command('split_range', range());
  const { diagnose } = withLog(register(0, 0), seal(0, 0, 0), split, commit('a', 5, { seq: 1 }));
  const { consumer_groups: groups, steps } = diagnose();
  expect(groups).toMatchObject([{ range: 0, committed: 5, range_sealed: true }]);
  expect(steps[0]?.what).toContain('The consumers can keep running');
});

test('reports that a recreated topic inherited a position', () => {
  const { run, diagnose } = withLog(
    commit('a', 5),
    command('delete_topic', 'orders'),
    CREATE,
    register(0, 0),
  );
  expect(run('diagnose').stdout.replaceAll('\n', ' ')).toContain(
    'offset 5 in a deleted topic of the same name',
  );
  expect(diagnose()).toMatchObject({
    status: 1,
    summary: { lost_records: 0 },
    kinds: ['rescue', 'start', 'check'],
  });
});

test('pads a batch segment with identical batches', () => {
  const { diagnose, follow, versionsOf, shell } = withLog(
    register(0, 0, atom('batch')),
    commit('a', 3000),
  );
  follow(diagnose());
  expect(diagnose().status).toBe(0);
  expect(versionsOf(FILE).size).toBe(1);
  expect(JSON.parse(shell(`malachi inspect n1/log/${FILE} --json`).stdout)).toMatchObject({
    files: [{ format: 'batch', records: 3000 }],
  });
});

test('escapes control characters in a group name', () => {
  const { run } = withLog(register(0, 0), commit('a\u001b[2J\u009b', 2n ** 60n));
  const { stdout, stderr } = run('repair --fill-lost');
  for (const text of [run('diagnose').stdout, stdout, stderr]) {
    expect(text).toContain('[2J');
    expect(text).not.toMatch(/[^\n\P{Cc}]/u);
  }
});
