import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test.each([
  ['prune --topic orders', 'cluster.json', true],
  ['list malachi-quarantine', 'cluster.json', false],
  ['list', '', false],
])('quarantine %s with MALACHI_CLUSTER=%s warns of omitted hosts: %s', (line, file, warns) => {
  const cwd = tempDirectory();
  mkdirSync(join(cwd, 'malachi-quarantine'));
  const environment = { MALACHI_CLUSTER: file };
  const { status, stderr } = malachi(['quarantine', ...line.split(' ')], { cwd, environment });
  expect([status, stderr.includes('ignores MALACHI_CLUSTER')]).toEqual([0, warns]);
});
