import { expect, test } from 'vitest';
import { schemaViolations } from '../helpers/cli/schema.js';
import { createStyle } from '../../src/output/style.js';
import { malachi, malachiInNewProcess, parseResult } from '../helpers/cli/cli.js';
import { clusterRoot, metadataPath } from '../helpers/clusters/cluster.js';
import { shell } from '../helpers/cli/shell.js';
import { runProgram } from '../helpers/library-program.js';

test('reports a deleted working directory in one line', () => {
  const { status, stderr } = shell(
    'd=$(mktemp -d) && cd "$d" && rmdir "$d" && "$0" "$@"',
    ...[
      'settle',
      '--node',
      `malachi@n1=${clusterRoot}/n1`,
      '--metadata',
      metadataPath,
      '--partial',
    ],
  );
  expect(status).toBe(3);
  expect(stderr).toMatch(/^malachi: system error: ENOENT.*\n$/);
});

test.each([
  [['inspect', '--nope'], 2],
  [['compare'], 2],
  [['plan-overrun', '--node', 'a=/nowhere'], 2],
  [['explain', 'nothing-of-the-kind'], 2],
])('%j prints an error document with --json', (args, code) => {
  const { status, stdout, stderr } = malachi([...args, '--json']);
  expect(status).toBe(code);
  expect(schemaViolations(stdout)).toEqual([]);
  expect(stderr).toMatch(/^malachi: .*\n$/);
  const [error] = parseResult<{ errors: { message: string }[] }>(stdout).errors;
  expect(stderr).toContain(error?.message);
});

test('treats a terminal that reports 0 columns as unlimited in width', () => {
  const choice = { noColorFlag: false, environment: {}, isTerminal: true };
  expect(createStyle(choice, 0).columns).toBe(Infinity);
  expect(createStyle(choice, 80).columns).toBe(80);
});

test.each([
  { FORCE_COLOR: '-1', TERM: 'dumb' },
  { FORCE_COLOR: '-2.5', TERM: 'unknown' },
  { FORCE_COLOR: '-1', TERM: 'xterm', CI: 'true' },
  { FORCE_COLOR: 'yes', TERM: 'dumb' },
])('prints a table with %j', (environment) => {
  const args = ['inspect', `${clusterRoot}/n1`];
  const { status, stdout } = malachi(args, { environment: { FORCE_COLOR: '1' } });
  expect(malachiInNewProcess(args, { environment })).toMatchObject({ status, stdout, stderr: '' });
});

test('the library loads and diagnoses with a negative FORCE_COLOR', () => {
  const program = `
    Object.assign(process.env, { FORCE_COLOR: '-1', TERM: 'dumb' });
    const { diagnose } = await import('malachi-kit');
    const { steps } = await diagnose({ nodes: { 'malachi@n2': 'incident/n2' } });
    console.log(steps.length > 0);`;
  expect(runProgram(program)).toBe('true\n');
});
