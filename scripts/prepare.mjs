// The npm `prepare` hook, which an installation runs twice. If dev dependencies are missing
// (NODE_ENV=production, or a global install from a fresh clone), it builds in a temporary copy.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isBuildFresh } from './build-stamp.mjs';
import { root } from './source.mjs';

const TOOLS = ['typescript-native', 'vite'];
/** Generated directories, which are excluded from the temporary copy. */
const LEFT_OUT = new Set(['node_modules', 'dist', 'out']);

if (isLinkedGitCheckout()) {
  console.error(
    [
      'npm would link malachi-kit to a temporary checkout, and then delete the',
      'checkout. To install from a git URL, add --install-links:',
      '  npm install --global --allow-git=all --install-links GIT_URL',
    ].join('\n'),
  );
  process.exit(1);
}

if (isBuildFresh()) process.exit(0);

const has = (tool) => existsSync(join(root, 'node_modules', tool, 'package.json'));
try {
  if (TOOLS.every(has)) npm(root, 'run', 'build');
  else buildElsewhere();
} catch {
  console.error('malachi-kit could not be built. Type: npm ci --include=dev');
  process.exitCode = 1;
}

/**
 * Detects an npm bug. To prepare a git dependency, npm runs `npm install` in a temporary checkout,
 * with `_PACOTE_NO_PREPARE_` set. That process inherits `--global`, so it replaces the installation
 * in progress with a link to the checkout. npm would then exit 0 and leave the link dangling.
 */
function isLinkedGitCheckout() {
  const { _PACOTE_NO_PREPARE_: gitUrls, npm_config_global_prefix: prefix } = process.env;
  if (!gitUrls || !prefix) return false;
  const installed = join(prefix, 'lib', 'node_modules', 'malachi-kit');
  return existsSync(installed) && realpathSync(installed) === realpathSync(root);
}

function buildElsewhere() {
  const work = mkdtempSync(join(tmpdir(), 'malachi-build-'));
  try {
    cpSync(root, work, { recursive: true, filter: (path) => !LEFT_OUT.has(basename(path)) });
    npm(work, 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund');
    npm(work, 'run', 'build');
    rmSync(join(root, 'dist'), { recursive: true, force: true });
    cpSync(join(work, 'dist'), join(root, 'dist'), { recursive: true });
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Runs npm without the settings inherited from the parent npm process. */
function npm(cwd, ...args) {
  const set =
    /^(NODE_ENV|npm_config_(global|omit|production|only|location|prefix|local_prefix|dry_run|install_links))$/i;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !set.test(name)));
  execFileSync('npm', args, { cwd, env, stdio: 'inherit' });
}
