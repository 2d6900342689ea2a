import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { parseCase } from '../../../src/operations/check/case-file.js';
import { inputPaths } from '../../../src/operations/check/case-inputs.js';
import { rejectLfsPointers } from '../../../src/operations/check/lfs-pointers.js';
import { malachi } from '../../helpers/cli/cli.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

const POINTER = `version https://git-lfs.github.com/spec/v1\noid sha256:${'a1'.repeat(32)}\nsize 205\n`;
const LOG = 'data/orders-r0-s0/00000000000000000000.log';

function treeOf(files: Record<string, string>): string {
  const root = tempDirectory();
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}

/** Searches the inputs of the case in `one/`. */
function search(root: string, args: string): void {
  const text = JSON.stringify({ args: args.split(' '), exit: 0 });
  const checkCase = parseCase('case.json', text, () => []);
  rejectLfsPointers(nodeDisk, inputPaths(nodeDisk, join(root, 'one'), checkCase));
}

test.each([
  ['a log file', 'inspect data', { [`one/${LOG}`]: POINTER }],
  ['a file with CRLF', 'inspect data', { [`one/${LOG}`]: POINTER.replaceAll('\n', '\r\n') }],
  ['a shared directory', 'inspect --node n1=../data', { [LOG]: POINTER }],
  ['a shared snapshot', 'settle --metadata=../now.json', { 'now.json': POINTER }],
  ['an archive', 'repair --donor backup.tgz', { 'one/backup.tgz': POINTER }],
  [
    'a directory of the cluster file',
    'inspect --cluster ../nodes.json',
    { 'nodes.json': '{"nodes": {"n1": "data"}}', [LOG]: POINTER },
  ],
])('finds a pointer in %s', (_, args, files) => {
  expect(() => search(treeOf(files), args)).toThrow('found a Git LFS pointer');
});

test.each([
  ['a log that only starts like a pointer', { [`one/${LOG}`]: `${POINTER}and more` }],
  ['the pointer of another case', { [`two/${LOG}`]: POINTER }],
  ['the pointer of a nested case', { 'one/two/case.json': '{}', [`one/two/${LOG}`]: POINTER }],
])('ignores %s', (_, files) => {
  expect(() => search(treeOf(files), 'dump data --key /')).not.toThrow();
});

test('follows links, and survives a cycle', () => {
  const root = treeOf({ 'one/case.json': '{}', [LOG]: POINTER });
  symlinkSync('.', join(root, 'data/a-cycle'));
  symlinkSync('../data', join(root, 'one/linked'));
  expect(() => search(root, 'inspect .')).toThrow('found a Git LFS pointer');
});

test('a case with a pointer is invalid, also for --update and in JUnit', () => {
  const text = JSON.stringify({ args: ['inspect', 'data'], exit: 0 });
  const root = treeOf({ 'one/case.json': text, [`one/${LOG}`]: POINTER, 'two/case.json': POINTER });
  const report = join(tempDirectory(), 'junit.xml');
  const { status, stdout } = malachi(['check', root, '--update', '--json', '--junit', report]);
  expect(status).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({ summary: { invalid: 2 } });
  expect(readFileSync(join(root, 'one/case.json'), 'utf8')).toBe(text);
  expect(readFileSync(report, 'utf8').match(/<error message="[^"]*git lfs pull/g)).toHaveLength(2);
});
