/* Merges lazy lists of files by path, so that a scan of a million files never holds them all. */
import { resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';

interface Located {
  readonly path: string;
}

/** A sequence of files sorted by path. */
export interface OrderedSource<T extends Located> {
  /** A lower bound on the paths in `files`. */
  readonly lowerBound: string;
  readonly files: Iterator<T, unknown>;
}

/** Merges sorted sources lazily. A source is not started until its lower bound is reached. */
export function* inPathOrder<T extends Located>(
  sources: readonly OrderedSource<T>[],
): Generator<T> {
  const waiting = sources.toSorted((a, b) => compareUtf8(a.lowerBound, b.lowerBound)).values();
  // The next file of each source that has started.
  const cursors: { file: T; readonly rest: Iterator<T, unknown> }[] = [];

  let { value: source } = waiting.next();
  for (;;) {
    const [first] = cursors.sort((a, b) => compareUtf8(a.file.path, b.file.path));

    // Start the next source if it may have an earlier file than those that have started.
    if (source && (!first || compareUtf8(source.lowerBound, first.file.path) <= 0)) {
      const { done, value } = source.files.next();
      if (done !== true) cursors.push({ file: value, rest: source.files });
      source = waiting.next().value;
      continue;
    }

    if (!first) return;
    yield first.file;

    const { done, value } = first.rest.next();
    if (done === true) cursors.shift();
    else first.file = value;
  }
}

/** Whether any path equals or contains another. */
export function overlap(paths: readonly string[]): boolean {
  const prefixes = paths.map((path) => `${resolve(path)}/`).sort(compareUtf8);
  return prefixes.slice(1).some((path, at) => path.startsWith(itemAt(prefixes, at)));
}

/** Removes duplicates by absolute path. */
export function* uniqueByPath<T extends Located>(files: Iterable<T>): Generator<T> {
  const paths = new Set<string>();
  for (const file of files) {
    const path = resolve(file.path);
    if (!paths.has(path)) yield file;
    paths.add(path);
  }
}
