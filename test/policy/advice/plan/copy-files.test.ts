import { expect, test } from 'vitest';
import { filesToInstall, isInstalled } from '../../../../src/policy/advice/plan/copy-files.js';

const file = (suffix: string, bytes: number, sha256 = `${bytes}`) => ({
  name: `00000000000000000000${suffix}`,
  bytes,
  sha256,
});
const [EMPTY_LOG, LOG] = [file('.log', 0), file('.log', 100)];
const [OLD_MANIFEST, MANIFEST] = [file('.manifest', 38, 'old'), file('.manifest', 38)];
const BEFORE = [file('.log', 200), OLD_MANIFEST];

test.each([
  ['omits a new manifest of an empty file', [EMPTY_LOG, MANIFEST], [EMPTY_LOG]],
  [
    'keeps a manifest that the plan does not write',
    [EMPTY_LOG, OLD_MANIFEST],
    [EMPTY_LOG, OLD_MANIFEST],
  ],
  ['keeps the manifest of a file with records', [LOG, MANIFEST], [LOG, MANIFEST]],
  ['keeps a removed copy removed', null, null],
])('%s', (_, after, installed) => {
  expect(filesToInstall({ before: BEFORE, after })).toEqual(installed);
});

test.each([
  ['as an earlier release left it', [EMPTY_LOG, MANIFEST], true],
  ['without the manifest', [EMPTY_LOG], true],
  ['with the old manifest', [EMPTY_LOG, OLD_MANIFEST], false],
  ['before the change', BEFORE, false],
])('recognizes whether a copy %s is the result of an earlier plan', (_, files, isResult) => {
  expect(isInstalled(files, { before: BEFORE, after: [EMPTY_LOG, MANIFEST] })).toBe(isResult);
});

test('does not take a manifest that the plan removes for its result', () => {
  const before = [EMPTY_LOG, MANIFEST];
  expect(isInstalled(before, { before, after: [EMPTY_LOG] })).toBe(false);
});
