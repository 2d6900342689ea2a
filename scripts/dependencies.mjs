// Installs the dependencies of a checkout, whatever the user's npm settings omit or skip.
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { manifest, root } from './source.mjs';

/** Settings of a parent npm process that would redirect or restrict an installation. */
const PARENT_SETTINGS =
  /^(NODE_ENV|npm_config_(global|omit|production|only|location|prefix|local_prefix|dry_run|install_links))$/i;

/** Ignores versions, so that a build never replaces packages that the user chose. */
export function hasDependencies() {
  const names = Object.keys({ ...manifest.dependencies, ...manifest.devDependencies });
  return names.every((name) => existsSync(`${root}node_modules/${name}/package.json`));
}

/** The binaries of the compiler and the bundler are optional dependencies. None needs an install script. */
export function installDependencies(directory) {
  const everything = ['--include=dev', '--include=optional'];
  npm(directory, 'ci', ...everything, '--ignore-scripts', '--no-audit', '--no-fund');
}

/** Runs npm without the settings inherited from the parent npm process. */
export function npm(cwd, ...args) {
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !PARENT_SETTINGS.test(name)),
  );
  execFileSync('npm', args, { cwd, env, stdio: 'inherit' });
}
