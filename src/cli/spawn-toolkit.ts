import { spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { InvalidInputError, StorageError } from '../errors.js';
import { isExecutable } from '../executable.js';
import type { FinishedRun } from '../operations/check/run-case.js';
import type { Context } from './context.js';

/** How many runs of the toolkit a case's run may be nested in: a case may run `check` on other cases. */
const MOST_NESTED = 4;
/** What a run has to clean up once it is asked to end. */
const GRACE_MS = 2000;
const DEPTH_VARIABLE = 'MALACHI_CHECK_DEPTH';
/** The depth of a run that no case has started. */
const OUTERMOST = 0;

/** What starts the toolkit behind Node's executable. */
const entry = isExecutable ? [] : [fileURLToPath(new URL('../../bin/malachi.js', import.meta.url))];

/**
 * Runs a command line of this toolkit in a process of its own, without colour and without input.
 *
 * @param timeoutSeconds it is ended after so long, and the last line of its stderr says so.
 * @throws InvalidInputError if cases that run cases do so without end. @throws StorageError
 */
export async function spawnToolkit(
  context: Context,
  args: readonly string[],
  directory: string,
  timeoutSeconds: number,
): Promise<FinishedRun> {
  const depth = Number(process.env[DEPTH_VARIABLE] ?? OUTERMOST) + 1;
  if (depth > MOST_NESTED) {
    throw new InvalidInputError(
      `${directory}: expected at most ${MOST_NESTED} runs of check inside each other, found more`,
    );
  }
  const startFailure = (error: unknown): StorageError => {
    const { code = 'EIO', message } = error as NodeJS.ErrnoException;
    return new StorageError(
      code,
      directory,
      `${directory}: a process could not be started: ${message}`,
    );
  };
  let release = (): void => undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<FinishedRun>((resolve, reject) => {
      const child = spawn(process.execPath, [...entry, ...args], {
        cwd: directory,
        env: { ...process.env, FORCE_COLOR: '0', [DEPTH_VARIABLE]: String(depth) },
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      child.on('error', (error) => reject(startFailure(error)));
      release = context.onInterrupt(() => child.kill('SIGKILL'));
      const [stdout, stderr] = [collect(child.stdout), collect(child.stderr)];
      timer = setTimeout(() => {
        stderr.push(Buffer.from(`\nit was ended after ${timeoutSeconds} s: see --timeout\n`));
        child.kill('SIGTERM');
        // One that does not hear goes without being asked, and so do the pipes that others may hold open.
        timer = setTimeout(() => {
          child.kill('SIGKILL');
          child.stdout.destroy();
          child.stderr.destroy();
        }, GRACE_MS);
      }, timeoutSeconds * 1000);
      child.on('close', (exitCode) =>
        resolve({ exitCode, stdout: textOf(stdout), stderr: textOf(stderr) }),
      );
    });
  } catch (error) {
    throw error instanceof StorageError ? error : startFailure(error);
  } finally {
    clearTimeout(timer);
    release();
  }
}

/** @param stream there is none where the process could not be started for want of descriptors. */
function collect(stream: Readable | null | undefined): Buffer[] {
  const pieces: Buffer[] = [];
  stream?.on('data', (piece: Buffer) => pieces.push(piece));
  return pieces;
}

function textOf(pieces: readonly Buffer[]): string {
  return Buffer.concat(pieces).toString('utf8');
}
