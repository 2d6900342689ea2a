// node scripts/build.mjs [--if-stale]: compiles the library and bundles the CLI into dist. Installs
// the dependencies first if any is missing. An npm hook cannot do that: ignore-scripts=true skips it.
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { isBuildFresh, stamp, STAMP } from './build-stamp.mjs';
import { hasDependencies, installDependencies } from './dependencies.mjs';
import { root } from './source.mjs';

/** A larger young generation saves a fifth of the bundler's time. */
const BUNDLER_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=128'];

if (!hasDependencies()) {
  console.error('Installing the dependencies in node_modules...');
  try {
    installDependencies(root);
  } catch {
    console.error('"npm ci" failed. Correct the error above, and run the same command again.');
    process.exit(1);
  }
}

if (!process.argv.includes('--if-stale') || !isBuildFresh()) {
  console.error('Building malachi...');
  rmSync(`${root}dist`, { recursive: true, force: true });
  node('node_modules/typescript-native/bin/tsc', '-p', 'tsconfig.build.json');
  node(...BUNDLER_FLAGS, 'scripts/bundle.mjs');
  writeFileSync(root + STAMP, stamp());
}

function node(...args) {
  execFileSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
}
