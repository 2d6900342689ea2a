import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { failureLines } from '../../src/output/pages/check.js';
import { bareEnvironment, bin, malachi, parseResult } from '../helpers/cli/cli.js';
import { validateDocument, schemaViolations } from '../helpers/cli/schema.js';
import { fixtures, goldenRoot } from '../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';
import { treeState } from '../helpers/disk/tree-state.js';

interface JsonResult {
  cases: {
    name: string;
    status: string;
    exit?: { expected: number; found: number | null };
    differences?: { pointer: string; expected: unknown; found?: unknown }[];
  }[];
  errors: { path: string; code: string; message: string }[];
  summary: Record<string, number>;
}

/** Creates a directory of cases from a map of case name to case.json content. */
function casesOf(cases: Record<string, unknown>): string {
  const directory = tempDirectory();
  for (const [name, content] of Object.entries(cases)) {
    mkdirSync(join(directory, name), { recursive: true });
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    writeFileSync(join(directory, name, 'case.json'), text);
  }
  return directory;
}

const torn = join(goldenRoot, 'torn-payload');
const right = { args: ['inspect', '--json', torn], exit: 1, json: { summary: { torn: 1 } } };
const checkJson = (...args: string[]) => {
  const run = malachi(['check', '--json', ...args]);
  expect(schemaViolations(run.stdout)).toEqual([]);
  return { ...run, answer: parseResult<JsonResult>(run.stdout) };
};

test('passes the bundled cases without modifying the fixtures', () => {
  const before = treeState(fixtures);
  const { status, stdout, stderr } = malachi(['check', fixtures]);
  expect(stdout).toMatch(/^\d+ cases: \d+ passed\.\n$/);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(treeState(fixtures)).toEqual(before);
});

