// node scripts/build.mjs [--if-stale]: compiles the library and bundles the CLI into dist.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { commit, root } from './source.mjs';

/** The last file that a build writes. */
const STAMP = 'dist/build.json';
const INPUT_FILES = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];
const INPUT_DIRECTORIES = ['src', 'scripts', 'schemas'];
/** A larger young generation saves a fifth of the bundler's time. */
const BUNDLER_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=128'];

const isFresh = () => existsSync(root + STAMP) && readFileSync(root + STAMP, 'utf8') === stamp();

if (!process.argv.includes('--if-stale') || !isFresh()) {
  rmSync(`${root}dist`, { recursive: true, force: true });
  node('node_modules/typescript-native/bin/tsc', '-p', 'tsconfig.build.json');
  node(...BUNDLER_FLAGS, 'scripts/bundle.mjs');
  writeFileSync(root + STAMP, stamp());
}

/**
 * Identifies a build by the contents of its inputs and outputs. Modification times would miss a
 * deleted output, and a source file that was restored together with its old time.
 */
function stamp() {
  const hash = createHash('sha256');
  const paths = [...INPUT_FILES, ...[...INPUT_DIRECTORIES, 'dist'].flatMap(pathsBelow)];
  for (const path of paths.filter(isBuildFile).sort()) {
    const content = readFileSync(root + path);
    hash.update(`${path} ${content.length}\n`).update(content);
  }
  return `${JSON.stringify({ commit: commit(), digest: hash.digest('hex') })}\n`;
}

function pathsBelow(directory) {
  return readdirSync(root + directory, { recursive: true }).map((name) => `${directory}/${name}`);
}

function isBuildFile(path) {
  // The deployment checks leave Python's caches in scripts/.
  if (path === STAMP || path.includes('__pycache__')) return false;
  return statSync(root + path, { throwIfNoEntry: false })?.isFile();
}

function node(...args) {
  execFileSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
}
