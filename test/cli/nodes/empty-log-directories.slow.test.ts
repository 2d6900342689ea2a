import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

const metadata = ['--metadata', 'metadata.json'];
const commands: [string, string[]][] = [
  ['plan-overrun', metadata],
  ['settle', metadata],
  ['repair', metadata],
  ['compare', metadata],
  ['diagnose', metadata],
  ['inventory', []],
];

describe.each(commands)('%s', (command, args) => {
  const run = (cwd: string, n1: string, ...more: string[]) => {
    const nodes = [`malachi@n1=${n1}`, 'malachi@n2=n2', 'malachi@n3=n3'];
    const given = nodes.flatMap((node) => ['--node', node]);
    return malachi([command, ...args, ...given, ...more], { cwd });
  };
  const stderrOf = (...given: Parameters<typeof run>): string => run(...given).stderr;
  const note = (root: string): string =>
    `malachi@n1: no copy was found below ${root}: is this the log directory, and is its volume mounted?\n`;

  test('warns about a log directory that contains no copies', () => {
    const cwd = tempCopy(join(fixtures, 'incident'));
    for (const name of ['empty/shard_0', 'above/data', 'odd\u001b']) {
      mkdirSync(join(cwd, name), { recursive: true });
    }
    for (const root of ['empty', 'above']) {
      expect(stderrOf(cwd, root)).toContain(note(root));
      expect(stderrOf(cwd, root, '--json')).toContain(note(root));
      expect(stderrOf(cwd, root, '--quiet')).not.toContain('no copy');
    }
    expect(stderrOf(cwd, 'odd\u001b')).toContain(note('odd\\u001b'));
  });

  test('does not warn if there is a copy, a sharded copy or a format marker', () => {
    const cwd = tempCopy(join(fixtures, 'incident'));
    mkdirSync(join(cwd, 'sharded', 'shard_1', 'events-r0-s1'), { recursive: true });
    mkdirSync(join(cwd, 'fresh'));
    writeFileSync(join(cwd, 'fresh', 'malachi.format'), 'format=1\n');
    for (const root of ['n1', 'sharded', 'fresh']) {
      expect(stderrOf(cwd, root)).not.toContain('no copy');
    }
  });

  test('rejects a segment directory and a parent of log directories', () => {
    const cwd = realpathSync(tempCopy(join(fixtures, 'incident')));
    mkdirSync(join(cwd, 'sharded', 'shard_1', 'events-r0-s1'), { recursive: true });
    for (const [root, kind, logRoot] of [
      ['n1/orders-r0-s0', 'segment', 'n1'],
      ['sharded/shard_1/events-r0-s1', 'segment', 'sharded'],
    ] as const) {
      const reason = `is a ${kind} directory, not a log directory: expected ${cwd}/${logRoot}`;
      expect(run(cwd, join(cwd, root))).toMatchObject({
        status: 2,
        stderr: `malachi: ${cwd}/${root} ${reason}\n`,
      });
    }
    const reason = `expected the log directory of one node, found log directories in it, such as ${cwd}/n1`;
    expect(run(cwd, cwd)).toMatchObject({ status: 2, stderr: `malachi: ${cwd}: ${reason}\n` });
  });
});

test.each(['settle', 'repair', 'diagnose'])('%s rejects a shard directory', (command) => {
  const cwd = realpathSync(tempCopy(join(fixtures, 'incident')));
  mkdirSync(join(cwd, 'sharded', 'shard_1', 'events-r0-s1'), { recursive: true });
  const root = `${cwd}/sharded/shard_1`;
  const nodes = [`malachi@n1=${root}`, 'malachi@n2=n2'].flatMap((node) => ['--node', node]);
  const { status, stderr } = malachi([command, ...metadata, ...nodes], { cwd });
  const reason = `is a shard directory, not a log directory: expected ${cwd}/sharded`;
  expect({ status, stderr }).toEqual({ status: 2, stderr: `malachi: ${root} ${reason}\n` });
});

test('suggests the log directory using the given path, or the resolved path if necessary', () => {
  const cwd = realpathSync(tempCopy(join(fixtures, 'incident')));
  symlinkSync('n1/orders-r0-s0', join(cwd, 'link'));
  const expectedFor = (from: string, root: string): string =>
    malachi(['compare', '--node', `malachi@n1=${root}`], { cwd: from }).stderr;
  expect(expectedFor(cwd, 'n1/orders-r0-s0/')).toMatch(/: expected n1\n$/);
  expect(expectedFor(cwd, 'link')).toMatch(`: expected ${cwd}/n1\n`);
  expect(expectedFor(join(cwd, 'n1/orders-r0-s0'), '.')).toMatch(`: expected ${cwd}/n1\n`);
});
