import { chmodSync, existsSync, renameSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { suggestedCommands } from '../helpers/cli/shell.js';
import { readTree } from '../helpers/disk/tree.js';
import { flip } from '../helpers/raft/volumes.js';
import { LOG, REMOTE, volumes } from '../helpers/remote/ssh-volumes.js';

const NAMES = ['n1', 'n2', 'n3'];
const REFUSED = 'echo "ssh: connect to host n3: Connection refused" >&2; exit 255';
const SSH = 'shift 2; exec sh -c "$*"';

function overrun() {
  const cluster = volumes();
  for (const name of NAMES) truncateSync(cluster.at(`${name}/${LOG}`), 8192);
  const logs = () => NAMES.map((name) => readTree(cluster.at(`${name}/log`)));
  const follow = (line: string | undefined) => cluster.run(...String(line).split(' ').slice(1));
  return { ...cluster, logs, follow };
}

const withoutHosts = (text: string): string => text.replace(/"(root@)?n\d:/g, '"');

test.each([
  ['plan-overrun --batch-size 1 --after orders-r0-s0/n1@127.0.0.1'],
  ['settle --batch-size 2'],
  ['inspect --by-topic'],
  ['dump --key k1 --reverse --limit 2'],
])('%s has the same JSON and exit code for remote and local targets', (line) => {
  const { run, at } = overrun();
  flip(at('n1/log/orders-r0-s1/00000000000000000015.log'), 200);
  const [local, remote] = [['copy/n1', 'copy/n2/log', 'copy/n3'], REMOTE].map((targets) => {
    const { stdout, status } = run(...line.split(' '), ...targets, '--json');
    return { status, result: JSON.parse(withoutHosts(stdout)) as unknown };
  });
  expect(local?.result).not.toHaveProperty('schema', 'malachi.error/1');
  expect(remote).toEqual(local);
});

test('settles in batches, lists the runs, and undoes and prunes them with the printed commands', () => {
  const { run, logs, follow, at } = overrun();
  const original = logs();
  const first = run('settle', ...REMOTE, '--batch-size', '2', '--apply');
  const [undoFirst, next] = suggestedCommands(first.stdout);
  const last = follow(next);
  expect([first.status, last.status]).toEqual([1, 0]);
  expect(last.stdout).toContain('This is the last batch.');
  const [undoLast, check] = suggestedCommands(last.stdout);
  expect([follow(check).status, run('compare', ...REMOTE).status]).toEqual([0, 0]);
  expect(existsSync(at('n2/malachi-quarantine'))).toBe(true);
  expect(JSON.parse(run('quarantine', 'list', ...REMOTE, '--json').stdout)).toMatchObject({
    runs: [
      { entries: 2, command: expect.stringContaining(REMOTE.join(' ')) as string },
      { entries: 1 },
    ],
  });
  expect([follow(undoLast).status, follow(undoFirst).status]).toEqual([0, 0]);
  expect(logs()).toEqual(original);
  const pruned = run('quarantine', 'prune', ...REMOTE, '--topic', 'orders', '--apply');
  expect(pruned.stdout).toContain('Deleted 3 entries');
});

test('reaches the hosts of a cluster file', () => {
  const { run, at, cwd, follow, logs } = overrun();
  const original = logs();
  const byNode = (value: (name: string) => unknown) =>
    Object.fromEntries(NAMES.map((name) => [`${name}@127.0.0.1`, value(name)]));
  const cluster = { nodes: byNode((name) => at(`${name}/log`)), hosts: byNode((ssh) => ({ ssh })) };
  writeFileSync(join(cwd, 'c.json'), JSON.stringify(cluster));
  expect(run('inspect', '--cluster', 'c.json').stdout).toContain('12 files');
  expect(run('dump', '--cluster', 'c.json', '--key', 'k1').stdout).toContain('n3:orders-r0-s0');
  const settled = run('settle', '--cluster', 'c.json', '--apply');
  expect(run('quarantine', 'list', '--cluster', 'c.json').stdout).toContain('3 entries');
  expect([settled.status, follow(suggestedCommands(settled.stdout)[0]).status]).toEqual([0, 0]);
  expect(logs()).toEqual(original);
});

describe('a host that fails', () => {
  test('does not hide the findings of the others, and can be given up', () => {
    const { run, at, script, cwd, follow } = overrun();
    flip(at(`n1/${LOG}`), 300);
    script('ssh', `[ "$2" = root@n3 ] && { ${REFUSED}; }\n${SSH}`);
    const { status, stdout, stderr } = run('diagnose', ...REMOTE, '--plan-out', 'plan.json');
    expect(stdout).toMatch(/^1 of 4 segments needs attention, and root@n3 could not be checked/);
    expect(stdout).toMatch(/orders-r0-s0 +n1@127.0.0.1 +4\/15 +corrupt/);
    expect(stderr).toContain('root@n3: cannot reach the host');
    expect([status, existsSync(join(cwd, 'plan.json'))]).toEqual([3, false]);
    const [again, without] = suggestedCommands(stdout);
    expect(again).toContain(REMOTE.join(' '));
    expect(follow(without).stdout).toContain('Wrote plan.json');
    for (const command of ['inspect', 'compare', 'plan-overrun'])
      expect(run(command, ...REMOTE)).toMatchObject({
        status: 3,
        stdout: expect.stringContaining('orders-r0-s0') as string,
      });
  });

  test('is retried a bounded number of times after a dropped connection', () => {
    const { run, script } = volumes();
    const dropped = 'malachi agent | head -n 2; exit 255';
    script('ssh', `mkdir once 2>/dev/null && { ${dropped}; }\n${SSH}`);
    expect(run('diagnose', ...REMOTE)).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('Retrying') as string,
    });
    script('ssh', `printf x >>calls; echo "call $(wc -c <calls)" >&2; ${dropped}`);
    expect(run('inspect', 'n1:copy/n1')).toMatchObject({
      status: 3,
      stderr: expect.stringContaining('call 3') as string,
    });
  });

  test.skipIf(process.getuid?.() === 0)(
    'fails the dry run if its quarantine is not writable',
    () => {
      const { run, at } = overrun();
      run('diagnose', ...REMOTE, '--plan-out', 'plan.json');
      chmodSync(at('n2'), 0o555);
      const { status, stderr } = run('apply', 'plan.json', ...REMOTE);
      chmodSync(at('n2'), 0o755);
      expect([status, stderr]).toEqual([
        3,
        expect.stringContaining('cannot be used as the quarantine'),
      ]);
    },
  );
});

