// oxlint-disable-next-line no-restricted-imports -- reads program code, not data
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** Loads libzstd, compiled to WebAssembly. scripts/bundle.mjs replaces this module. */
export function libzstdBinary(): Uint8Array {
  const entry = createRequire(import.meta.url).resolve('@bokuweb/zstd-wasm');
  return readFileSync(join(dirname(entry), 'zstd.wasm'));
}
