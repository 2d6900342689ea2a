import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

test('leaves the files of a case unchanged by settle --apply', () => {
  const directory = tempCopy(join(fixtures, 'incident'));
  const args = 'settle . --metadata metadata.json --batch-size 1 --apply --yes --json'.split(' ');
  const json = { applied: true, summary: { trimmed: 1 } };
  writeFileSync(join(directory, 'case.json'), JSON.stringify({ args, exit: 1, json }));
  const before = readTree(directory);
  const { status, stdout } = malachi(['check', directory]);
  expect(status, stdout).toBe(0);
  expect(readTree(directory)).toEqual(before);
});
