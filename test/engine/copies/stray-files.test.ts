import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { isContainedIn, isStrayName } from '../../../src/engine/copies/stray-files.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { RECORD_BYTES, recordsOf } from '../../helpers/cli/small-cluster.js';

test('any unknown name that starts with a base offset is stray', () => {
  const stray = ['', '.log~', '.log.1', '.1.log.gz', '.log-2026-01-05T03', '.log.tmp', '.idx.bak'];
  const known = [
    '.log',
    '.idx',
    '.log.rewrite',
    '.manifest.tmp',
    '.log.malachi-new',
    '.idx.malachi-tmp',
  ];
  expect([...stray, ...known].filter((end) => isStrayName('0'.repeat(20) + end))).toEqual(stray);
  expect(['1.log.1', 'notes.txt'].filter(isStrayName)).toEqual([]);
});

test.each([
  ['the same bytes', recordsOf(0, 5), true],
  ['a prefix', recordsOf(0, 2), true],
  ['preallocated space', Buffer.concat([recordsOf(0, 5), Buffer.alloc(999)]), true],
  ['a torn tail', recordsOf(0, 6).subarray(0, -9), true],
  ['a corrupt record', recordsOf(0, 5).fill(7, 0, RECORD_BYTES), true],
  ['one more record', recordsOf(0, 6), false],
  ['other records at the same offsets', recordsOf(0, 2, 'new'), false],
  ['compressed data', gzipSync(recordsOf(0, 5)), false],
])('compares a log with a file that has %s', (_, stray, expected) => {
  expect(isContainedIn(memorySource(stray), memorySource(recordsOf(0, 5)))).toBe(expected);
});
