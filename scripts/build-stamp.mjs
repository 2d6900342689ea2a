import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { commit, root } from './source.mjs';

/** The last file that a build writes. */
export const STAMP = 'dist/build.json';
const INPUT_FILES = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];
const INPUT_DIRECTORIES = ['src', 'scripts', 'schemas'];

export function isBuildFresh() {
  return existsSync(root + STAMP) && readFileSync(root + STAMP, 'utf8') === stamp();
}

/**
 * Identifies a build by the contents of its inputs and outputs. Modification times would miss a
 * deleted output, and a source file that was restored together with its old time.
 */
export function stamp() {
  const hash = createHash('sha256');
  const paths = [...INPUT_FILES, ...[...INPUT_DIRECTORIES, 'dist'].flatMap(pathsBelow)];
  for (const path of paths.filter(isBuildFile).sort()) {
    const content = readFileSync(root + path);
    hash.update(`${path} ${content.length}\n`).update(content);
  }
  return `${JSON.stringify({ commit: commit(), digest: hash.digest('hex') })}\n`;
}

function pathsBelow(directory) {
  if (!existsSync(root + directory)) return [];
  return readdirSync(root + directory, { recursive: true }).map((name) => `${directory}/${name}`);
}

function isBuildFile(path) {
  // The deployment checks leave Python's caches in scripts/.
  if (path === STAMP || path.includes('__pycache__')) return false;
  return statSync(root + path, { throwIfNoEntry: false })?.isFile();
}
