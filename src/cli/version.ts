import { fileURLToPath } from 'node:url';
import type { Disk } from '../disk/disk.js';
import { readSmallFile } from '../disk/file-source.js';
import { embeddedText, isExecutable } from '../executable.js';

export function packageVersion(disk: Disk): string {
  return (JSON.parse(readPackageFile(disk, 'package.json')) as { version: string }).version;
}

/** Reads a file shipped with the package. `path` is relative to the package root. */
export function readPackageFile(disk: Disk, path: string): string {
  if (isExecutable) return embeddedText(path);
  const file = fileURLToPath(new URL(`../../${path}`, import.meta.url));
  return readSmallFile(disk, file, 1 << 20).toString('utf8');
}

/** Whether a command line asks for the version and nothing else. */
export function asksForVersion(argv: readonly string[]): boolean {
  return argv.length === 1 && isVersion(argv[0]);
}

/** Whether the command line is `--version --verbose`. */
export function asksForBuildFacts(argv: readonly string[]): boolean {
  return argv.length === 2 && argv.some(isVersion) && argv.includes('--verbose');
}

function isVersion(argument: string | undefined): boolean {
  return argument === '--version' || argument === '-V';
}
