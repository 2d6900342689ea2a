// Usage: node unpack.mjs TARBALL DIRECTORY NAME...
// Extracts the named files of a .tar.gz archive without the `tar` program.
import { createReadStream, createWriteStream, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-stream';

const [tarball, directory, ...names] = process.argv.slice(2);
for await (const entry of createReadStream(tarball).pipe(createGunzip()).pipe(extract())) {
  const { name, mode } = entry.header;
  if (!names.includes(name)) {
    entry.resume();
    continue;
  }
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  await pipeline(entry, createWriteStream(path, { mode }));
}
