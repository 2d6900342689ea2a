import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const bench = fileURLToPath(new URL('../../../bench/scrub.mjs', import.meta.url));

// For a three-minute run, use npm run bench -- scrub.
test('reports no false findings during writes and detects 1,000 corrupt bytes in one pass', () => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bench, '5'], {
    encoding: 'utf8',
  });
  expect(stderr).toBe('');
  expect(status).toBe(0);
  expect(stdout).toContain('1000 changed bytes: 1000 found, 1000 findings');
});
