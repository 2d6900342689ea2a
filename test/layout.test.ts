import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/** Keeps directories small enough to skim. */
const MAX_FILES = 20;

const directories = ['src', 'test'].flatMap((root) =>
  readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((name) => join(root, name))
    .filter((path) => statSync(path).isDirectory()),
);

test('finds the source and test directories', () => {
  expect(directories).toContain('src/operations/settle');
  expect(directories).toContain('test/operations/settle');
});

test.each(directories)('%s stays within the file limit', (directory) => {
  const files = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.length).toBeLessThanOrEqual(MAX_FILES);
});

test('src/operations contains only directories', () => {
  const entries = readdirSync('src/operations', { withFileTypes: true });
  expect(entries.filter((entry) => !entry.isDirectory())).toEqual([]);
});
