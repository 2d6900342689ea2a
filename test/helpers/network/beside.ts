import { spawn } from 'node:child_process';
import { onTestFinished } from 'vitest';
import { bareEnvironment, bin } from '../cli/cli.js';
import { requireOwnServer } from '../cli/own-server.js';
import type { CliResult } from '../cli/standby.js';

/** A CLI process that runs asynchronously, so that a server in the test can respond to it. */
export interface Running {
  readonly ended: Promise<CliResult>;
  stop(signal: NodeJS.Signals): void;
}

export interface BesideOptions {
  readonly cwd: string;
  readonly input?: string | Uint8Array;
  readonly environment?: Readonly<Record<string, string>>;
}

export function start(
  args: readonly string[],
  { cwd, input = '', environment }: BesideOptions,
): Running {
  requireOwnServer(args);
  const child = spawn(process.execPath, [bin, ...args], {
    cwd,
    env: { ...bareEnvironment, ...environment },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const reported = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => (reported[name] += text));
  }
  child.stdin.end(input);
  const ended = new Promise<CliResult>((resolve) => {
    child.once('close', (status) => resolve({ status: status ?? -1, ...reported }));
  });
  return { ended, stop: (signal) => void child.kill(signal) };
}

/** A prompt to wait for and the input to type in response. */
export type Reply = readonly [prompt: string, typed: string];

/** Runs a script with `malachi` available, answers its prompts and returns its output. */
export async function runScriptAsync(
  script: string,
  cwd: string,
  replies: readonly Reply[] = [],
  program: readonly string[] = ['bash', '--norc', '-ec'],
): Promise<{ readonly status: number; readonly text: string }> {
  const [command = '', ...args] = program;
  const whole = `malachi() { '${process.execPath}' '${bin}' "$@"; }\n${script}`;
  const env = { ...bareEnvironment, TERM: 'dumb', SHELL: '/bin/bash' };
  const child = spawn(command, [...args, whole, '/dev/null'], { cwd, env });
  onTestFinished(() => void child.kill('SIGKILL'));
  let text = '';
  const due = [...replies];
  const recordProgress = (piece: Buffer): void => {
    text += String(piece);
    if (due[0] && text.endsWith(due[0][0])) child.stdin.write(due.shift()?.[1]);
  };
  child.stdout.on('data', recordProgress);
  child.stderr.on('data', recordProgress);
  for (const [, typed] of due[0]?.[0] === '' ? due.splice(0) : []) child.stdin.write(typed);
  if (due.length === 0) child.stdin.end();
  const status = await new Promise<number | null>((resolve) => child.once('close', resolve));
  return { status: status ?? -1, text: text.replaceAll('\r', '') };
}

export function malachiAsync(args: readonly string[], options: BesideOptions): Promise<CliResult> {
  return start(args, options).ended;
}
