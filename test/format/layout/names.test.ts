import { deflateSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { isForeignName, originalSegmentOf } from '../../../src/format/layout/names.js';
import { backupMark } from '../../../src/policy/volumes/directory-names.js';

const encoded = (...bytes: number[]) => Buffer.from([131, ...bytes]).toString('base64url');

test.each([
  ['the ID {{"a b", 0}, 1}', 'g2gCaAJtAAAAA2EgYmEAYQE', true],
  ['an integer', encoded(97, 1), true],
  ['a bitstring, which cannot be verified', encoded(104, 1, 77, 0, 0, 0, 1, 3, 32), true],
  ['an invalid tag', encoded(104, 1, 0), false],
  ['only the version', encoded(), false],
  ['a truncated term', encoded(104, 2, 97, 1), false],
  ['a list that claims four billion elements', encoded(108, 255, 255, 255, 255), false],
  ['a byte after the term', encoded(97, 1, 0), false],
  ['a compressed term', encoded(80, 0, 0, 0, 1, ...deflateSync(Buffer.of(106))), false],
  ['unused bits that are set', 'g2gCaAJtAAAAA2EgYmEAYQF', false],
  ['padding', 'g2gCaAJtAAAAA2EgYmEAYQE=', false],
  ['a backup of an ID', 'g2gCaAJtAAAAA2EgYmEAYQE-bak', false],
  ['a suffix that Base64 decoding ignores', 'g2gCaAJtAAAAA2EgYmEAYQE~', false],
  ['a word', 'gzip', false],
])('whether a name is an encoded ID: %s', (_, name, expected) => {
  expect(isForeignName(name)).toBe(expected);
});

test.each([
  ...['gw-events', 'gym', 'g2-events', 'g2g', 'g3Api', 'g1Api', 'g_', 'g'],
  ...['a.b', '.hidden', '...', '-', 'a-r0-s1', 'a-r0-s1.bak', 'bak', 'new', '20270102'],
])('recognizes the saved copies of the topic %s', (topic) => {
  const segment = `${topic}-r0-s1`;
  expect(originalSegmentOf(segment)).toBeNull();
  // Base64 depends on the length modulo 4.
  for (const suffix of ['-bak', '-bak1', '_saved', '-backup', '.bak', 'old', '~']) {
    const name = segment + suffix;
    expect([originalSegmentOf(name), backupMark(name, segment)], name).toEqual([segment, 'word']);
  }
});
