/* Reads the files that are shipped with the program. */
import { fileURLToPath } from 'node:url';
import { embeddedText, isExecutable } from '../executable.js';
import type { Disk } from './disk.js';
import { readSmallFile } from './file-source.js';

export function packageVersion(disk: Disk): string {
  return (JSON.parse(readPackageFile(disk, 'package.json')) as { version: string }).version;
}

/** The commit recorded at build time, if any. */
export function buildCommit(disk: Disk): string | null {
  try {
    return (JSON.parse(readPackageFile(disk, 'dist/build.json')) as { commit: string | null })
      .commit;
  } catch {
    // The commit is only informational, and a build need not record one.
    return null;
  }
}

/** The version, with the abbreviated commit as build metadata if it is known: `0.3.0+5f0c2a9e`. */
export function buildVersion(disk: Disk): string {
  const commit = buildCommit(disk);
  return packageVersion(disk) + (commit === null ? '' : `+${commit.slice(0, 8)}`);
}

/** Reads a file shipped with the package. `path` is relative to the package root. */
function readPackageFile(disk: Disk, path: string): string {
  if (isExecutable) return embeddedText(path);
  return readSmallFile(disk, packagePath(path), 1 << 20).toString('utf8');
}

/** This module is two directories below the package root, in the library and in the bundled CLI. */
export function packagePath(path: string): string {
  return fileURLToPath(new URL(`../../${path}`, import.meta.url));
}
