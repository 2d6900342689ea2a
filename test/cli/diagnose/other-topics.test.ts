import {
  copyFileSync,
  cpSync,
  lstatSync,
  mkdirSync,
  renameSync,
  symlinkSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { diagnose } from '../../helpers/cli/diagnosing.js';
import { follow } from '../../helpers/cli/in-process.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy } from '../../helpers/disk/temp.js';

test('requests the metadata of an unlisted topic before starting any node', () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  const orders = join(fixtures, 'incident/n1/orders-r0-s0');
  for (const node of ['n1', 'n2']) {
    cpSync(orders, join(cwd, node, 'orders-r0-s0'), { recursive: true });
  }
  const { steps } = diagnose(cwd);
  expect(steps.map(({ kind }) => kind)).toEqual(['metadata', 'repair', 'diagnose']);
  expect(steps[0]?.segments).toEqual(['orders-r0-s0']);
});

test('requests metadata for every segment when given the metadata of another cluster', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  copyFileSync(join(fixtures, 'three-nodes', 'metadata.json'), join(cwd, 'metadata.json'));
  const { steps } = diagnose(cwd);
  expect(steps[0]).toMatchObject({ kind: 'metadata' });
  expect(steps[0]?.segments).toHaveLength(8);
  expect(steps.map(({ kind }) => kind)).not.toContain('start');
  expect(steps.map(({ kind }) => kind)).not.toContain('settle');
});

test('backs up the target of a symbolic link instead of the link', async () => {
  const cwd = tempCopy(join(fixtures, 'three-nodes'));
  const unlisted = join(cwd, 'n2', 'bills-r0-s9');
  mkdirSync(join(cwd, 'volume'));
  cpSync(join(cwd, 'n2', 'bills-r0-s1'), unlisted, { recursive: true });
  renameSync(unlisted, join(cwd, 'volume', 'bills-r0-s9'));
  symlinkSync('../volume/bills-r0-s9', unlisted);
  // Between listed segments and on every node, it is no leftover but does not block a start.
  for (const node of ['n1', 'n3'])
    cpSync(join(cwd, 'volume', 'bills-r0-s9'), join(cwd, node, 'bills-r0-s9'), { recursive: true });
  const metadata = join(cwd, 'metadata.json');
  writeFileSync(metadata, readFileSync(metadata, 'utf8').replace(/("seq": ?)2/, '$110'));
  for (const node of ['n1', 'n2', 'n3'])
    renameSync(join(cwd, node, 'bills-r0-s2'), join(cwd, node, 'bills-r0-s10'));
  const keep = diagnose(cwd).steps.find(({ kind }) => kind === 'keep');
  expect(keep?.commands).toHaveLength(4);
  for (const line of keep?.commands ?? []) await follow(line, cwd);
  const place = keep?.commands[2]?.split(' ').at(-1) ?? '';
  expect(lstatSync(join(cwd, place, 'bills-r0-s9')).isDirectory()).toBe(true);
});
