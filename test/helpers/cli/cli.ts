import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parse } from 'lossless-json';
import { requireSoundAdvice } from '../printed/check-advice.js';
import { Standby, type CliResult } from './standby.js';
import { requireOwnServer } from './own-server.js';

export const bin = fileURLToPath(new URL('../../../bin/malachi.js', import.meta.url));

/** An environment that contains only PATH. */
export const bareEnvironment = { PATH: process.env['PATH'] ?? '' };

export interface CliOptions {
  readonly cwd?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

let standby: Standby | null = null;

/**
 * Runs the built CLI in a bare environment. Calls in one test file share a child process to avoid
 * the startup cost, unless they set `options.environment`.
 */
export function malachi(args: readonly string[], options: CliOptions = {}): CliResult {
  requireOwnServer(args);
  if (options.environment) return malachiInNewProcess(args, options);
  standby ??= new Standby(bareEnvironment);
  return standby.run(args, options.cwd ?? process.cwd());
}

/** Runs the built CLI in a new process. */
export function malachiInNewProcess(
  args: readonly string[],
  options: CliOptions = {},
): SpawnSyncReturns<string> & CliResult {
  requireOwnServer(args);
  const ran = spawnSync(process.execPath, [bin, ...args], {
    encoding: 'utf8',
    env: { ...bareEnvironment, ...options.environment },
    maxBuffer: 1 << 30,
    ...(options.cwd !== undefined && { cwd: options.cwd }),
  });
  const { cwd = process.cwd(), environment } = options;
  return requireSoundAdvice(args, { ...ran, status: ran.status ?? -1 }, { cwd, environment });
}

/** Parses JSON losslessly: integers outside the safe range become bigints. */
export function parseResult<T>(json: string): T {
  return parse(json, null, (digits) => {
    const value = Number(digits);
    return Number.isInteger(value) && !Number.isSafeInteger(value) ? BigInt(digits) : value;
  }) as T;
}