test('the printed commands repeat --sudo and --remote-program, from the plan to its undo', () => {
  const { run, logs, follow, script, cwd, at } = overrun();
  flip(at(`n1/${LOG}`), 300);
  const before = logs();
  renameSync(join(cwd, 'bin/malachi'), join(cwd, 'bin/private'));
  script('malachi', 'echo "sh: malachi: not found" >&2; exit 127');
  expect(run('diagnose', ...REMOTE).stderr).toContain('--remote-program');
  script('sudo', '[ "$1" = -n ] && shift && BY_SUDO=1 exec "$@"');
  script('guarded', '[ "$BY_SUDO" ] && exec private "$@"');
  const options = ['--sudo', '--remote-program', 'guarded'];
  const next = ({ stdout }: { stdout: string }, pattern: RegExp) => {
    const line = suggestedCommands(stdout).find((command) => pattern.test(command));
    expect(line, stdout).toContain(options.join(' '));
    return follow(line);
  };
  const planned = next(run('diagnose', ...REMOTE, ...options), /--plan-out/);
  const applied = next(planned, /^malachi apply .*--apply/);
  expect(logs()).not.toEqual(before);
  next(applied, /^malachi restore/);
  expect(logs()).toEqual(before);
});

test('works through an ssh wrapper that accepts only -T', () => {
  const { run, script } = volumes();
  script('ssh', `[ "$1" = -T ] && [ "$2" = n1 ] || exit 255\n${SSH}`);
  expect(run('inspect', 'n1:copy/n1').status).toBe(0);
});

test.each(['diagnose', 'inspect'])('%s takes a URL with a port', (command) => {
  const { start, at } = volumes();
  const urls = NAMES.map((name) => `ssh://root@${name}:2222${at(name)}`);
  expect(start(command, ...urls).status).toBe(0);
});
