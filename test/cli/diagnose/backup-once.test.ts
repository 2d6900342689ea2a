import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { diagnose } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

test('backs up a copy again only if it has changed', () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  const logs = ['n1', 'n2', 'n3'].map((node) =>
    join(cwd, node, 'bills-r0-s2', '00000000000000000050.log'),
  );
  for (const log of logs) {
    const bytes = readFileSync(log);
    bytes.write('XX', 400);
    writeFileSync(log, bytes);
  }
  const backupStep = () => diagnose(cwd).steps.find(({ kind }) => kind === 'keep');
  const first = backupStep();
  expect(first?.nodes).toHaveLength(3);
  for (const line of first?.commands ?? []) execFileSync('sh', ['-c', line], { cwd });
  expect(backupStep()).toBeUndefined();
  appendFileSync(logs[1] ?? '', 'more');
  expect(backupStep()?.nodes).toEqual(['malachi@n2']);
});