test('the bundled cases match the case schema', () => {
  const names = readdirSync(join(fixtures, 'cases'), { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => name.endsWith('case.json'));
  expect(files.length).toBeGreaterThan(20);
  for (const name of files) {
    const document: unknown = JSON.parse(readFileSync(join(fixtures, 'cases', name), 'utf8'));
    expect(validateDocument('case', document)).toEqual([]);
  }
});

describe('exit codes', () => {
  test('exits 0 if every case passes', () => {
    const { status, answer } = checkJson(casesOf({ a: right, 'deep/down/b': right }));
    expect(status).toBe(0);
    expect(answer.cases.map(({ name }) => name)).toEqual(['a', 'deep/down/b']);
    expect(answer.summary).toEqual({
      cases: 2,
      passed: 2,
      failed: 0,
      invalid: 0,
      updated: 0,
      skipped: 0,
    });
  });

  test('exits 1 and reports the pointer, expected value and actual value of a mismatch', () => {
    const wrong = { ...right, exit: 0, json: { summary: { torn: 2, files: 1 }, none: 1 } };
    const directory = casesOf({ right, wrong });
    const { status, answer } = checkJson(directory);
    expect(status).toBe(1);
    expect(answer.cases[1]).toMatchObject({
      name: 'wrong',
      status: 'failed',
      exit: { expected: 0, found: 1 },
      differences: [
        { pointer: '/summary/torn', expected: 2, found: 1 },
        { pointer: '/none', expected: 1 },
      ],
    });
    const { stdout } = malachi(['check', directory]);
    expect(stdout).toBe(
      '2 cases: 1 passed and 1 failed.\n\n' +
        'failed wrong\n' +
        '  exit code: expected 0, found 1\n' +
        '  /summary/torn: expected 2, found 1\n' +
        '  /none: expected 1, found nothing\n',
    );
  });

  test('exits 1 if the output is not JSON', () => {
    const text = { ...right, args: ['inspect', torn] };
    const { status, answer } = checkJson(casesOf({ text }));
    expect(status).toBe(1);
    expect(answer.cases[0]?.differences?.[0]?.pointer).toBe('');
    expect(malachi(['check', casesOf({ text })]).stdout).toMatch(/Add\s+--json\s+to\s+"args"/);
  });

  test.each([
    ['invalid JSON', '{"args":', 'expected JSON'],
    ['no command', { args: [], exit: 0 }, '/args: expected a command, found an empty array'],
    ['a non-string argument', { args: ['inspect', 1], exit: 0 }, '/args/1: expected a string'],
    [
      'no exit code',
      { args: ['inspect'] },
      '/exit: expected an exit code (to record a new case, add --update)',
    ],
    [
      'a wrong exit code',
      { args: ['inspect'], exit: 256 },
      '/exit: expected a whole number from 0 to 255',
    ],
    ['an unknown key', { ...right, exits: 1 }, '/exits: expected one of the keys'],
    [
      'a path outside the temporary copy',
      { args: ['recover', '../x'], exit: 0 },
      '/args/1: expected a path',
    ],
    [
      'a node outside the temporary copy',
      { args: ['settle', '--node', 'a=/x'], exit: 0 },
      '/args/2: expected a path',
    ],
    [
      'a missing copy source',
      { ...right, copy: ['x'], args: ['inspect', 'x'] },
      '/copy: no such path',
    ],
  ])('exits 2 for a case with %s and runs the remaining cases', (_, invalid, message) => {
    const { status, stderr, answer } = checkJson(casesOf({ invalid, right }));
    expect(status).toBe(2);
    expect(stderr).toContain(message);
    expect(stderr.trimEnd()).not.toContain('\n');
    expect(answer.cases.map((one) => one.status)).toEqual(['invalid', 'passed']);
    expect(answer.errors[0]?.message).toContain(message);
  });

  test('exits 2 if the directory is missing, empty or has no matching case', () => {
    for (const args of [
      ['/no/such'],
      [tempDirectory()],
      [casesOf({ right }), '--filter', 'left'],
    ]) {
      const { status, stdout, stderr } = malachi(['check', ...args]);
      expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
      expect(stderr).toMatch(/^malachi: .+\n$/);
    }
  });

  test('exits 4 rather than overwrite a file that is not a report', () => {
    const directory = casesOf({ right });
    const report = join(directory, 'right', 'case.json');
    const before = readFileSync(report, 'utf8');
    const { status, stderr } = malachi(['check', directory, '--junit', report]);
    expect(status).toBe(4);
    expect(stderr).toContain('is not an XML report');
    expect(readFileSync(report, 'utf8')).toBe(before);
  });

  test('exits 3 for an unreadable case and runs the remaining cases', () => {
    const directory = casesOf({ right });
    mkdirSync(join(directory, 'odd', 'case.json'), { recursive: true });
    const { status, answer } = checkJson(directory);
    expect(status).toBe(3);
    expect(answer.errors).toMatchObject([{ path: join(directory, 'odd'), code: 'EISDIR' }]);
    expect(answer.summary).toMatchObject({ passed: 1, invalid: 1 });
  });
});

test('--filter selects cases by substring', () => {
  const { answer } = checkJson(casesOf({ 'a/one': right, 'b/two': right }), '--filter', 'b/');
  expect(answer.cases.map(({ name }) => name)).toEqual(['b/two']);
});

test('runs nested and linked cases of several directories once, and reports a broken link', () => {
  const top = casesOf({ 'x/a': right, 'x/a/b': right, 'y/c': right, 'z/d': right });
  const links = { 'x/0': 'a', 'x/d': '../z/d', 'x/up': '..', 'y/a': '../x/a', 'y/gone': 'none' };
  for (const [link, target] of Object.entries(links)) symlinkSync(target, join(top, link));
  const { status, stderr, answer } = checkJson(join(top, 'x'), join(top, 'y'));
  expect(answer.cases.map(({ name }) => name)).toEqual(
    ['x/a', 'x/a/b', 'x/d', 'y/c'].map((name) => join(top, name)),
  );
  expect(status).toBe(2);
  expect(stderr).toContain('y/gone: broken link to none');
});

test('combines filters, counts skipped cases and reports a filter without a match', () => {
  const filters = ['--filter=a', '--filter=b', '--filter=z'];
  const run = malachi(['check', casesOf({ a: right, b: right, c: right }), ...filters]);
  expect(run).toMatchObject({ status: 2, stdout: '2 cases: 2 passed; 1 skipped by --filter.\n' });
  expect(run.stderr).toContain('a case with "z" in its name');
});

test('--update rewrites only the values that differ, and adopts no error or missing key', () => {
  const textOf = (exit: number, files: string): string =>
    `{ "args": ${JSON.stringify(right.args)},\n\t"exit": ${exit}, "json": {"files": ${files}} }\n`;
  const directory = casesOf({
    a: textOf(0, '[{"classification":"rot"}, {"classification":"rot"}]'),
    b: { args: ['inspect', 'missing'], exit: 0 },
    c: { ...right, json: { summary: { corrupt: 1 } } },
  });
  const { answer } = checkJson(directory, '--update');
  expect(answer.cases.map(({ status }) => status)).toEqual(['updated', 'failed', 'failed']);
  expect(readFileSync(join(directory, 'a/case.json'), 'utf8')).toBe(
    textOf(1, '[{"classification":"torn"}]'),
  );
  const { stdout } = malachi(['check', directory]);
  expect(stdout).toContain('1 passed and 2 failed');
  expect(stdout).toContain('"corrupt" in text output is "damaged" in JSON');
});

test('--update saves no temporary path or time', () => {
  const directory = tempCopy(join(fixtures, 'incident'));
  const args = ['settle', '.', '--metadata', 'metadata.json', '--json', '--apply', '--yes'];
  const text = JSON.stringify({ args, exit: 0, json: { run: { id: '' } } });
  writeFileSync(join(directory, 'case.json'), text);
  const { status, stdout } = malachi(['check', directory, '--update']);
  expect(status).toBe(1);
  expect(stdout).toMatch(/not updated: \/run\/id changes between runs/);
  expect(readFileSync(join(directory, 'case.json'), 'utf8')).toBe(text);

  // The elements of an empty list are recorded without such keys.
  writeFileSync(
    join(directory, 'case.json'),
    JSON.stringify({ args, exit: 0, json: { results: [] } }),
  );
  expect(malachi(['check', directory, '--update']).stdout).toContain('1 updated');
  expect(malachi(['check', tempCopy(directory)]).stdout).toContain('1 passed');
});

test('warns of a case without log files, and does not update it', () => {
  const args = ['inspect', '--json', 'data'];
  const directory = casesOf({ a: { ...right, args }, b: { args: ['explain', 'torn'], exit: 0 } });
  mkdirSync(join(directory, 'a/data/t-r0-s0'), { recursive: true });
  writeFileSync(join(directory, 'a/data/t-r0-s0/SEALED'), '');
  const before = treeState(directory);
  const { status, stderr } = checkJson(directory, '--update');
  expect(status).toBe(1);
  expect(stderr).toMatch(/^malachi: warning: a: the case has no log file: .*\.gitignore.*\n$/);
  expect(treeState(directory)).toEqual(before);
});

test.each([
  ['inspect', 1],
  ['recover', 4],
])('a case of %s exits %i with a stale lock in its data', (command, exit) => {
  const directory = tempCopy(join(fixtures, 'incident'));
  symlinkSync('{"pid":1,"host":"elsewhere"}', join(directory, 'n3/malachi-toolkit.lock.1'));
  const args = [command, 'n3'];
  writeFileSync(join(directory, 'case.json'), JSON.stringify({ args, exit }));
  expect(malachi(['check', directory])).toMatchObject({ status: 0, stderr: '' });
});

test('writes a JUnit report to a new directory or an empty file', () => {
  const directory = casesOf({ right });
  writeFileSync(join(directory, 'empty'), '');
  for (const name of ['empty', 'new/deep/report.xml']) {
    expect(malachi(['check', directory, '--junit', join(directory, name)]).status).toBe(0);
    expect(readFileSync(join(directory, name), 'utf8')).toContain('tests="1"');
  }
});

test('compares integers above 2^53 exactly', () => {
  const past = join(goldenRoot, 'base-offset-past-2-53');
  const caseExpecting = (digits: string): string =>
    `{"args":["inspect","--json",${JSON.stringify(past)}],"exit":0,"json":{"files":[{"next_offset":${digits}}]}}`;
  const directory = casesOf({
    right: caseExpecting('9007199254740998'),
    wrong: caseExpecting('9007199254740999'),
  });
  const { answer, stdout } = checkJson(directory);
  expect(answer.cases.map((one) => one.status)).toEqual(['passed', 'failed']);
  expect(stdout).toContain('"expected": 9007199254740999,\n          "found": 9007199254740998');
});

test('runs a writing command in a temporary copy and removes the copy', () => {
  const directory = casesOf({
    outer: { args: ['check', 'cases', '--junit', 'report.xml'], exit: 0, copy: ['../inner/cases'] },
    'inner/cases/right': right,
  });
  const before = treeState(directory);
  const temporary = tempDirectory();
  const environment = { TMPDIR: temporary };
  const { status } = malachi(['check', directory, '--filter', 'outer'], { environment });
  expect(status).toBe(0);
  expect(treeState(directory)).toEqual(before);
  expect(readdirSync(temporary)).toEqual([]);
});

test('terminates when a case runs itself recursively', () => {
  const directory = casesOf({ 'a/b': { args: ['check', '.'], exit: 0 } });
  expect(malachi(['check', directory]).status).toBe(1);
});

test('rejects cases with NUL bytes or excessive nesting and runs the remaining cases', () => {
  const deep = `{"args":["inspect"],"exit":2,"json":${'['.repeat(50_000)}${']'.repeat(50_000)}}`;
  const directory = casesOf({ nul: { args: ['inspect', 'a\0b'], exit: 2 }, deep, right });
  const { status, answer } = checkJson(directory);
  expect(status).toBe(2);
  expect(answer.cases.map((one) => `${one.name} ${one.status}`)).toEqual([
    'deep invalid',
    'nul invalid',
    'right passed',
  ]);
});

test('names the changed elements of a list in text, JSON and JUnit', () => {
  const files = [{ segment: 'gone' }, { classification: 'torn', records: 999 }];
  const json = { files, errors: [], gaps: [] };
  const directory = casesOf({ a: { ...right, json }, b: { ...right, json: { files: [] } } });
  const report = join(tempDirectory(), 'report.xml');
  const { stdout } = malachi(['check', directory, '--junit', report]);
  expect(stdout).toMatch(
    /failed a\n {2}\/files\/0: removed \{"segment":"gone"\}\n {2}\/files\/0\/records: expected 999, found \d+\n/,
  );
  expect(stdout).toMatch(/failed b\n {2}\/files\/0: added \{"path":/);
  const xml = readFileSync(report, 'utf8');
  expect(xml).toContain('message="/files/0: removed {&quot;segment&quot;:&quot;gone&quot;}"');
  expect(xml).toContain('message="/files/0: added {&quot;path&quot;:');
  expect(checkJson(directory).answer.cases.map(({ differences }) => differences)).toMatchObject([
    [
      {
        pointer: '/files',
        expected: files,
        changes: [
          { change: 'removed', pointer: '/files/0', expected: { segment: 'gone' } },
          { change: 'modified', pointer: '/files/0/records', expected: 999 },
        ],
      },
    ],
    [{ changes: [{ change: 'added', pointer: '/files/0', found: { classification: 'torn' } }] }],
  ]);
});

test('shows where two long strings differ', () => {
  const [expected, found] = ['wanted', 'found'].map((end) => 'a'.repeat(300) + end);
  const differences = [{ pointer: '/path', expected, found }];
  expect(failureLines({ name: 'a', status: 'failed', elapsedMs: 0, differences })).toEqual([
    `/path: expected "…${'a'.repeat(40)}wanted", found "…${'a'.repeat(40)}found"`,
  ]);
});

test('records new cases, which then pass in another directory and detect a change', () => {
  const inspect = ['inspect', '--json', 'data'];
  const directory = casesOf({
    empty: { args: inspect, exit: 1, json: {} },
    json: { args: inspect },
    text: { args: ['inspect', 'data'] },
    usage: { args: ['inspect', '--no-such-flag'] },
  });
  for (const name of ['empty', 'json', 'text'])
    cpSync(torn, join(directory, name, 'data'), { recursive: true });
  const caseOf = (name: string): unknown =>
    JSON.parse(readFileSync(join(directory, name, 'case.json'), 'utf8'));

  expect(checkJson(directory, '--update').answer.cases).toMatchObject([
    { status: 'updated', exit: { expected: 1, found: 1 } },
    { status: 'updated', new_exit: 1 },
    { status: 'updated', new_exit: 1 },
    { status: 'failed', new_exit: 2, not_updated: 'only the exit codes 0, 1 and 4 are adopted' },
  ]);
  expect(caseOf('json')).toMatchObject({ exit: 1, json: { summary: { torn: 1 } } });
  expect(caseOf('empty')).toEqual(caseOf('json'));
  expect(caseOf('text')).toEqual({ args: ['inspect', 'data'], exit: 1 });

  const moved = tempCopy(directory);
  writeFileSync(join(moved, 'empty/data/00000000000000000000.log'), 'garbage');
  expect(checkJson(moved).answer.cases.map(({ status }) => status)).toEqual([
    'failed',
    'passed',
    'passed',
    'invalid',
  ]);
});

describe('the JUnit report', () => {
  const wrong = { ...right, json: { files: [{ path: '<\u0001"&\ud800>' }] } };

  test.each([
    ['a filter without a match', ['.', '--filter=right', '--filter=none'], '&quot;none&quot;'],
    ['a missing directory', ['missing'], 'no such directory'],
    ['an invalid value', ['.', '--timeout', 'soon'], '--timeout'],
    ['an unknown option', ['.', '--unknown'], 'unknown option'],
    ['no directory', [], 'missing required argument'],
  ])('replaces a passing report after %s', (_, args, message) => {
    const cwd = casesOf({ right });
    expect(malachi(['check', '.', '--junit', 'report.xml'], { cwd }).status).toBe(0);
    expect(malachi(['check', ...args, '--junit', 'report.xml'], { cwd }).status).toBe(2);
    const xml = readFileSync(join(cwd, 'report.xml'), 'utf8');
    expect(xml).toContain('errors="1"');
    expect(xml).toMatch(new RegExp(`<error message="[^"]*${message}`));
    expect(tagsBalance(xml)).toBe(true);
  });

  test('shows an error if the run is killed', async () => {
    const report = join(tempDirectory(), 'report.xml');
    const args = [
      bin,
      'check',
      casesOf({ a: { ...right, exit: 0 } }),
      '--update',
      '--junit',
      report,
    ];
    const child = spawn(process.execPath, args, { env: bareEnvironment, stdio: 'ignore' });
    await expect.poll(() => existsSync(report), { interval: 10 }).toBe(true);
    child.kill('SIGTERM');
    await once(child, 'close');
    expect(readFileSync(report, 'utf8')).toContain('<error message="malachi check did not finish"');
  });

  test('is well-formed, matches the results and is replaced by the next run', () => {
    const directory = casesOf({ right, wrong, broken: '{' });
    const report = join(tempDirectory(), 'report.xml');
    expect(malachi(['check', directory, '--junit', report]).status).toBe(2);
    const xml = readFileSync(report, 'utf8');
    expect(xml).toMatch(
      /^<\?xml version="1.0" encoding="UTF-8"\?>\n<testsuites tests="3" failures="1" errors="1"/,
    );
    expect(xml).not.toMatch(/[\u0000-\u0008\u000b\u000c\u000e-\u001f]/);
    expect(xml).toMatch(/name="right" time="[\d.]+"\/>/);
    expect(xml).toMatch(
      /name="wrong" time="[\d.]+">\n +<failure message="\/files\/0\/path: expected /,
    );
    expect(xml).toMatch(/name="broken" time="[\d.]+">\n +<error message="[^"]*expected JSON/);
    expect(tagsBalance(xml)).toBe(true);
    expect(malachi(['check', directory, '--filter', 'right', '--junit', report]).status).toBe(0);
    expect(readFileSync(report, 'utf8')).toContain('<testsuites tests="1" failures="0" errors="0"');
    expect(existsSync(`${report}.malachi-tmp`)).toBe(false);
  });
});

/** Checks that tags are balanced and that the text contains no unescaped `<` or `&`. */
function tagsBalance(xml: string): boolean {
  const open: string[] = [];
  const body = xml.replace(/^<\?xml [^?]*\?>/, '');
  const rest = body.replace(
    /<(\/?)([a-z]+)((?: [a-z]+="[^"<]*")*)(\/?)>/g,
    (_, close, name, _a, self) => {
      if (close === '/') {
        if (open.pop() !== name) open.push('unbalanced');
      } else if (self !== '/') open.push(String(name));
      return '';
    },
  );
  return open.length === 0 && !rest.includes('<') && !/&(?!(amp|lt|gt|quot);)/.test(xml);
}

test('passes a case that inspects a copy of a golden fixture', () => {
  const copy = tempCopy(torn);
  expect(malachi(['check', casesOf({ a: { args: ['inspect', copy], exit: 1 } })]).status).toBe(0);
});

test.runIf(process.platform === 'linux')('exits 3 if it cannot spawn a process', () => {
  // Node needs some descriptors itself. Try several limits to find one at which only spawn fails.
  const cases = casesOf({ a: right });
  const runs = [19, 20, 21, 22, 23, 24, 26].map((limit) => {
    const line = `ulimit -n ${limit}; exec "$@"`;
    const args = [process.execPath, bin, 'check', cases];
    return spawnSync('sh', ['-c', line, 'sh', ...args], { encoding: 'utf8', env: bareEnvironment });
  });
  const unable = runs.find(({ stderr }) => stderr.includes('could not be started'));
  expect(unable?.status).toBe(3);
  expect(unable?.stderr).toMatch(/^malachi: .*: a process could not be started: .*EMFILE\n$/);
});

test('updates a case that keeps its inventories in a folder', () => {
  const args = [
    'plan-overrun',
    '--json',
    '--metadata',
    'metadata.json',
    '--inventory',
    'saved/all.json',
  ];
  const directory = casesOf({ a: { args, exit: 1, json: { unsettled: 99 } } });
  cpSync(join(fixtures, 'incident/metadata.json'), join(directory, 'a/metadata.json'));
  cpSync(
    join(fixtures, 'released/documents/4bbea59b-inventory.json'),
    join(directory, 'a/saved/all.json'),
  );
  expect(checkJson(directory, '--update')).toMatchObject({
    stderr: '',
    answer: { cases: [{ status: 'updated' }] },
  });
});

test('honors a timeout that is too long for one timer of Node.js', () => {
  const cwd = casesOf({ help: { args: ['inspect', '--help'], exit: 0 } });
  expect(malachi(['check', '.', '--timeout', '30d'], { cwd })).toMatchObject({
    status: 0,
    stderr: '',
  });
});
