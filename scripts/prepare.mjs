// The npm `prepare` hook, which an installation runs twice. If dev dependencies are missing
// (NODE_ENV=production, or a global install from a fresh clone), it builds in a temporary copy.
import { cpSync, existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isBuildFresh } from './build-stamp.mjs';
import { hasDependencies, installDependencies, npm } from './dependencies.mjs';
import { root } from './source.mjs';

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

try {
  if (hasDependencies()) npm(root, 'run', 'build');
  else buildElsewhere();
} catch {
  console.error('malachi-kit could not be built. In a checkout, run: npm run build');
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
    installDependencies(work);
    npm(work, 'run', 'build');
    rmSync(join(root, 'dist'), { recursive: true, force: true });
    cpSync(join(work, 'dist'), join(root, 'dist'), { recursive: true });
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}
