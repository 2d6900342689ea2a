/*
 * `/proc/PID/root` opens the root directory of another container, but as a link it reads `/`. The system
 * therefore resolves `/proc/7/root/data` to `/data`, which is missing here or is another volume.
 * After `cd /proc/7/root/data`, it does the same to every relative path.
 */
import * as fs from 'node:fs';
import { isAbsolute, resolve } from 'node:path';

/** Resolves every link, unless the result would lead to another file. @throws the system's error. */
export function realPath(path: string): string {
  const resolved = resolveLinks(path);
  if (resolved !== null) return resolved;
  const startsElsewhere = !isAbsolute(path) && isMountedElsewhere('.');
  return startsElsewhere ? resolve(`/proc/${process.pid}/cwd`, path) : resolve(path);
}

/** @throws the system's error. */
export function isMountedElsewhere(path: string): boolean {
  return resolveLinks(path) === null;
}

/** Returns `null` if the file or directory exists, but the resolved path does not lead to it. */
function resolveLinks(path: string): string | null {
  let resolved: string;
  try {
    resolved = fs.realpathSync.native(path);
  } catch (error) {
    if (isMissing(error) && hasName(path)) return null;
    throw error;
  }
  return resolved === path || leadsTo(resolved, path) ? resolved : null;
}

function isMissing(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' || code === 'ENOTDIR';
}

/** A pipe such as `/dev/fd/63` and a deleted directory have no real path in any container. */
function hasName(path: string): boolean {
  if (!fs.existsSync(path)) return false;
  const stats = fs.statSync(path);
  return (stats.isDirectory() || stats.isFile()) && stats.nlink > 0;
}

function leadsTo(resolved: string, path: string): boolean {
  const named = fs.statSync(path, { bigint: true });
  const found = fs.statSync(resolved, { bigint: true, throwIfNoEntry: false });
  return found?.dev === named.dev && found.ino === named.ino;
}
