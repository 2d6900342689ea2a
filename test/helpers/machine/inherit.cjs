// Applies preload.cjs to this process, and to its children whichever environment a test gives them.
const childProcess = require('node:child_process');
const { realpathSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { promisify } = require('node:util');
require('./preload.cjs');

// Commands print real paths, and on macOS the temporary directory is behind a link.
process.env.TMPDIR = realpathSync(tmpdir());

const PRELOAD = `--require ${JSON.stringify(require.resolve('./preload.cjs'))}`;
const { TEST_PLATFORM, TEST_PROCESS } = process.env;

function withPreload(env) {
  const NODE_OPTIONS = `${PRELOAD} ${env.NODE_OPTIONS ?? ''}`;
  return { TEST_PLATFORM, TEST_PROCESS, ...env, NODE_OPTIONS };
}

/** Another user may be unable to read the preload. An empty TEST_PROCESS asks for the real machine. */
function adapted(options) {
  if (options?.uid !== undefined || options?.env?.TEST_PROCESS === '')
    return { ...options, env: { ...(options.env ?? process.env), NODE_OPTIONS: undefined } };
  return options?.env ? { ...options, env: withPreload(options.env) } : options;
}

function inheriting(start) {
  return (...args) => start(...args.map(adapted));
}

process.env.NODE_OPTIONS = withPreload(process.env).NODE_OPTIONS;
for (const name of ['exec', 'execFile', 'execFileSync', 'execSync', 'spawn', 'spawnSync']) {
  const start = childProcess[name];
  childProcess[name] = inheriting(start);
  if (start[promisify.custom])
    childProcess[name][promisify.custom] = inheriting(start[promisify.custom]);
}
require('node:module').syncBuiltinESMExports();
