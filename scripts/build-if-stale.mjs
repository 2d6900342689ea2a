// Rebuilds only if a source file is newer than the build, to avoid building twice after an install.
import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const changedAt = (path) => statSync(`${root}${path}`, { throwIfNoEntry: false })?.mtimeMs ?? 0;
const sources = ['src', 'scripts', 'schemas'].flatMap((folder) => [
  folder,
  ...readdirSync(`${root}${folder}`, { recursive: true }).map((name) => `${folder}/${name}`),
]);
const changes = ['package.json', 'tsconfig.json', 'tsconfig.build.json', ...sources].map(changedAt);
// The last file that a build writes.
if (changedAt('dist/build.json') <= Math.max(...changes)) {
  execFileSync('npm', ['run', 'build'], { cwd: root, stdio: 'inherit' });
}
