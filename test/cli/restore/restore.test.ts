import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

/** Settles the incident fixture, using a quarantine whose name contains spaces. */
function settled(): string {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const nodes = ['n1', 'n2', 'n3'].flatMap((node) => ['--node', `malachi@${node}=${node}`]);
  const kept = ['--quarantine', 'saved log tails'];
  malachi(['settle', '--metadata', 'metadata.json', ...nodes, '--apply', ...kept], { cwd });
  return cwd;
}

test('restores every entry when given the quarantine directory', () => {
  const cwd = settled();
  const golden = join(fixtures, 'incident');
  const dry = malachi(['restore', 'saved log tails/'], { cwd });
  expect([dry.status, dry.stderr]).toEqual([1, '']);
  expect(dry.stdout.endsWith("To apply:\n  malachi restore 'saved log tails/' --apply\n")).toBe(
    true,
  );
  const applied = malachi(['restore', 'saved log tails', '--apply'], { cwd });
  expect([applied.status, applied.stderr]).toEqual([0, '']);
  for (const node of ['n1', 'n2', 'n3']) {
    expect(readTree(join(cwd, node))).toEqual(readTree(join(golden, node)));
  }
});

test('exits 2 for a file that is not a plan', () => {
  const { status, stderr } = malachi(['restore', 'metadata.json'], { cwd: settled() });
  expect(status).toBe(2);
  expect(stderr).toContain('metadata.json: /schema: expected "malachi.plan/1"');
});

test('exits 2 for a path that is neither a quarantine nor an entry', () => {
  const cwd = settled();
  mkdirSync(join(cwd, 'empty'));
  const expected = 'expected a quarantine entry, a directory with a manifest.json';
  for (const [path, found] of [
    ['empty', 'found none in it'],
    ['nowhere', 'found nothing'],
  ] as const) {
    const { status, stderr } = malachi(['restore', path], { cwd });
    expect({ status, stderr }).toEqual({
      status: 2,
      stderr: `malachi: ${path}: ${expected}, ${found}\n`,
    });
  }
});
