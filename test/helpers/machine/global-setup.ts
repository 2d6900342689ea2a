import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let directory: string | undefined;

/** Writes the code cache of this test run. */
export function setup(): void {
  // Every project runs this setup. An empty value turns the cache off.
  if (process.env['TEST_CODE_CACHE'] !== undefined) return;
  directory = mkdtempSync(join(tmpdir(), 'malachi-code-cache-'));
  execFileSync(process.execPath, [join(import.meta.dirname, 'code-cache.cjs'), directory]);
  process.env['TEST_CODE_CACHE'] = directory;
}

export function teardown(): void {
  if (directory !== undefined) rmSync(directory, { recursive: true, force: true });
}
