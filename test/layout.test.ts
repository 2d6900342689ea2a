import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/** Keeps directories small enough to skim. */
const MOST_FILES = 20;

const rooms = ['src', 'test'].flatMap((root) =>
  readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((name) => join(root, name))
    .filter((path) => statSync(path).isDirectory()),
);

test('finds the source and test directories', () => {
  expect(rooms).toContain('src/operations/settle');
  expect(rooms).toContain('test/operations/settle');
});

test.each(rooms)('%s stays within the file limit', (room) => {
  const files = readdirSync(room, { withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.length).toBeLessThanOrEqual(MOST_FILES);
});

test('src/operations contains only directories', () => {
  const entries = readdirSync('src/operations', { withFileTypes: true });
  expect(entries.filter((entry) => !entry.isDirectory())).toEqual([]);
});
