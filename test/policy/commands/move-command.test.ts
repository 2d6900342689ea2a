/* Runs each form of a printed move twice, and recreates the source in between, as a node does. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { renderCommand, type Command } from '../../../src/policy/commands/command-call.js';
import { moveArgv, type Move } from '../../../src/policy/commands/move-command.js';
import { copyAsideCommands } from '../../../src/policy/advice/steps/backups.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

function scratch() {
  const cwd = tempDirectory();
  return {
    at: (path: string): string => join(cwd, path),
    write: (path: string, text: string): void => {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text);
    },
    run: (...commands: Command[]) =>
      spawnSync('sh', ['-c', commands.map(renderCommand).join(' && ')], { cwd }).status,
  };
}

const CASES: [what: string, move: Move, file: string, moved: string][] = [
  ['a rename', { sources: ['a'], destination: 'b' }, 'a/f', 'b/f'],
  ['a rename of odd names', { sources: ["-a'\n"], destination: '!' }, "-a'\n/f", '!/f'],
  ['a move into a directory', { sources: ['a'], destination: 'kept/' }, 'a/f', 'kept/a/f'],
  ['the rename of a file', { sources: ['f'], destination: 'g', isReplaceable: true }, 'f', 'g'],
  [
    'the move of a file',
    { sources: ['f'], destination: 'kept/', isReplaceable: true },
    'f',
    'kept/f',
  ],
];

describe.each([...new Set([process.platform, 'darwin'])])('as printed on %s', (platform) => {
  test.each(CASES)('%s fails the second time, and changes nothing', (_, move, file, moved) => {
    const { at, write, run } = scratch();
    mkdirSync(at('kept'));
    write(file, 'old');
    expect(run(moveArgv(move, platform))).toBe(0);
    expect(existsSync(at(file))).toBe(false);

    write(file, 'new');
    expect(run(moveArgv(move, platform))).toBe(1);
    expect([file, moved].map((path) => readFileSync(at(path), 'utf8'))).toEqual(['new', 'old']);
  });
});

test('a rename uses -T only on Linux', () => {
  const move = { sources: ['a'], destination: 'b' };
  expect(moveArgv(move, 'linux')).toEqual(['mv', '-T', 'a', 'b']);
  expect(moveArgv(move, 'darwin')).toEqual(['sh', '-c', 'test ! -e b && mv a b']);
});

test('a copy that the node has fetched does not replace the empty one that was set aside', () => {
  const { at, write, run } = scratch();
  const copy = { node: 'n1', directory: 'log/t-r0-s0', status: 'empty' } as const;
  const commands = copyAsideCommands([{ copy }], { outside: '.', run: 'T' }, 'move');
  mkdirSync(at(copy.directory), { recursive: true });
  expect(run(...commands)).toBe(0);

  write(`${copy.directory}/0.log`, 'records');
  expect(run(...commands)).toBe(1);
  expect(readdirSync(at(copy.directory))).toEqual(['0.log']);
});
