import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readTree } from '../helpers/disk/tree.js';
import { LOG, REMOTE, SKIP_SSH_OPTIONS, volumes } from '../helpers/remote/ssh-volumes.js';

describe('local targets', () => {
  test.each([[['copy']], [['copy/n1', 'copy/n2/log', 'copy/n3']]])(
    'settle an overrun in %j',
    (targets) => {
      const { run, at } = volumes();
      truncateSync(at(`n2/${LOG}`), 8192);
      const plan = run('plan-overrun', ...targets);
      expect(plan.stdout).toContain(`  malachi settle ${targets.join(' ')}\n`);
      expect(plan.status).toBe(1);
      const nodes = ['n1', 'n2', 'n3'].flatMap((name) => [
        '--node',
        `${name}@127.0.0.1=copy/${name}/log`,
      ]);
      expect(run('plan-overrun', ...targets, '--json').stdout).toBe(
        run('plan-overrun', ...nodes, '--json').stdout,
      );
      expect(run('settle', ...targets, '--apply', '--yes').status).toBe(0);
      for (const command of ['plan-overrun', 'compare', 'repair', 'diagnose'])
        expect(run(command, ...targets).status).toBe(0);
    },
  );

  test('marks the last batch', () => {
    const { run, at } = volumes();
    for (const name of ['n1', 'n2', 'n3']) truncateSync(at(`${name}/${LOG}`), 8192);
    const after = (name: string) =>
      run('plan-overrun', 'copy', '--batch-size', '1', '--after', `orders-r0-s0/${name}@127.0.0.1`)
        .stdout;
    expect(after('n1')).toContain('for the next batch');
    expect(after('n2')).toContain('is the last batch');
    expect(after('n2')).not.toContain('for the next batch');
  });

  test('dump and inspect search every volume', () => {
    const { run } = volumes();
    const count = (...options: string[]) =>
      run('dump', 'copy', '--format', 'ndjson', ...options).stdout.split('\n').length - 1;
    expect([
      count('--key', 'k1'),
      count('--key', 'k1', '--key', 'k2'),
      count('--key', '0x6b31'),
    ]).toEqual([3, 6, 3]);
    expect([
      count('--since', '1700000000s', '--limit', '1'),
      count('--since', '4102444800s'),
    ]).toEqual([1, 0]);
    expect(run('inspect', 'copy').status).toBe(0);
  });
});

test.each([[['copy']], [REMOTE]])('explains a segment of the targets %j', (targets) => {
  const { run, at } = volumes();
  truncateSync(at(`n2/${LOG}`), 100);
  const { status, stdout } = run('explain', 'orders-r0-s0', ...targets);
  expect([status, stdout]).toEqual([1, expect.stringContaining('n2@127.0.0.1')]);
});

test('reads nothing in the before-restore directory of a volume', () => {
  const { run, at } = volumes();
  const dump = () => run('dump', 'copy/n1', '--format', 'ndjson').stdout;
  const records = dump();
  for (const name of ['log', 'ra'])
    cpSync(at(`n1/${name}`), at(`n1/before-restore/${name}`), { recursive: true });
  appendFileSync(at(`n1/before-restore/${LOG}`), 'torn');
  const backup = readTree(at('n1/before-restore'));
  expect([dump(), run('recover', 'copy/n1', '--apply', '--yes').status]).toEqual([records, 0]);
  expect(readTree(at('n1/before-restore'))).toEqual(backup);
});

