import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { bareEnvironment, bin, malachi } from './cli.js';
import type { Ran } from './standby.js';

/** The command lines that an answer proposes, each on a line of its own. */
export function proposedLines(text: string): string[] {
  return [...text.matchAll(/^ +(?:Next: |To undo: )?((?:malachi|mv) .*)$/gm)].map(
    ([, line = '']) => line,
  );
}

/** A note about the machine that it runs on. */
const MACHINE_NOTE = /^Process \d+ .*\n/gm;

/** Runs a command line as a real shell reads it. */
export function inShell(line: string, cwd: string): SpawnSyncReturns<string> {
  const script = `malachi() { '${process.execPath}' '${bin}' "$@"; }\n${line}\n`;
  const options = { cwd, encoding: 'utf8', env: bareEnvironment } as const;
  const ran = spawnSync('bash', ['--norc', '-c', script], options);
  return { ...ran, stderr: ran.stderr.replace(MACHINE_NOTE, '') };
}

/**
 * Runs a command line of the toolkit, or another, with the words that a real shell makes of it. What the line itself
 * does with the answer, such as `>`, is not done.
 */
export function asTyped(line: string, cwd: string): Ran {
  const script = `malachi() { printf '%s\\0' "$@" >&3; }\n${line}\n`;
  const { status, output } = spawnSync('bash', ['--norc', '-c', script], {
    cwd,
    encoding: 'utf8',
    env: bareEnvironment,
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
  });
  const [, stdout, stderr, words] = output.map((text) => text ?? '');
  if (!words) return { status: status ?? -1, stdout: stdout ?? '', stderr: stderr ?? '' };
  const ran = malachi(words.split('\0').slice(0, -1), { cwd });
  return { ...ran, stderr: ran.stderr.replace(MACHINE_NOTE, '') };
}

/** Runs a script in which `"$0" "$1"` is the toolkit, and `$2` and so on are these words. A part of a pipe that fails counts. */
export function shell(script: string, ...args: string[]) {
  return spawnSync(
    'bash',
    ['--norc', '-o', 'pipefail', '-c', script, process.execPath, bin, ...args],
    {
      encoding: 'utf8',
      env: bareEnvironment,
      maxBuffer: 1 << 28,
    },
  );
}
