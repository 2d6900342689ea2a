import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { schemaViolations } from '../helpers/cli/schema.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { treeState } from '../helpers/disk/tree-state.js';

/** Creates the files of a CI job. Objects are written as JSON. */
function job(files: Record<string, string | object>): string {
  const top = join(tempDirectory(), 'a "job"');
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(top, name)), { recursive: true });
    writeFileSync(join(top, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
  return top;
}

/** Runs `check` on `--version`, with a preload that runs `code` in the case's process. */
function checkWithFault(code: string, exit: number, ...flags: string[]) {
  const cwd = job({
    'fault.cjs': `if (process.argv.includes('--version')) { ${code} }`,
    'cases/one/case.json': { args: ['--version'], exit },
  });
  const before = treeState(join(cwd, 'cases'));
  const environment = { NODE_OPTIONS: '--require ./fault.cjs' };
  const run = malachi(['check', 'cases', '--update', ...flags], { cwd, environment });
  expect(treeState(join(cwd, 'cases'))).toEqual(before);
  return { ...run, cwd };
}

const onOutput = (code: string) => `process.stdout.write = () => { ${code} }`;
const TERMINATE = onOutput('process.kill(process.pid); setInterval(() => {}, 1000)');

test('relative and package preloads reach a case, its threads and a nested case', () => {
  const mark = (name: string) => `(globalThis.loaded ??= []).push('${name}');`;
  const cwd = job({
    'a b.cjs': mark('file'),
    'node_modules/tracer/package.json': { exports: { require: './r.cjs', import: './i.mjs' } },
    'node_modules/tracer/r.cjs': mark('require'),
    'node_modules/tracer/i.mjs': mark('import'),
    'worker.cjs': '',
    'last.mjs': `
      import { appendFileSync } from 'node:fs';
      import { Worker } from 'node:worker_threads';
      if (process.argv.includes('--version')) {
        appendFileSync(new URL('loaded', import.meta.url), loaded.join());
        process.once('beforeExit', () => new Worker(new URL('worker.cjs', import.meta.url)));
      }`,
    'inner/case.json': { args: ['--version'], exit: 0 },
    'outer/case.json': { copy: ['../inner'], args: ['check', 'inner'], exit: 0 },
  });
  const NODE_OPTIONS = '-r "./a b.cjs" --require=tracer --import tracer --import=./last.mjs';
  const { stdout } = malachi(['check', 'outer'], { cwd, environment: { NODE_OPTIONS } });
  expect(stdout).toBe('1 case: 1 passed.\n');
  expect(readFileSync(join(cwd, 'loaded'), 'utf8')).toBe('file,require,import');
});

test.each([
  ['a preload that throws', 'throw new Error()', 1],
  ['an early exit', 'process.exit(0)', 0],
  ['a replaced exit code', "process.on('exit', () => process.exit(1))", 0],
  ['an uncaught exception', onOutput('setImmediate(() => { throw new Error() })'), 1],
  [
    'an internal error',
    "JSON.parse = ((parse) => (text) => { if (process.listenerCount('SIGTERM')) throw new Error(); return parse(text) })(JSON.parse)",
    3,
  ],
  ['a command that never resumes', onOutput(''), 0],
  ['a signal whose exit code the case expects', TERMINATE, 143],
])('%s is an error, and is not recorded', (_, code, exit) => {
  const { status, stdout } = checkWithFault(code, exit, '--json');
  expect(schemaViolations(stdout)).toEqual([]);
  expect(parseResult(stdout)).toMatchObject({
    cases: [{ status: 'invalid', error: { code: 'ECRASHED' } }],
  });
  expect(status).toBe(3);
});

test.each([
  [143, TERMINATE],
  [null, "process.kill(process.pid, 'SIGKILL')"],
])('a signal fails the case with exit code %s', (found, code) => {
  const { status, stdout } = checkWithFault(code, 0, '--json');
  expect(parseResult(stdout)).toMatchObject({ cases: [{ status: 'failed', exit: { found } }] });
  expect(status).toBe(1);
});

test('the text and the JUnit report show the cause of a crash', () => {
  const { cwd, stdout, stderr } = checkWithFault("throw new Error('broken')", 0, '--junit=r.xml');
  expect(stdout).toMatch(/^1 case: 1 invalid.*stderr: Error: broken/s);
  expect(stderr).toContain('cases/one: the command did not finish normally (exit code 1)');
  expect(readFileSync(join(cwd, 'r.xml'), 'utf8')).toMatch(/<error .*stderr: Error: broken/s);
});

test('help and usage errors are finished runs', () => {
  const cases = job({
    'help/case.json': { args: ['--help'], exit: 0 },
    'usage/case.json': { args: ['inspect', '--unknown'], exit: 2 },
  });
  expect(malachi(['check', cases]).stdout).toBe('2 cases: 2 passed.\n');
});

test('where nodes cannot be detected, only a private copy is changed without --assume-stopped', () => {
  // The simulated system has no /dev/shm.
  const cwd = tempDirectory(tmpdir());
  cpSync(join(fixtures, 'incident'), cwd, { recursive: true });
  const args = ['settle', '.', '--metadata', 'metadata.json', '--apply', '--json'];
  writeFileSync(
    join(cwd, 'case.json'),
    JSON.stringify({ args, exit: 1, json: { summary: { trimmed: 1 } } }),
  );
  const options = { cwd, environment: { TEST_PLATFORM: 'darwin' } };
  expect(malachi(['check', '.'], options).stdout).toBe('1 case: 1 passed.\n');
  const direct = malachi(args, options);
  expect(direct.stderr.replaceAll('\n', ' ')).toContain(
    'Only if the node is stopped, add --assume-stopped',
  );
  expect(direct.status).toBe(4);
});
