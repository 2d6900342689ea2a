import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { commandGroups } from '../../../src/cli/command-table.js';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const listed = Object.values(commandGroups).flatMap((group) => Object.keys(group));
const scriptFor = (shell: string): string => malachi(['completion', shell]).stdout;
const bashScript = scriptFor('bash');

/** Returns bash's completions for the last word. Split `words` at `=` too, as bash does. */
function complete(words: readonly string[], cwd = tempDirectory()): string[] {
  const list = words.map((word) => `'${word}'`).join(' ');
  const program = `COMP_WORDS=(malachi ${list}); COMP_CWORD=${words.length}; _malachi
    for word in "\${COMPREPLY[@]}"; do printf '%s\\n' "$word"; done`;
  const input = `${bashScript}\n${program}`;
  const { stdout, stderr, status } = spawnSync('bash', ['--norc', '-s'], {
    input,
    cwd,
    encoding: 'utf8',
  });
  // compopt prints an error outside an interactive completion, which must not reach stderr.
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  return stdout
    .split('\n')
    .filter((line) => line !== '')
    .sort();
}

function tree(): string {
  const directory = tempDirectory();
  mkdirSync(join(directory, 'data one'));
  mkdirSync(join(directory, 'data two'));
  writeFileSync(join(directory, 'data.json'), '');
  return directory;
}

describe('bash', () => {
  test('completes every command', () => {
    for (const name of listed) expect(complete([''])).toContain(name);
    expect(complete(['ag'])).toEqual([]);
    expect(complete(['insp'])).toEqual(['inspect']);
    expect(complete(['help', 'insp'])).toEqual(['inspect']);
  });

  test('completes exactly the flags in the help of each command', () => {
    for (const name of listed) {
      const help = malachi([name, '--help']).stdout.split('\nExamples:')[0] ?? '';
      const flags = [...help.matchAll(/^ {2}(?:-\w, )?(--[a-z-]+)/gm)].map(([, flag]) => flag);
      expect(complete([name, '--'])).toEqual([...new Set(flags)].sort());
    }
    expect(complete(['inspect', 'x', '--pre'])).toEqual(['--prealloc-bytes']);
  });

  test('completes paths with spaces as arguments and as option values', () => {
    const cwd = tree();
    expect(complete(['inspect', 'da'], cwd)).toEqual(['data one', 'data two', 'data.json']);
    expect(complete(['check', 'da'], cwd)).toEqual(['data one', 'data two']);
    expect(complete(['fixture', 'x', '--out', 'da'], cwd)).toEqual(['data one', 'data two']);
    expect(complete(['fixture', 'x', '--out', '=', 'da'], cwd)).toEqual(['data one', 'data two']);
    expect(complete(['fixture', 'x', '--out', '='], cwd)).toHaveLength(2);
  });

  test('completes a log directory after --node NAME=', () => {
    const cwd = tree();
    for (const before of [['--node'], ['--node', '=']]) {
      const words = ['compare', '--json', ...before, 'malachi@n1', '=', 'da'];
      expect(complete(words, cwd)).toEqual(['data one', 'data two']);
    }
  });

  test('completes the action of quarantine, then a directory', () => {
    expect(complete(['quarantine', ''], tree())).toEqual(['list', 'prune']);
    expect(complete(['quarantine', 'list', 'da'], tree())).toEqual(['data one', 'data two']);
  });

  test('completes fixed choices and offers nothing for a number', () => {
    expect(complete(['completion', ''])).toEqual(['bash', 'fish', 'zsh']);
    expect(complete(['explain', 'orphan'])).toContain('orphaned_fence');
    expect(complete(['inspect', '--prealloc-bytes', ''], tree())).toEqual([]);
  });
});

describe.each(['bash', 'zsh', 'fish'])('%s', (shell) => {
  const script = scriptFor(shell);

  test('includes every command and its flags', () => {
    for (const name of listed) expect(script).toContain(name);
    for (const flag of ['prealloc-bytes', 'metadata', 'junit']) expect(script).toContain(flag);
  });

  test('passes the syntax check of the shell, if installed', ({ annotate }) => {
    const path = join(tempDirectory(), 'script');
    writeFileSync(path, script);
    const { status, stderr, error } = spawnSync(shell, ['-n', path], { encoding: 'utf8' });
    if (error && 'code' in error && error.code === 'ENOENT') {
      expect(shell).not.toBe('bash');
      return annotate(`${shell} is not installed: the syntax of its script was not checked`);
    }
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    return undefined;
  });
});

test('exits 0 for a supported shell and 2 for an unknown shell', () => {
  expect(malachi(['completion', 'bash']).status).toBe(0);
  const { status, stdout, stderr } = malachi(['completion', 'csh']);
  expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
  expect(stderr).toMatch(/^malachi: .*bash, zsh, fish.*\n$/);
});

test('accepts global flags without changing the script', () => {
  for (const flag of ['--quiet', '-q', '--no-color']) {
    const { status, stdout } = malachi(['completion', 'bash', flag]);
    expect(status).toBe(0);
    expect(stdout === bashScript).toBe(true);
  }
});
