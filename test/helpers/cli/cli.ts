import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parse } from 'lossless-json';
import { Standby, type Ran } from './standby.js';
import { requireOwnServer } from './own-server.js';

export const bin = fileURLToPath(new URL('../../../bin/malachi.js', import.meta.url));

/** An environment with nothing in it but where programs are. */
export const bareEnvironment = { PATH: process.env['PATH'] ?? '' };

export interface CliOptions {
  readonly cwd?: string;
  readonly environment?: Readonly<Record<string, string>>;
}

let standby: Standby | null = null;

/**
 * Runs a command line as built, in a bare environment: in a process that stands by for those of a test file, because to
 * start one for each would take most of the time.
 */
export function malachi(args: readonly string[], options: CliOptions = {}): Ran {
  requireOwnServer(args);
  if (options.environment) return malachiAlone(args, options);
  standby ??= new Standby(bareEnvironment);
  return standby.run(args, options.cwd ?? process.cwd());
}

/** Runs the real command line in a process of its own. */
export function malachiAlone(
  args: readonly string[],
  options: CliOptions = {},
): SpawnSyncReturns<string> & Ran {
  requireOwnServer(args);
  const ran = spawnSync(process.execPath, [bin, ...args], {
    encoding: 'utf8',
    env: { ...bareEnvironment, ...options.environment },
    maxBuffer: 1 << 30,
    ...(options.cwd !== undefined && { cwd: options.cwd }),
  });
  return { ...ran, status: ran.status ?? -1 };
}

/** Parses an answer losslessly: integers that a double cannot hold become bigints. */
export function parseAnswer<T>(json: string): T {
  return parse(json, null, (digits) => {
    const value = Number(digits);
    return Number.isInteger(value) && !Number.isSafeInteger(value) ? BigInt(digits) : value;
  }) as T;
}
