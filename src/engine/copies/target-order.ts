import { resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';

interface Located {
  readonly path: string;
}

/** Where files come from, in the order of their paths. */
export interface OrderedSource<T extends Located> {
  /** No path of its files comes before it. */
  readonly front: string;
  readonly files: Iterator<T, unknown>;
}

/** The files of several sources in the order of their paths; of each source no file is taken before its turn. */
export function* inPathOrder<T extends Located>(
  sources: readonly OrderedSource<T>[],
): Generator<T> {
  const queue = sources.toSorted((a, b) => compareUtf8(a.front, b.front)).values();
  const cursors: { file: T; readonly rest: Iterator<T, unknown> }[] = [];
  let next = queue.next();
  for (;;) {
    const [first] = cursors.sort((a, b) => compareUtf8(a.file.path, b.file.path));
    if (next.done !== true && !(first && compareUtf8(first.file.path, next.value.front) < 0)) {
      const rest = next.value.files;
      const { done, value } = rest.next();
      if (done !== true) cursors.push({ file: value, rest });
      next = queue.next();
      continue;
    }
    if (!first) return;
    yield first.file;
    const { done, value } = first.rest.next();
    if (done === true) cursors.shift();
    else first.file = value;
  }
}

/** Whether one of the paths may stand for what another one stands for too. */
export function overlap(paths: readonly string[]): boolean {
  const prefixes = paths.map((path) => `${resolve(path)}/`).sort(compareUtf8);
  return prefixes.slice(1).some((path, at) => path.startsWith(itemAt(prefixes, at)));
}

/** Leaves out the files that have come before, whatever their paths look like. */
export function* eachOnce<T extends Located>(files: Iterable<T>): Generator<T> {
  const paths = new Set<string>();
  for (const file of files) {
    const path = resolve(file.path);
    if (!paths.has(path)) yield file;
    paths.add(path);
  }
}
