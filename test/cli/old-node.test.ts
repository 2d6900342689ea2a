import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { bin } from '../helpers/cli/cli.js';

test.each([
  ['18.20.4', 3],
  ['24.24.0', 3],
  ['25.9.0', 3],
  ['26.0.0', 0],
  ['27.0.0', 0],
])('Node %s gives exit code %i', (version, expected) => {
  const imitation = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--import', imitation, bin, '--version'],
    { encoding: 'utf8' },
  );
  expect(status).toBe(expected);
  expect(stderr).toMatch(expected === 0 ? /^$/ : /^malachi: Node 26 or newer is required, .*\n$/);
});
