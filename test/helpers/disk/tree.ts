import { lstatSync, readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';

/** Maps each relative path to its contents (hex by default) or link target. */
export function readTree(
  directory: string,
  encoding: 'hex' | 'latin1' = 'hex',
): Map<string, string> {
  const tree = new Map<string, string>();
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort()) {
    const path = join(directory, name);
    const stat = lstatSync(path);
    if (stat.isDirectory()) tree.set(name, 'directory');
    else if (stat.isSymbolicLink()) tree.set(name, `link to ${readlinkSync(path)}`);
    else tree.set(name, readFileSync(path, encoding));
  }
  return tree;
}
