// Rebuilds only if a source file or the commit is newer than the build, to avoid building twice after an install.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { commit, root } from './source.mjs';

const changedAt = (path) => statSync(`${root}${path}`, { throwIfNoEntry: false })?.mtimeMs ?? 0;
const sources = ['src', 'scripts', 'schemas'].flatMap((folder) => [
  folder,
  ...readdirSync(`${root}${folder}`, { recursive: true }).map((name) => `${folder}/${name}`),
]);
const changes = [
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsconfig.build.json',
  ...sources,
].map(changedAt);
// The last file that a build writes.
const STAMP = 'dist/build.json';
if (
  changedAt(STAMP) <= Math.max(...changes) ||
  JSON.parse(readFileSync(root + STAMP, 'utf8')).commit !== commit()
) {
  execFileSync('npm', ['run', 'build'], { cwd: root, stdio: 'inherit' });
}
