/* Fixtures that are stored as Brotli-compressed ustar archives, because their volumes are large and mostly blank. */
import { mkdirSync, readFileSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';

const SUFFIX = '.tar.br';
const BLOCK = 512;

/** The names of the archives in `root/directory`, as paths from `root` without the suffix. */
export function archivesIn(root: string, directory: string): string[] {
  return readdirSync(join(root, directory))
    .filter((name) => name.endsWith(SUFFIX))
    .map((name) => join(directory, basename(name, SUFFIX)));
}

/** Unpacks an archive into `cwd`, with its modification times. `archive` is its path without the suffix. */
export function unpackArchive(
  archive: string,
  cwd: string,
  isWanted: (member: string) => boolean = () => true,
): void {
  const tar = brotliDecompressSync(readFileSync(archive + SUFFIX));
  for (let at = 0; tar[at];) {
    const header = tar.subarray(at, at + BLOCK);
    const field = (from: number, to: number) =>
      header.toString('utf8', from, to).replaceAll('\0', '');
    const member = join(field(345, 500), field(0, 100));
    const [size, time] = [parseInt(field(124, 136), 8), parseInt(field(136, 148), 8)];
    const bytes = tar.subarray(at + BLOCK, at + BLOCK + size);
    at += BLOCK * (1 + Math.ceil(size / BLOCK));
    if (!isWanted(member)) continue;

    const path = join(cwd, member);
    if (member.endsWith('/')) mkdirSync(path, { recursive: true });
    else writeFileSync(path, bytes);
    utimesSync(path, time, time);
  }
}
