import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { requireSoundAdviceOfLine } from '../printed/check-advice.js';
import { bareEnvironment, bin, malachi } from './cli.js';
import type { CliResult } from './standby.js';

/** Extracts the suggested commands from the output, where each has its own line. */
export function suggestedCommands(text: string): string[] {
  return [
    ...text.matchAll(/^ +(?:Next: )?((?:malachi|mv|sh -c (?:'|"\$\(printf ')test) .*)$/gm),
  ].map(([, line = '']) => line);
}

/** Matches warnings about unrelated processes on the test machine. */
const MACHINE_NOTE = /^Process \d+ .*\n/gm;

/** Runs a command line in bash. */
export function inShell(line: string, cwd: string): SpawnSyncReturns<string> {
  const script = `malachi() { '${process.execPath}' '${bin}' "$@"; }\n${line}\n`;
  const options = { cwd, encoding: 'utf8', env: bareEnvironment } as const;
  const ran = spawnSync('bash', ['--norc', '-c', script], options);
  requireSoundAdviceOfLine(line, ran, { cwd });
  return { ...ran, stderr: ran.stderr.replace(MACHINE_NOTE, '') };
}

/**
 * Lets bash parse a command line, then runs malachi with the resulting arguments. Redirections and
 * pipes do not apply to malachi's output. Other programs run directly in bash.
 */
export function runCommandLine(line: string, cwd: string): CliResult {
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

/** Runs a bash script with pipefail. `"$0" "$1"` invokes malachi, and `args` start at `$2`. */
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

/** Splits a printed command line into its arguments, as bash does. */
export function wordsOf(line: string): string[] {
  const { stdout } = shell(`for word in ${line}; do printf '%s\\0' "$word"; done`);
  return stdout.split('\0').slice(0, -1);
}
