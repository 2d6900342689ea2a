import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';

/** Extracts a `.tar.br` or `.tar.gz` archive, with its modification times. */
export function unpack(archive, directory) {
  mkdirSync(directory, { recursive: true });
  const decompress = archive.endsWith('.br') ? brotliDecompressSync : gunzipSync;
  const input = decompress(readFileSync(archive));
  // Without --ignore-zeros, tar may close the pipe before it has read the archive's padding.
  execFileSync('tar', ['-xf', '-', '--ignore-zeros', '--no-same-owner'], { cwd: directory, input });
}
