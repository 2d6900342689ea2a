import { expect, test } from 'vitest';
import { entryHash } from '../../src/format/raft/entry-hash.js';

const hashOf = (term: string) => entryHash(Buffer.from(`83${term.replaceAll(' ', '')}`, 'hex'));

/** A salvage writes wide encodings. A member that receives the entry stores the shortest ones. */
const ENCODINGS = {
  zero: ['61 00', '62 00000000', '6e 00 00'],
  five: ['61 05', '62 00000005', '6e 08 00 0500000000000000'],
  'minus five': ['62 fffffffb', '6e 01 01 05'],
  '2^31': ['6e 04 00 00000080', '6e 08 00 0000008000000000'],
  '2^32 + 5': ['6e 05 00 0500000001', '6e 08 00 0500000001000000'],
  '2^40 + 5': ['6e 06 00 050000000001', '6e 08 00 0500000000010000'],
  'the empty list': ['6a', '6c 00000000 6a'],
};

test.each(Object.entries(ENCODINGS))('every encoding of %s has the same hash', (_, terms) => {
  expect(new Set(terms.map(hashOf)).size).toBe(1);
});

test('different values have different hashes', () => {
  const values = Object.values(ENCODINGS);
  expect(new Set(values.flat().map(hashOf)).size).toBe(values.length);
});
