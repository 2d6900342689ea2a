import { createRequire } from 'node:module';
import { isAbsolute, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { mapPreloads, type PreloadKind } from '../basics/node-options.js';
import { isExecutable } from '../executable.js';
import { childProcess } from './interpreter.js';

/**
 * Returns this process's `NODE_OPTIONS` in a form that works in any directory: in `/ci`,
 * `--require ./trace.cjs` becomes `--require "/ci/trace.cjs"`.
 *
 * Starting a child here and changing its directory later is not enough, because each of its worker
 * threads and child processes resolves the preloads again.
 */
export function absoluteNodeOptions(): string | undefined {
  const options = process.env['NODE_OPTIONS'];
  // The single executable ignores the variable.
  return options === undefined || isExecutable ? options : mapPreloads(options, resolvePreload);
}

function resolvePreload(specifier: string, kind: PreloadKind): string {
  if (isAbsolute(specifier) || URL.canParse(specifier)) return specifier;
  try {
    const parent = pathToFileURL(resolve('[preload]'));
    if (kind === 'require') return createRequire(parent).resolve(specifier);
    return /^\.\.?\//.test(specifier) ? new URL(specifier, parent).href : resolveImport(specifier);
  } catch {
    // If the child cannot find the preload either, Node.js explains why on its stderr.
    return specifier;
  }
}

/** Responds on descriptor 3 and exits, because a preload may print or keep the process alive. */
const RESOLVE_IMPORT = `
import { writeSync } from 'node:fs';
writeSync(3, import.meta.resolve(process.argv[1]));
process.exit();`;
const RESOLVE_TIMEOUT_MS = 60_000;

/**
 * Node.js has no stable API that resolves an import from another directory, so a new process does
 * it. That process inherits `NODE_OPTIONS`, whose conditions and loaders affect the result.
 */
function resolveImport(specifier: string): string {
  const { output } = childProcess().spawnSync(
    process.execPath,
    ['--input-type=module', '--eval', RESOLVE_IMPORT, specifier],
    {
      stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
      encoding: 'utf8',
      timeout: RESOLVE_TIMEOUT_MS,
      killSignal: 'SIGKILL',
    },
  );
  return output[3] || specifier;
}
