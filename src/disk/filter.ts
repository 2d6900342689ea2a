import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { childProcess } from './interpreter.js';

export interface FilterExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stderr: string;
}

/**
 * Pipes `input` through a program and yields its output. An error of `input` is rethrown.
 * @returns `null` if the program cannot be run, in which case `input` is not consumed.
 */
export function runFilter(
  [program, ...args]: readonly [string, ...string[]],
  input: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer, FilterExit> | null {
  // Detached, so that a signal from the terminal does not look like a failure of the program.
  const options = { env: { PATH: process.env['PATH'] }, detached: true };
  const child = childProcess().spawn(program, args, options);
  // A failed spawn is detected by the missing PID.
  child.on('error', () => undefined);
  return child.pid === undefined ? null : outputOf(child, input);
}

async function* outputOf(
  child: ChildProcessWithoutNullStreams,
  input: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer, FilterExit> {
  const inputErrors: unknown[] = [];
  async function* guardedInput(): AsyncGenerator<Buffer, void> {
    try {
      yield* input;
    } catch (error) {
      inputErrors.push(error);
    }
  }
  const stderr = text(child.stderr);
  const closed = new Promise((resolve) => child.once('close', resolve));
  // A write fails only if the program has exited, and its exit status gives the reason.
  const written = pipeline(guardedInput(), child.stdin).catch(() => undefined);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    await closed;
  } finally {
    child.kill();
    await written;
  }
  if (inputErrors.length > 0) throw inputErrors[0];
  return { code: child.exitCode, signal: child.signalCode, stderr: await stderr };
}
