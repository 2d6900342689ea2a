import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { malachi, parseResult } from '../../helpers/cli/cli.js';
import { clusterRoot, expectedCluster, metadataPath } from '../../helpers/clusters/cluster.js';
import { nodesOf } from '../../helpers/cli/plan.js';
import { schemaViolations } from '../../helpers/cli/schema.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { wordsOf } from '../../helpers/cli/shell.js';

const { actions, short, orphaned_fences: fences } = expectedCluster;
const inputs = ['--metadata', metadataPath, ...nodesOf(clusterRoot)];
const failed = actions.flatMap(({ segment, replica }) => [
  '--failed',
  `${String(segment)}/${String(replica)}`,
]);

interface JsonResult {
  results: unknown[];
  short_copies: number | null;
  orphaned_fences: number | null;
  elsewhere: { replica: string; copies: number }[];
  summary: Record<string, number>;
}

function settle(...args: string[]) {
  const run = malachi(['settle', '--json', ...args], { cwd: tempDirectory() });
  expect(schemaViolations(run.stdout)).toEqual([]);
  return { ...run, answer: parseResult<JsonResult>(run.stdout) };
}

describe('short copies and orphaned fences, with nothing to settle', () => {
  test('are counted in the JSON result and cause exit 1', () => {
    const { status, answer } = settle(...inputs, ...failed);
    expect(status).toBe(1);
    expect(answer).toMatchObject({
      results: [],
      short_copies: short.length,
      orphaned_fences: fences.length,
      summary: { short: 0 },
    });
    expect(short.length * fences.length).toBeGreaterThan(0);
  });

  test('are reported with a command that lists them', () => {
    const { status, stdout } = malachi(['settle', ...inputs, ...failed]);
    expect(status).toBe(1);
    const copies = short.length === 1 ? '1 short copy' : `${short.length} short copies`;
    expect(stdout).toContain(`settle cannot fix ${copies} and `);
    const next = /^ {2}malachi (diagnose .*)$/m.exec(stdout)?.[1] ?? '';
    const words = [...wordsOf(next), '--copies'];
    const named = malachi(words, { cwd: tempDirectory() }).stdout;
    for (const [replica, segment] of short)
      expect(named).toMatch(new RegExp(`^${segment} +${replica} `, 'm'));
  });
});

describe('a saved plan', () => {
  const savePlan = (): string => {
    const plan = join(tempDirectory(), 'plan.json');
    const planning = ['plan-overrun', ...inputs, '--json', '--batch-size', '1000'];
    writeFileSync(plan, malachi(planning).stdout);
    return plan;
  };
  const countOf = (node: string): number =>
    actions.filter(({ replica }) => replica === node).length;

  test('is rejected with a list of its nodes if no --node matches', () => {
    const plan = savePlan();
    const node = `malachi@N2=${join(clusterRoot, 'n2')}`;
    const run = malachi(['settle', '--plan', plan, '--node', node], { cwd: tempDirectory() });
    expect([run.status, run.stdout]).toEqual([2, '']);
    expect(run.stderr).toBe(
      `malachi: ${plan}: the batch is for malachi@n1, malachi@n2, malachi@n3, but the given nodes are "malachi@N2". Name each log directory with --node NAME=LOG_DIR\n`,
    );
  });

  test('reports how many planned copies are on other nodes', () => {
    const run = ['--plan', savePlan(), '--node', `malachi@n2=${join(clusterRoot, 'n2')}`];
    const elsewhere = ['malachi@n1', 'malachi@n3'].map((replica) => {
      return { replica, copies: countOf(replica) };
    });
    const { answer } = settle(...run);
    expect(answer.elsewhere).toEqual(elsewhere);
    expect(answer).toMatchObject({ short_copies: 3, orphaned_fences: 0 });
    const expected = `${countOf('malachi@n1')} on malachi@n1 and ${countOf('malachi@n3')} on malachi@n3`;
    const { stdout } = malachi(['settle', ...run], { cwd: tempDirectory() });
    expect(stdout.replaceAll('\n', ' ')).toContain(expected);
  });
});

test('prints the undo command and ends with the next batch', () => {
  const cluster = tempCopy(clusterRoot);
  const cwd = tempDirectory();
  const given = ['--metadata', metadataPath, ...nodesOf(cluster)];
  const original = malachi(['plan-overrun', ...given, '--json'], { cwd }).stdout;
  const { stdout } = malachi(['settle', ...given, '--batch-size', '2', '--apply'], { cwd });
  const commands = [...stdout.matchAll(/^ {2}malachi (.*)$/gm)].map(([, words = '']) =>
    wordsOf(words),
  );
  const restore = commands.find(([name]) => name === 'restore') ?? [];
  expect(malachi([...restore, '--apply'], { cwd }).stdout).toContain('Restored');
  expect(commands.map(([name]) => name)).toEqual(['restore', 'settle']);
  const check = ['plan-overrun', ...given];
  expect(malachi([...check, '--json'], { cwd }).stdout).toBe(original);
});
