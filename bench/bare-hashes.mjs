// Baseline for `inventory --records`: computes only the required digests, in 4 MiB reads.
import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';

const block = Buffer.allocUnsafe(4 * 1024 * 1024);
for (const path of process.argv.slice(2)) {
  const digests = ['md5', 'sha256'].map((name) => createHash(name));
  const file = openSync(path);
  for (let read = readSync(file, block); read > 0; read = readSync(file, block)) {
    for (const digest of digests) digest.update(block.subarray(0, read));
  }
  closeSync(file);
  for (const digest of digests) console.log(digest.digest('hex'));
}
