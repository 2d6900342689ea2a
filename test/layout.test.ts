import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';

test('src/operations contains only directories', () => {
  const entries = readdirSync('src/operations', { withFileTypes: true });
  expect(entries.map(({ name }) => name)).toContain('settle');
  expect(entries.filter((entry) => !entry.isDirectory())).toEqual([]);
});
