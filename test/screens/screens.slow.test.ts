/* Typical results, with stderr. After an intended change: npx vitest run test/screens --update */
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withCurrentOutput } from '../helpers/cli/readme.js';
import { tempDirectory } from '../helpers/disk/temp.js';

const read = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8');
const names = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.md'));

test.each(names)('%s shows what the commands print', async (name) => {
  // Line wrapping depends on the length of this path, so TMPDIR is not used.
  const present = withCurrentOutput(read(name), tempDirectory('/tmp'));
  // Only a node that does not run as root needs its new directory handed over.
  await expect(present.replace(/ && chown -R \d+:\d+ \S+/, '')).toMatchFileSnapshot(name);
});

test.each([
  [/^malachi plan-overrun /, 12],
  [/^malachi settle /, 12],
  [/^malachi restore /, 12],
  [/^Healthy/m, 6],
])("on the README's cluster, %s needs at most %i lines", (pattern, limit) => {
  const screens = read('overruns.md')
    .replace(/^(\(exit \d\)|```)\n/gm, '')
    .split(/^\$ /m);
  const lengths = screens
    .filter((one) => pattern.test(one))
    .map((one) => one.trimEnd().split('\n').length - 1);
  expect(lengths).not.toEqual([]);
  expect(Math.max(...lengths)).toBeLessThanOrEqual(limit);
});
