import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { requireOwnServer } from '../../helpers/cli/own-server.js';
import { suggestedCommands } from '../../helpers/cli/shell.js';
import { tempDirectory } from '../../helpers/disk/temp.js';
import { runScriptAsync } from '../../helpers/network/beside.js';
import { startFakeNode } from '../../helpers/network/played-node.js';

const NODES = ['malachi@n1', 'malachi@n2', 'malachi@n3'];

function segment(topic: string, seq: number, state: 'sealed' | 'active'): object {
  return {
    topic,
    range: 0,
    segment: seq,
    state,
    start_offset: 10 * seq,
    ...(state === 'sealed' && { length: 10 }),
    replica_set: NODES,
    records: [{ count: 10, value: 'v' }],
  };
}

function generate(cwd: string, out: string, segments: readonly object[]): void {
  const nodes = NODES.map((name) => ({ name, path: name.slice(-2) }));
  const spec = { cluster: { name: 'c', nodes, segments } };
  writeFileSync(join(cwd, 'spec.json'), JSON.stringify(spec));
  expect(malachi(['fixture', 'spec.json', '--out', out], { cwd }).status).toBe(0);
}

test.each([
  ['the last roll', [segment('orders', 1, 'sealed'), segment('orders', 2, 'active')]],
  ['a new topic', [segment('orders', 1, 'active'), segment('bills', 0, 'active')]],
])('the suggested refresh of a snapshot from before %s ends healthy', async (_, later) => {
  const cwd = tempDirectory();
  const first = segment('orders', 0, 'sealed');
  generate(cwd, 'then', [first, segment('orders', 1, 'active')]);
  generate(cwd, 'now', [first, ...later]);
  const { topics } = parseResult<{ topics: Record<string, unknown>[] }>(
    readFileSync(join(cwd, 'now/metadata.json'), 'utf8'),
  );
  const node = await startFakeNode(topics);
  node.wantsLogin = false;
  const diagnose = ['diagnose', 'now', '--metadata', 'then/metadata.json'];
  const before = malachi(diagnose, { cwd });
  expect(before.status).toBe(1);
  const [refresh = ''] = suggestedCommands(before.stdout);
  expect(refresh).toMatch(/^malachi metadata --url http:\/\/n1:4041 .* && malachi diagnose /);
  const script = refresh.replace('http://n1:4041', node.url);
  requireOwnServer(script.split(' ').slice(1));
  const { status, text } = await runScriptAsync(script, cwd);
  expect(status, text).toBe(0);
  expect(parseResult(malachi([...diagnose, '--json'], { cwd }).stdout)).toMatchObject({
    summary: { is_healthy: true },
  });
});
