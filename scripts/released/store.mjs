import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { root } from '../source.mjs';

const released = join(root, 'fixtures/released');

/**
 * Records a file or directory for `commit`, unless another release has recorded the same bytes under that name.
 *
 * @param pathOf returns the path of a release's recording, relative to `fixtures/released`.
 */
export function recordIfNew(source, commit, pathOf) {
  const contents = contentsOf(source);
  const target = join(released, pathOf(commit));
  rmSync(target, { recursive: true, force: true });
  const identical = readdirSync(released).find((release) => {
    const path = join(released, pathOf(release));
    return existsSync(path) && isDeepStrictEqual(contentsOf(path), contents);
  });
  if (identical) console.log(`Skipped ${pathOf(commit)}: identical to ${pathOf(identical)}`);
  else cpSync(source, target, { recursive: true });
}

function contentsOf(path) {
  if (!statSync(path).isDirectory()) return readFileSync(path);
  return new Map(readdirSync(path).map((name) => [name, contentsOf(join(path, name))]));
}
