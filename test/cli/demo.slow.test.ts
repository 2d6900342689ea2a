import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { onNfs } from '../helpers/disk/nfs.js';

// NFS stands for every system on which running nodes cannot be detected.
test('the demo repairs its cluster with the core commands, even on NFS', () => {
  const { status, stdout, stderr } = spawnSync(process.execPath, ['scripts/demo.mjs'], {
    encoding: 'utf8',
    env: { ...process.env, ...onNfs(), MALACHI_CLUSTER: 'unrelated-cluster.json' },
  });
  expect([status, stderr]).toEqual([0, '']);
  const commands = [...stdout.matchAll(/^\$ malachi (\S+)/gm)].map(([, name]) => name);
  expect(commands).toEqual(['fixture', 'inspect', 'plan-overrun', 'settle', 'diagnose', 'apply']);
  expect(stdout).toContain('Healthy: 3 segments');
  expect(stdout.split('\n').length).toBeLessThan(100);
});
