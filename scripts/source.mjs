// Identifies the source of a build: its commit and the timestamp for its artifacts.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

export const manifest = JSON.parse(readFileSync(`${root}package.json`, 'utf8'));

function git(...args) {
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : null;
}

/** Returns the commit, suffixed with `+` if modified, or null if this is not a repository root. */
export function commit() {
  if (git('rev-parse', '--show-prefix') !== '') return null;
  const head = git('rev-parse', 'HEAD');
  return head && git('status', '--porcelain') !== '' ? `${head}+` : head;
}

/** Seconds since 1970: SOURCE_DATE_EPOCH, else the time of the commit, else 0. */
export function sourceDate() {
  const { SOURCE_DATE_EPOCH: given } = process.env;
  if (given && !/^\d+$/.test(given)) throw new Error('SOURCE_DATE_EPOCH: expected whole seconds');
  const of = git('rev-parse', '--show-prefix') === '' ? git('log', '-1', '--format=%ct') : null;
  return Number(given || of || 0);
}
