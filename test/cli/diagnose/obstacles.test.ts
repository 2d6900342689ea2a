import { cpSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { diagnose, threeNodes } from '../../helpers/cli/diagnosing.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { shellWord } from '../../../src/basics/safe-text.js';

test.each<[string, (copy: string, cwd: string) => void, string]>([
  [
    'a symbolic link',
    (copy, cwd) => {
      renameSync(copy, join(cwd, 'elsewhere'));
      symlinkSync('../elsewhere', copy);
    },
    'reached through a symbolic link',
  ],
  [
    'the same copy in a shard',
    (copy) => {
      const shard = join(copy, '..', 'shard_0');
      mkdirSync(shard);
      cpSync(copy, join(shard, 'orders-r0-s4'), { recursive: true });
    },
    'expected one copy of a segment in a log directory, found another at',
  ],
  [
    'a log file with an invalid name',
    (copy) => {
      writeFileSync(join(copy, 'old.log'), '');
    },
    'old.log: refused, expected a name like <20 digits>.log. If the file is unrelated, move it out',
  ],
])('reports the error that blocks a copy: %s', (_, block, obstacle) => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  block(join(cwd, 'n2', 'orders-r0-s4'), cwd);
  const [look] = diagnose(cwd).steps;
  expect(look).toMatchObject({ kind: 'look', nodes: ['malachi@n2'], segments: ['orders-r0-s4'] });
  expect(look?.what).toContain(obstacle);
  expect(look?.what).not.toContain('Take an inventory');
});

test('requests an inventory of a node that was not supplied, without reporting an error', () => {
  const { steps } = diagnose(join(fixtures, 'incident'), threeNodes.slice(0, 4));
  expect(steps[0]).toMatchObject({
    kind: 'look',
    host: 'malachi@n3',
    fetch: { to: 'malachi@n3.json' },
  });
  expect(steps[0]).not.toHaveProperty('obstacles');
  expect(steps[0]?.commands[0]).toContain(
    `inventory --records --node ${shellWord(`malachi@n3=${join(fixtures, 'incident', 'n3')}`)} --out `,
  );
  expect(steps.at(-1)?.commands[0]).toMatch(/^malachi diagnose .* --inventory malachi@n3.json$/);
  expect(steps.map(({ kind }) => kind)).not.toContain('start');
});

test('resumes interrupted commands before any other step', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const entry = tempDirectory();
  const markers = { SETTLING: 'n1', RESTORING: 'n2', RECOVERING: 'n3', REPAIRING: 'n1' };
  for (const [at, [marker, node]] of Object.entries(markers).entries()) {
    writeFileSync(join(cwd, node, `orders-r0-s${at}`, marker), marker === 'RESTORING' ? entry : '');
  }
  const { steps, segments } = diagnose(cwd);
  const interrupted = segments.flatMap(({ copies }) =>
    copies.filter(({ need }) => need === 'finish'),
  );
  expect(interrupted).toHaveLength(4);
  expect(steps.map(({ kind }) => kind)).toEqual(['finish', 'check']);
  expect(steps[0]?.commands.map((line) => line.replace(/ --node.* metadata.json/, ''))).toEqual([
    'malachi repair --segment orders-r0-s3 --apply',
    'malachi settle --segment orders-r0-s0 --all --apply',
    `malachi restore ${entry} --apply`,
    `malachi recover ${join(cwd, 'n3', 'orders-r0-s2')} --apply`,
  ]);
});
