import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDirectory } from '../disk/temp.js';
import { bareEnvironment, bin } from './cli.js';

/** Quotes a word for the shell. */
function quote(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

/**
 * Runs the CLI with a pseudo-terminal for prompts and captures stdout separately.
 *
 * @param typed the keyboard input.
 * @param showsStdout send stdout to the terminal too.
 * @param inShell builds the shell line around the command.
 */
export function onTerminal(
  args: readonly string[],
  typed: string,
  cwd: string,
  showsStdout = false,
  inShell = (command: string): string => command,
): { status: number | null; terminal: string; stdout: string } {
  const out = join(tempDirectory(), 'stdout');
  const redirection = showsStdout ? '' : ` > ${quote(out)}`;
  const line = `stty cols 80; ${inShell([process.execPath, bin, ...args].map(quote).join(' ') + redirection)}`;
  const run = spawnSync('script', ['-qec', line, '/dev/null'], {
    encoding: 'utf8',
    input: typed,
    cwd,
    env: { ...bareEnvironment, TERM: 'dumb', SHELL: '/bin/sh' },
  });
  if (run.error) throw run.error;
  return {
    status: run.status,
    terminal: run.stdout.replaceAll('\r', ''),
    stdout: showsStdout ? '' : readFileSync(out, 'utf8'),
  };
}
