// node scripts/build.mjs [--if-stale] [--with-tools]: compiles the library and bundles the CLI into dist.
//
// A build first installs the dependencies if any is missing. An npm hook cannot do that, because
// ignore-scripts=true skips it. --with-tools installs them even if dist is current, as the tests need.
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { isBuildFresh, stamp, STAMP } from './build-stamp.mjs';
import { hasDependencies, installDependencies } from './dependencies.mjs';
import { root } from './source.mjs';

const needsBuild = !process.argv.includes('--if-stale') || !isBuildFresh();
if ((needsBuild || process.argv.includes('--with-tools')) && !hasDependencies()) install();
if (needsBuild) build();

function install() {
  console.error('Installing the dependencies in node_modules...');
  try {
    installDependencies(root);
  } catch {
    fail('"npm ci" failed. Correct the error above, and run the same command again.');
  }
}

function build() {
  console.error('Building malachi...');
  rmSync(`${root}dist`, { recursive: true, force: true });
  try {
    node('node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json');
    node('scripts/bundle.mjs');
  } catch {
    fail(
      'The build failed. If you did not change the source, node_modules may be\n' +
        'incomplete or outdated. Delete that directory, and run "npm run build".',
    );
  }
  writeFileSync(root + STAMP, stamp());
}

function fail(message) {
  console.error(message);
  process.exit(1);
}

function node(...args) {
  execFileSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
}
