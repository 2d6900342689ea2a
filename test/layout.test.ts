import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

/** Files that a newcomer can take in at a glance. */
const MOST_FILES = 20;

const rooms = ['src', 'test'].flatMap((root) =>
  readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((name) => join(root, name))
    .filter((path) => statSync(path).isDirectory()),
);

test('the source and its tests have rooms', () => {
  expect(rooms).toContain('src/operations/settle');
  expect(rooms).toContain('test/operations/settle');
});

test.each(rooms)('%s is not crowded', (room) => {
  const files = readdirSync(room, { withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.length).toBeLessThanOrEqual(MOST_FILES);
});

test('no file stands between the rooms of operations', () => {
  const entries = readdirSync('src/operations', { withFileTypes: true });
  expect(entries.filter((entry) => !entry.isDirectory())).toEqual([]);
});
