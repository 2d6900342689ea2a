import { getAsset, isSea } from 'node:sea';

/** Whether this is the single executable, whose package files are embedded instead of on disk. */
export const isExecutable = isSea();

/** Reads a text asset embedded in the single executable. */
export function embeddedText(name: string): string {
  return getAsset(name, 'utf8');
}

/** Asset name of the entry script for the single executable and its worker threads. */
export const EXECUTABLE_ENTRY = 'entry.cjs';
