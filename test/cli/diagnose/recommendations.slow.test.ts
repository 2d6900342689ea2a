/* The text, the JSON, the library and the report give the same next commands, and they work. */
import { cpSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RefusedError, createPlan, diagnose } from '../../../src/index.js';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { fixturePath, unpackVolumes } from '../../helpers/raft/real-volumes.js';

interface Next {
  readonly command: string;
  readonly data_loss: boolean;
  readonly reason: string;
}

function cluster(name: string) {
  const cwd = tempDirectory();
  const root = name.includes('/') ? join(cwd, 'v') : unpackVolumes(name, cwd);
  if (name.includes('/')) cpSync(fixturePath(name), root, { recursive: true });
  const run = (line: string) => malachi(line.replace(/^malachi /, '').split(' '), { cwd });
  const nextOf = (line: string) =>
    (JSON.parse(run(`${line} --json`).stdout) as { next: Next[] }).next;
  return { cwd, root, run, nextOf };
}

const commandsIn = (text: string): string[] => [
  ...(text.match(/(?<=^ {2})\S.*malachi .*$|(?<=^ {2})malachi .*$/gm) ?? []),
];

test.each(['volume-lost', 'raft-replaced', 'single-wal', 'hot-backup-uncertain'])(
  'every output of %s has the same commands',
  async (name) => {
    const { cwd, root, run, nextOf } = cluster(name);
    const commands = nextOf('diagnose v').map(({ command }) => command);
    const { stdout } = run('diagnose v');
    expect(commands.length).toBeGreaterThan(0);
    expect(commandsIn(stdout)).toEqual(commands);
    expect(stdout.endsWith(`${commands.at(-1)}\n`)).toBe(true);
    run('report v --out r.html');
    expect(readFileSync(join(cwd, 'r.html'), 'utf8')).toContain('Next command');
    expect(nextOf('report v').map(({ command }) => command)).toEqual(commands);
    const { next } = await diagnose({ targets: root });
    expect(next.map(({ reason }) => reason)).toEqual(nextOf('diagnose v').map((one) => one.reason));
  },
);

test('a Raft fault is printed once', () => {
  const { stdout, stderr } = cluster('single-wal').run('diagnose v');
  expect((stdout + stderr).match(/0000000000000002\.wal/g)).toHaveLength(1);
});

test('one host of several suggests the others, and no inventory', () => {
  const { root, run, nextOf } = cluster('short');
  expect(nextOf('diagnose v/n1')[0]?.command).toBe(
    'malachi diagnose v/n1 v/n2 v/n3 --plan-out plan.json',
  );
  for (const node of ['n2', 'n3']) rmSync(join(root, node), { recursive: true });
  expect(nextOf('diagnose v/n1')[0]?.command).toBe(
    `malachi diagnose v/n1 n2:${root}/n2 n3:${root}/n3 --plan-out plan.json`,
  );
  expect(run('diagnose v/n1').stdout).not.toMatch(/inventory|scp/);
  expect(run('diagnose v/n1 --steps').stdout).toContain('malachi inventory');
});

test('apply goes on to the decision that its plan left open', () => {
  const { root, nextOf } = cluster('group-tail');
  truncateSync(join(root, 'n1/log/bills-r0-s0/00000000000000000000.log'), 100);
  const [apply, fill] = nextOf('diagnose v --plan-out p.json');
  expect(apply).toMatchObject({ command: 'malachi apply p.json v --apply', data_loss: false });
  expect(fill).toMatchObject({
    command: 'malachi diagnose v --plan-out p.json --fill-lost orders-r0-s5',
    data_loss: true,
  });
  expect(nextOf('apply p.json v')).toMatchObject([{ command: apply?.command }]);
  expect(nextOf(String(apply?.command))).toEqual([fill]);
  expect(nextOf(String(fill?.command))).toMatchObject([
    { ...apply, data_loss: true, reason: expect.stringContaining('losses') as string },
  ]);
  expect(nextOf(String(apply?.command))).toEqual([]);
});

test('a stale plan is written again, with its choices', () => {
  const { root, run, nextOf } = cluster('group-tail');
  const line = 'malachi diagnose v --plan-out p.json --fill-lost orders-r0-s5';
  run(line);
  truncateSync(join(root, 'n1/log/orders-r0-s5/00000000000000000150.log'), 100);
  expect(run('apply p.json v --apply').status).toBe(4);
  expect(nextOf('apply p.json v --apply')).toMatchObject([{ command: line, data_loss: true }]);
});

test('each of two Raft histories comes with its topics and segments, the fuller one first', async () => {
  const { cwd, root, run, nextOf } = cluster('golden-control/two-folders/n1');
  const line = 'diagnose v --plan-out p.json --rebuild-raft';
  const next = nextOf(line);
  expect(next.map(({ reason }) => /It has .*/.exec(reason)?.[0])).toEqual([
    'It has the topic orders, and lists 3 of the 3 segments on disk.',
    'It has the topic fresh, and lists 0 of the 3 segments on disk.',
  ]);
  expect(commandsIn(run(line).stdout)).toEqual(next.map(({ command }) => command));
  expect(run(String(next[0]?.command)).stdout).toContain('rebuilds the Raft state');
  const options = { targets: root, out: join(cwd, 'q.json'), rebuildRaft: true };
  const error: unknown = await createPlan(options).catch((failure: unknown) => failure);
  expect(error).toBeInstanceOf(RefusedError);
  expect(error).toMatchObject({ next: [{ dataLoss: true }, { dataLoss: true }] });
});

test('a refused rebuild goes on with a salvage', () => {
  const line = 'malachi diagnose v --plan-out p.json --rebuild-raft';
  expect(cluster('single-wal').nextOf(line)).toMatchObject([
    { command: 'malachi diagnose v --plan-out p.json --salvage-raft', data_loss: true },
  ]);
});

test('a healthy single node reports the torn write that its start truncates', () => {
  const { root, run } = cluster('single-lockouts');
  run('diagnose v --plan-out p.json --salvage-raft');
  run('apply p.json --apply');
  const file = join(root, 'n1/log/orders-r0-s4/00000000000000000140.log');
  truncateSync(file, statSync(file).size - 7);
  const { status, stdout } = run('diagnose v');
  expect(stdout).toMatch(
    /^Healthy.*\norders-r0-s4 \(malachi@n1\) ends in a torn write.*start it\.\n$/s,
  );
  expect(status).toBe(0);
});
