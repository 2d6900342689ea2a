import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const at = (path: string): URL => new URL(`../${path}`, import.meta.url);
const page = readFileSync(at('docs/internals/architecture.md'), 'utf8');

test('every path on the architecture page exists', () => {
  const paths = [...page.matchAll(/`([a-z][\w./-]*(?:\.ts|\/))`/g)].map(([, path]) => String(path));
  const exists = (path: string): boolean => existsSync(at(`src/${path}`)) || existsSync(at(path));
  expect(paths.length).toBeGreaterThan(0);
  expect(paths.filter((path) => !exists(path))).toEqual([]);
});

test('every function in its tables is exported by the file beside it', () => {
  const rows = [...page.matchAll(/\| `(\w+)` +\| `(\S+\.ts)` +\|$/gm)];
  const isExported = ([, name, path]: RegExpExecArray): boolean =>
    new RegExp(`^export (async )?(function\\*?|class|const) ${name}\\b`, 'm').test(
      readFileSync(at(`src/${path}`), 'utf8'),
    );
  expect(rows.length).toBeGreaterThan(0);
  expect(rows.filter((row) => !isExported(row)).map(([text]) => text)).toEqual([]);
});
