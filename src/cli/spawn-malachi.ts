import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { startTimer, type Timer } from '../basics/timer.js';
import { CONFINEMENT_VARIABLE } from '../disk/confined-disk.js';
import { COMPLETION_FD, COMPLETION_VARIABLE } from '../disk/run-completion.js';
import { InvalidInputError, StorageError } from '../errors.js';
import { isExecutable } from '../executable.js';
import type { ConfinedRun, ProcessResult } from '../operations/check/run-case.js';
import type { Context } from './context.js';

/** Recursion limit, because a case may itself run `check`. */
const MAX_DEPTH = 4;
/** Time allowed for cleanup between SIGTERM and SIGKILL. */
const GRACE_MS = 2000;
const DEPTH_VARIABLE = 'MALACHI_CHECK_DEPTH';
/** The depth of a run that was not started by `check`. */
const OUTERMOST = 0;

/** Variables that change results. The others are inherited, because ssh and its like need them. */
const SETTING = /^(MALACHI_.*|SUDO_USER|TZ|LANG|LANGUAGE|LC_.*)$/;

/** The script argument for Node. The single executable needs none. */
const entry = isExecutable ? [] : [fileURLToPath(new URL('../../bin/malachi.js', import.meta.url))];

/**
 * Runs `malachi` in a child process, without color, stdin or the caller's settings.
 *
 * @param timeoutSeconds after this time the child is terminated and a note is added to its stderr.
 * @param nodeOptions the child's `NODE_OPTIONS`.
 * @throws InvalidInputError if `check` runs are nested too deeply.
 * @throws StorageError if the process cannot be started.
 */
export async function spawnMalachi(
  context: Context,
  { args, directory, temporary, clusterFile }: ConfinedRun,
  timeoutSeconds: number,
  nodeOptions: string | undefined,
): Promise<ProcessResult> {
  const depth = Number(process.env[DEPTH_VARIABLE] ?? OUTERMOST) + 1;
  if (depth > MAX_DEPTH) {
    throw new InvalidInputError(
      `${directory}: expected at most ${MAX_DEPTH} nested runs of check, found more`,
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
  let timer: Timer | undefined;
  try {
    return await new Promise<ProcessResult>((resolve, reject) => {
      const child = spawn(process.execPath, [...entry, ...args], {
        cwd: directory,
        env: {
          ...Object.fromEntries(
            Object.entries(process.env).filter(([name]) => !SETTING.test(name)),
          ),
          ...(clusterFile !== null && { MALACHI_CLUSTER: clusterFile }),
          FORCE_COLOR: '0',
          NODE_OPTIONS: nodeOptions,
          [COMPLETION_VARIABLE]: '1',
          [DEPTH_VARIABLE]: String(depth),
          ...(temporary === null
            ? { [CONFINEMENT_VARIABLE]: '' }
            : { [CONFINEMENT_VARIABLE]: temporary, TMPDIR: temporary }),
        },
        stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      }) as ChildProcessByStdio<null, Readable, Readable>;
      child.on('error', (error) => reject(startFailure(error)));
      const completion = collect(child.stdio?.[COMPLETION_FD] as Readable | undefined);
      release = context.onInterrupt(() => child.kill('SIGKILL'));
      const [stdout, stderr] = [collect(child.stdout), collect(child.stderr)];
      timer = startTimer(() => {
        stderr.push(Buffer.from(`\ntimed out after ${timeoutSeconds} s: see --timeout\n`));
        child.kill('SIGTERM');
        // Kill a child that ignores SIGTERM, and close the pipes, which its children may keep open.
        timer = startTimer(() => {
          child.kill('SIGKILL');
          for (const pipe of child.stdio) pipe?.destroy();
        }, GRACE_MS);
      }, timeoutSeconds * 1000);
      child.on('close', (exitCode) =>
        resolve({
          exitCode,
          isFinished: textOf(completion) === String(exitCode),
          stdout: textOf(stdout),
          stderr: textOf(stderr),
        }),
      );
    });
  } catch (error) {
    throw error instanceof StorageError ? error : startFailure(error);
  } finally {
    timer?.cancel();
    release();
  }
}

/** @param stream absent if the spawn failed because file descriptors ran out. */
function collect(stream: Readable | null | undefined): Buffer[] {
  const chunks: Buffer[] = [];
  stream?.on('data', (chunk: Buffer) => chunks.push(chunk));
  return chunks;
}

function textOf(chunks: readonly Buffer[]): string {
  return Buffer.concat(chunks).toString('utf8');
}