describe('remote targets', () => {
  test('recover a cluster with the printed commands', () => {
    const { run, at } = volumes();
    truncateSync(at(`n2/${LOG}`), 100);
    const original = readTree(at('n2/log'));
    const [apply, restore] = ['apply', 'restore'].map((name) => [
      name,
      'plan.json',
      ...REMOTE,
      '--apply',
    ]) as [string[], string[]];
    expect(run('diagnose', ...REMOTE, '--plan-out', 'plan.json').stdout).toContain(
      `malachi ${apply.join(' ')}\n`,
    );
    const applied = run(...apply, '--yes');
    expect(applied.stdout).toContain(`malachi ${restore.join(' ')}\n`);
    expect([applied.status, run(...restore, '--yes').status]).toEqual([0, 0]);
    expect(readTree(at('n2/log'))).toEqual(original);
  });

  test('name a replaced disk after its host or the only missing member, and nothing else', () => {
    const { run, at } = volumes();
    const replace = (name: string): void => {
      rmSync(at(name), { recursive: true });
      mkdirSync(at(`${name}/log`), { recursive: true });
    };
    replace('n3');
    expect(run('diagnose', ...REMOTE)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(
        'Assuming that root@n3:copy/n3 belongs to n3@127.0.0.1',
      ) as string,
    });
    replace('n2');
    expect(run('diagnose', ...REMOTE).stderr).toContain('n2:copy/n2/log belongs to n2@127.0.0.1');
    renameSync(at('n2'), at('a'));
    renameSync(at('n3'), at('b'));
    expect(run('diagnose', 'n1:copy/n1', 'x:copy/a', 'y:copy/b')).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('cannot determine the node') as string,
    });
  });

  test.each([
    ['is down', 'exit 255', true],
    ['has an outdated agent', 'printf "\\nmalachi-agent 0.1.0\\n"; exit', false],
  ])('offer --without only for a host that may be lost, if one %s', (_, failure, isOffered) => {
    const { run, script } = volumes();
    script('ssh', `${SKIP_SSH_OPTIONS}\ncase $1 in *n3) ${failure};; esac\nshift\neval "$*"`);
    const { status, stdout } = run('diagnose', ...REMOTE);
    expect([status, stdout.includes('--without')]).toEqual([3, isOffered]);
  });

  test.each([
    ['echo "sudo: a password is required" >&2; exit 1', 'sudo asks for a password'],
    [
      'echo "direnv: command not found" >&2; echo "Log in as admin"; exit 142',
      /cannot reach the host: .*Log in as admin/,
    ],
    ['echo "sudo: interactive authentication is required" >&2; exit 1', 'sudo asks for a password'],
    ['echo "sudo: sorry, you must have a tty to run sudo" >&2; exit 1', 'Remove requiretty'],
    [`echo "sudo: I'm sorry ops. I'm afraid I can't do that" >&2; exit 1`, 'sudo cannot run'],
    ['echo "sh: sudo: not found" >&2; exit 127', 'sudo cannot run'],
    [`echo "sudo: 'malachi': command not found" >&2; exit 1`, /secure_path.*--remote-program/],
    ['echo "sudo: unable to resolve host n1" >&2; exit 255', 'cannot reach the host'],
    ['exec malachi agent </dev/null', 'did not pass its stdin'],
    ['printf "\\r\\nmalachi-agent 1\\r\\n"', 'uses a terminal'],
    ['while echo Waiting; do sleep 0.2; done', /no response .* 1 s: Waiting/],
  ])('name the cause if the host runs: %s', (text, cause) => {
    const { run, script } = volumes();
    script('ssh', text);
    const { status, stderr } = run(
      'diagnose',
      'n1:copy/n1',
      '--timeout',
      text.includes('while') ? '1s' : '600s',
    );
    expect(stderr).toMatch(cause);
    expect(status).toBe(3);
  });
});

test.each([
  ['repair n1:copy/n1', 'found the remote target'],
  ['diagnose n1:copy/n1 other:copy/n1', 'expected one volume of n1@127.0.0.1'],
  ['diagnose n1:nowhere', 'no such directory'],
  ['diagnose backup.tar.gz', 'found an archive'],
  ['dump backup.tar.gz', 'found an archive'],
  ['diagnose tilde.json', 'use --cluster tilde.json'],
  ['diagnose --cluster tilde.json', '"~" is not expanded'],
  ['diagnose --cluster cluster.yml', 'found YAML'],
  ['repair copy --quarantine=~/backups', 'did not expand "~"'],
  ['repair copy --donor /dev/null', 'found a pipe or device'],
  ['dump copy --since 1798193200', '1798193200s or 1798193200ms'],
  ['dump copy --since 20261225100721', 'Expected ISO 8601'],
])('refuses %s with the cause', (line, cause) => {
  const { cwd, run } = volumes();
  execFileSync('tar', ['-czf', 'backup.tar.gz', 'copy/n1/log'], { cwd });
  writeFileSync(join(cwd, 'tilde.json'), '{"nodes": {"n1": "~/log"}}');
  writeFileSync(join(cwd, 'cluster.yml'), 'nodes:\n  n1: copy/n1/log\n');
  const { status, stderr } = run(...line.split(' '));
  expect(stderr).toContain(cause);
  expect(status).toBe(2);
});

test('diagnose reports a log directory with another name on a host', () => {
  const { run, at } = volumes();
  renameSync(at('n3/log'), at('n3/data'));
  expect(run('diagnose', ...REMOTE).stderr).toMatch(
    /n3:\S+ has no copies, and \S+data was not read/,
  );
});
