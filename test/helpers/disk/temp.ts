import { cpSync, existsSync, mkdtempSync, realpathSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** Prefer tmpfs if it has enough space: modifying a copy takes about a dozen fsync calls. */
const IN_MEMORY = '/dev/shm';
const MIN_FREE_BYTES = 2 ** 30;

function hasFreeSpace(path: string): boolean {
  if (!existsSync(path)) return false;
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize >= MIN_FREE_BYTES;
}

const DEFAULT_PARENT = hasFreeSpace(IN_MEMORY) ? IN_MEMORY : tmpdir();

/** Creates a directory that is removed when the test finishes. */
export function tempDirectory(parent = DEFAULT_PARENT): string {
  const path = mkdtempSync(join(realpathSync(parent), 'malachi-test-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** Makes a temporary copy of a file or tree. */
export function tempCopy(of: string): string {
  const path = join(tempDirectory(), 'copy');
  cpSync(of, path, { recursive: true });
  return path;
}
