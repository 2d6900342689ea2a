import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { readCase } from '../../src/operations/check/case-file.js';
import { malachi } from '../helpers/cli/cli.js';
import { STAMP } from '../helpers/cli/readme.js';
import { inShell } from '../helpers/cli/shell.js';
import { encodings } from '../helpers/clusters/encodings.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempCopy } from '../helpers/disk/temp.js';

const names = ['n1', 'n2', 'n3'];
const nodes = names.flatMap((name) => ['--node', `malachi@${name}=${name}`]);
const metadata = ['--metadata', 'metadata.json'];
let cwd = '';

beforeEach(() => {
  cwd = tempCopy(join(fixtures, 'incident'));
});

const spec = {
  copies: [{ path: 'events-r0-s0', records: [{ count: 2, value: 'v' }] }],
};
const kinds: readonly [string, () => string, (path: string) => string[]][] = [
  [
    'metadata',
    () => readFileSync(join(cwd, 'metadata.json'), 'utf8'),
    (path) => ['plan-overrun', ...nodes, '--metadata', path],
  ],
  [
    'an inventory of sizes',
    () => malachi(['inventory', ...nodes], { cwd }).stdout,
    (path) => ['plan-overrun', ...metadata, '--inventory', path],
  ],
  [
    'an inventory of records',
    () => malachi(['inventory', '--records', ...nodes], { cwd }).stdout,
    (path) => ['compare', ...metadata, '--inventory', path],
  ],
  [
    'a plan',
    () => malachi(['plan-overrun', ...nodes, ...metadata, '--json'], { cwd }).stdout,
    (path) => ['settle', ...nodes, '--plan', path],
  ],
  [
    'a cluster file',
    () => JSON.stringify({ nodes: { 'malachi@n1': 'n1' }, metadata: ['metadata.json'] }, null, 2),
    (path) => ['compare', '--cluster', path],
  ],
  ['a spec', () => JSON.stringify(spec, null, 2), (path) => ['fixture', path, '--out', 'made']],
];

test.each(kinds)('reads %s in every supported encoding', (kind, textOf, argsOf) => {
  const path = 'document.json';
  const text = textOf();
  const answer = (bytes: Buffer) => {
    writeFileSync(join(cwd, path), bytes);
    const { status, stdout, stderr } = malachi(argsOf(path), { cwd });
    return { status, stderr, stdout: stdout.replaceAll(STAMP, 'TIME') };
  };
  const plain = answer(Buffer.from(text));
  expect(plain.stdout).not.toBe('');
  for (const [name, encode] of Object.entries(encodings)) {
    if (kind === 'a spec') expect(inShell('rm -r made', cwd).status).toBe(0);
    expect([name, answer(encode(text))]).toEqual([name, plain]);
  }
});

test.each(Object.entries(encodings))('reads a case encoded as %s', (_, encode) => {
  const path = join(cwd, 'case.json');
  writeFileSync(path, encode(JSON.stringify({ args: ['explain', 'torn'], exit: 0 }, null, 2)));
  expect(readCase(nodeDisk, path, () => []).args).toEqual(['explain', 'torn']);
});

test('accepts a metadata glob followed by a directory argument', () => {
  const original = readFileSync(join(cwd, 'metadata.json'), 'utf8');
  const topics = (JSON.parse(original) as { topics: object[] }).topics;
  mkdirSync(join(cwd, 'topics'));
  for (const [at, topic] of topics.entries()) {
    writeFileSync(join(cwd, `topics/${at}.json`), JSON.stringify(topic));
  }
  copyFileSync(join(cwd, 'topics/0.json'), join(cwd, 'topics/again.json'));
  const plain = inShell('malachi diagnose . --metadata metadata.json --json', cwd);
  const many = inShell('malachi diagnose --metadata topics/*.json . --json', cwd);
  const command = /--metadata [^"]*?\.json(?= --segment| --partial|"| --apply| --running)/g;
  expect(many.status).toBe(plain.status);
  expect(many.stdout.replaceAll(command, '')).toBe(plain.stdout.replaceAll(command, ''));
});

describe('piped documents', () => {
  const line = `malachi diagnose ${nodes.join(' ')}`;
  const proposed = '--metadata metadata-2.json';

  test.each([
    ['a process substitution', `${line} --metadata <(cat metadata.json)`],
    ['stdin', `cat metadata.json | ${line} --metadata -`],
    ['stdin from a file', `${line} --metadata - <metadata.json`],
  ])('suggested commands use a file name in place of %s', (_, command) => {
    const { stdout, stderr } = inShell(command, cwd);
    expect(stderr).toContain('The commands below refer to piped input as metadata-2.json');
    expect(stdout).not.toContain('/dev/');
    const plain = inShell(`${line} --metadata metadata.json`, cwd);
    expect(stdout.replaceAll(proposed, '--metadata metadata.json')).toBe(plain.stdout);
  });
});

test('rejects a file that contains several inventories', () => {
  const text = malachi(['inventory', ...nodes], { cwd }).stdout;
  writeFileSync(join(cwd, 'two.json'), text + text);
  const { status, stderr } = malachi(['plan-overrun', ...metadata, '--inventory', 'two.json'], {
    cwd,
  });
  expect(stderr).toBe(
    'malachi: two.json: expected one inventory in a file, found 2: save each to a separate file and repeat --inventory\n',
  );
  expect(status).toBe(2);
});
