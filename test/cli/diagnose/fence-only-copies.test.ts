import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

test.each([
  ['only a fence', ['n2', 'n3']],
  ['a fence or no directory', ['n2']],
])('the followers of an empty seal need no repair if they have %s', (_, fenced) => {
  const cwd = tempDirectory();
  const nodes = ['n1', 'n2', 'n3'].map((path) => ({ name: `malachi@${path}`, path }));
  const common = {
    topic: 'sales',
    range: 0,
    replica_set: nodes.map(({ name }) => name),
    records: [{ count: 3, value: 'sale' }],
  };
  const segments = [
    { ...common, segment: 0, state: 'sealed', length: 0, copies: { 'malachi@n1': { count: 3 } } },
    { ...common, segment: 1, state: 'active' },
  ];
  writeFileSync(
    join(cwd, 'spec.json'),
    JSON.stringify({ cluster: { name: 'a', nodes, segments } }),
  );
  expect(malachi(['fixture', 'spec.json', '--out', 'c'], { cwd })).toMatchObject({ status: 0 });
  for (const node of ['n2', 'n3']) {
    const copy = join(cwd, 'c', node, 'sales-r0-s0');
    rmSync(copy, { recursive: true, force: true });
    if (!fenced.includes(node)) continue;
    mkdirSync(copy);
    writeFileSync(join(copy, 'SEALED'), '');
  }
  const run = (...args: string[]) =>
    malachi([...args, 'c', '--metadata', 'c/metadata.json'], { cwd });
  expect(run('diagnose').stdout).not.toMatch(/malachi@n[23] .* repair/);
  expect(run('settle', '--apply', '--yes')).toMatchObject({ status: 0 });
  for (const command of ['diagnose', 'compare', 'repair', 'plan-overrun', 'settle'])
    expect(run(command), command).toMatchObject({ status: 0 });
});
