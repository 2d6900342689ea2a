import { dirname, join, resolve } from 'node:path';

/** An empty segment, `.` or `..`. */
const REDUNDANT = /\/\/|(?:^|\/)\.\.?(?:\/|$)/;

/** Equals `join`, but skips its costly normalization if there is nothing to normalize. For loops over all copies. */
export function childPath(directory: string, name: string): string {
  const path = `${directory}/${name}`;
  return directory === '' || name === '' || REDUNDANT.test(path) ? join(directory, name) : path;
}

/** Equals `resolve`, but skips its costly normalization if there is nothing to normalize. For loops over all copies. */
export function absolutePath(path: string): string {
  const whole = path.startsWith('/') ? path : `${process.cwd()}/${path}`;
  return whole.endsWith('/') || REDUNDANT.test(whole) ? resolve(path) : whole;
}

/** Whether `path` is `directory` or is below it. Compares whole components, so `n1` does not contain `n10`. */
export function containsPath(directory: string, path: string): boolean {
  return join(path, '/').startsWith(join(directory, '/'));
}

/** Returns a directory and its ancestors, nearest first. */
export function ancestors(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [path] : [path, ...ancestors(parent)];
}

export const STDIN_PATHS: readonly string[] = ['/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'];

/** Whether a path names descriptor 0 of this process. */
export function isStdinPath(path: string): boolean {
  return STDIN_PATHS.includes(path);
}
