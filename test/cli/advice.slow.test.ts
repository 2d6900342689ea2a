import { readFileSync, readdirSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { diagnose } from '../../src/index.js';
import { parseResult } from '../helpers/cli/cli.js';
import { readReport } from '../helpers/cli/report-file.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { suggestedCommands } from '../helpers/cli/shell.js';
import { readTree } from '../helpers/disk/tree.js';
import { LOG, REMOTE, volumes } from '../helpers/remote/ssh-volumes.js';

const wordsOf = (line = ''): string[] => line.split(' ').slice(1);

test('inspect, plan-overrun and settle all lead to the plan that repairs a short copy', () => {
  const { run, at } = volumes();
  truncateSync(at(`n2/${LOG}`), 0);
  const line = 'malachi diagnose copy --plan-out plan.json';
  expect(suggestedCommands(run('inspect', 'copy').stdout)).toEqual(['malachi plan-overrun copy']);
  for (const command of ['plan-overrun', 'settle']) {
    const { stdout } = run(command, 'copy');
    expect(suggestedCommands(stdout).at(-1), command).toBe(line);
    expect(stdout).not.toMatch(/malachi\s+(compare|repair)/);
  }
  expect(run(...wordsOf(line)).status).toBe(1);
  expect(run('apply', 'plan.json', '--apply').status).toBe(0);
});

test('inspect says that sealed sizes were not checked, and repeats the way to the hosts', () => {
  const { run, script } = volumes();
  script('sudo', 'shift\nexec "$@"');
  const { stdout } = run('inspect', 'n1:copy/n1', '--sudo');
  expect(stdout).toContain('Sealed sizes were not checked');
  expect(suggestedCommands(stdout)).toEqual(['malachi plan-overrun n1:copy/n1 --sudo']);
  for (const path of [`copy/n1/${LOG}`, 'copy/n1/log/orders-r0-s0/', 'n1:copy/n1/log/orders-r0-s0'])
    expect(suggestedCommands(run('inspect', path).stdout), path).toEqual([]);
});

test('restore of a replaced plan prints the command that undoes the earlier one', () => {
  const { run, at, cwd } = volumes();
  truncateSync(at(`n2/${LOG}`), 0);
  const before = readTree(at('.'));
  run('diagnose', 'copy', '--plan-out', 'plan.json');
  expect(suggestedCommands(run('restore', 'plan.json', '--apply').stdout)).toEqual([]);
  run('apply', 'plan.json', '--apply');
  run('diagnose', 'copy', '--plan-out', 'plan.json');
  const earlier = readdirSync(cwd).find((name) => /^plan\.\w{16}\.json$/.test(name));
  const lines = suggestedCommands(run('restore', 'plan.json', '--apply').stdout);
  expect(lines).toEqual([`malachi restore ${earlier} --apply`]);
  expect(run(...wordsOf(lines[0])).status).toBe(0);
  expect(readTree(at('.'))).toEqual(before);
});

test('a report of remote volumes names the source of its metadata, and its states in words', () => {
  const { run, cwd } = volumes();
  expect(schemaViolations(run('report', ...REMOTE, '--out', 'r.html', '--json').stdout)).toEqual(
    [],
  );
  const { overview } = readReport(readFileSync(join(cwd, 'r.html'), 'utf8'));
  expect(overview.origin).toContainEqual({
    name: 'Metadata',
    text: 'read for this report from the Raft state of 3 nodes',
  });
  const words = overview.segmentStates.map(({ word }) => word);
  expect(words).toContain('investigate');
  expect(words.filter((word) => ['look', 'retake', 'finish'].includes(word))).toEqual([]);
});

test('the library gives the start order and the Raft nodes of the JSON', async () => {
  const { run, at } = volumes();
  const json = parseResult<{ start_order: string; raft_nodes: { node: string; state: string }[] }>(
    run('diagnose', 'copy', '--json').stdout,
  );
  const { startOrder, raftNodes } = await diagnose({ targets: at('.') });
  expect([startOrder, json.start_order]).toEqual(['together', 'together']);
  expect(raftNodes).toMatchObject(json.raft_nodes.map(({ node, state }) => ({ node, state })));
  expect(raftNodes).toHaveLength(3);
});
