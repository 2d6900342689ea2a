import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';

const at = (path: string): URL => new URL(`../${path}`, import.meta.url);
const read = (path: string): string => readFileSync(at(path), 'utf8');

describe.each(['src/README.md', 'docs/internals/architecture.md'])('%s', (file) => {
  const page = read(file);

  test('names only paths that exist', () => {
    const paths = [...page.matchAll(/`([a-z][\w./-]*(?:\.ts|\/))`/g)].map(([, path]) =>
      String(path),
    );
    const exists = (path: string): boolean => existsSync(at(`src/${path}`)) || existsSync(at(path));
    expect(paths.length).toBeGreaterThan(0);
    expect(paths.filter((path) => !exists(path))).toEqual([]);
  });

  test('lists each function beside the file that exports it', () => {
    const rows = [...page.matchAll(/\| `(\w+)` +\| `(\S+\.ts)` +\|$/gm)];
    const isExported = ([, name, path]: RegExpExecArray): boolean =>
      new RegExp(`^export (async )?(function\\*?|class|const) ${name}\\b`, 'm').test(
        read(`src/${path}`),
      );
    expect(rows.length).toBeGreaterThan(0);
    expect(rows.filter((row) => !isExported(row)).map(([text]) => text)).toEqual([]);
  });
});

test('the call trees of src/README.md list each function beside the file that defines it', () => {
  const rows = [...read('src/README.md').matchAll(/^ *(?:or )?(\w+) {2,}(\S+\.ts) {2,}/gm)];
  const isDefined = ([, name, path]: RegExpExecArray): boolean =>
    new RegExp(`^(export )?(async )?(function\\*?|class) ${name}\\b`, 'm').test(
      read(`src/${path}`),
    );
  expect(rows.map(([, name]) => name)).toEqual(
    expect.arrayContaining(['planBySize', 'listFileChanges', 'truncateFile']),
  );
  expect(rows.filter((row) => !isDefined(row)).map(([text]) => text)).toEqual([]);
});
