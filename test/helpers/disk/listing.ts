import { basename, join } from 'node:path';
import type { Listing } from '../../../src/policy/volumes/classify-directory.js';

/**
 * A directory tree in memory.
 *
 * @param paths relative to the directory. A path that ends in a slash is a directory.
 */
export function memoryListing(path: string, paths: readonly string[] | null): Listing {
  const firsts = new Set(paths?.filter(Boolean).map((one) => one.replace(/\/.*/s, '/')));
  const children = new Map<string, Listing>();
  return {
    path,
    name: basename(path),
    isListed: paths !== null,
    entries: [...firsts].sort().map((first) => ({
      name: basename(first),
      kind: first.endsWith('/') ? 'directory' : 'file',
      utf8: true,
    })),
    realPath: () => path,
    child(name) {
      const below = paths?.flatMap((one) =>
        one.startsWith(`${name}/`) ? one.slice(name.length + 1) : [],
      );
      const child =
        children.get(name) ?? memoryListing(join(path, name), below?.length ? below : null);
      children.set(name, child);
      return child;
    },
  };
}
