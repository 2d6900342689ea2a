import { readFileSync } from 'node:fs';

/** The name of a running process, which for Node.js depends on its version. */
export function processName(pid: number | undefined): string {
  return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
}
