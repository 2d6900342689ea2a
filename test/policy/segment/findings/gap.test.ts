import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  extentOf,
  GapFinder,
  type FileExtent,
  type ScannedExtent,
} from '../../../../src/policy/segment/findings/logs.js';
import type { SegmentGap } from '../../../../src/policy/segment/model/copy-holding.js';

function gapsOf(files: readonly FileExtent[]): SegmentGap[] {
  const finder = new GapFinder('events-r0-s3');
  return files.flatMap((file) => finder.next(file) ?? []);
}

/** The extent of an intact file. */
function file(base: number, records: number): FileExtent {
  const nextOffset = BigInt(base + records);
  return { path: `${base}.log`, baseOffset: BigInt(base), nextOffset, lostUpTo: nextOffset };
}

test('reports a gap for a missing middle file', () => {
  expect(gapsOf([file(0, 5), file(10, 5)])).toEqual([
    {
      segment: 'events-r0-s3',
      kind: 'missing',
      first: 5n,
      last: 9n,
      after: '0.log',
      before: '10.log',
    },
  ]);
});

test('reports overlapping files', () => {
  const overlap = { kind: 'overlap', after: '0.log', before: '3.log' };
  expect(gapsOf([file(0, 5), file(3, 4)])).toMatchObject([{ ...overlap, first: 3n, last: 4n }]);
  // The enclosing file covers the offsets after the nested file.
  expect(gapsOf([file(0, 9), file(3, 2), file(9, 1)])).toMatchObject([
    { ...overlap, first: 3n, last: 4n },
  ]);
  // An empty file overlaps too, because appends would reuse those offsets.
  expect(gapsOf([file(0, 5), file(3, 0)])).toMatchObject([{ ...overlap, first: 3n, last: 4n }]);
});

test('reports no gap for a single file or contiguous files', () => {
  expect(gapsOf([file(7, 3)])).toEqual([]);
  expect(
    gapsOf([file(0, 5), file(5, 0), file(5, 2), file(7, 1)].filter((_, n) => n !== 1)),
  ).toEqual([]);
});

test('checks only the base offset of an unreadable file', () => {
  const unread = { ...file(5, 0), nextOffset: null };
  expect(gapsOf([file(0, 5), unread, file(20, 1)])).toEqual([]);
  expect(gapsOf([file(0, 4), unread])).toMatchObject([{ kind: 'missing', first: 4n, last: 4n }]);
  expect(gapsOf([file(0, 7), unread, file(20, 1)])).toMatchObject([{ kind: 'overlap', first: 5n }]);
});

describe('attributes as many offsets to a corrupt region as could fit in it', () => {
  const scanned = (fields: Partial<ScannedExtent>): FileExtent =>
    extentOf({
      path: '0.log',
      baseOffset: 0n,
      nextOffset: 2n,
      validBytes: 100,
      fileBytes: 100,
      beyond: null,
      ...fields,
    });
  const nothing = { lastOffset: null, endPosition: null };

  test.each<[string, Partial<ScannedExtent>, bigint]>([
    ['no corruption', {}, 2n],
    ['a partial record', { fileBytes: 101, beyond: nothing }, 3n],
    ['space for three records', { fileBytes: 100 + 3 * 39, beyond: nothing }, 5n],
    ['space for three records and a partial one', { fileBytes: 101 + 3 * 39, beyond: nothing }, 6n],
    [
      'frames found up to the end of the file',
      { fileBytes: 9000, beyond: { lastOffset: 8n, endPosition: 9000 } },
      9n,
    ],
    [
      'intact frames followed by a partial frame',
      { fileBytes: 9000, beyond: { lastOffset: 8n, endPosition: 8990 } },
      10n,
    ],
    ['only repeated offsets', { fileBytes: 139, beyond: { lastOffset: 1n, endPosition: 139 } }, 3n],
  ])('%s', (_, fields, upTo) => {
    const extent = scanned(fields);
    expect(extent.lostUpTo).toBe(upTo);
    expect(gapsOf([extent, file(Number(upTo), 1)])).toEqual([]);
    expect(gapsOf([extent, file(99, 1)])).toMatchObject([
      { kind: 'missing', first: upTo, last: 98n },
    ]);
  });
});

test('reports exactly the offsets in no file as missing and in several as overlapping', async () => {
  const layout = fc.uniqueArray(fc.tuple(fc.nat(30), fc.integer({ min: 1, max: 12 })), {
    selector: ([base]) => base,
    minLength: 1,
    maxLength: 6,
  });
  await fc.assert(
    fc.property(layout, (files) => {
      const sorted = files.toSorted(([a], [b]) => a - b);
      const gaps = gapsOf(sorted.map(([base, records]) => file(base, records)));
      const inFiles = (offset: number): number =>
        files.filter(([base, records]) => offset >= base && offset < base + records).length;
      const start = Math.min(...files.map(([base]) => base));
      const end = Math.max(...files.map(([base, records]) => base + records));
      for (let offset = start; offset < end; offset++) {
        const kinds = gaps
          .filter(({ first, last }) => first <= BigInt(offset) && BigInt(offset) <= last)
          .map(({ kind }) => kind);
        const held = inFiles(offset);
        const expected = held === 0 ? ['missing'] : held > 1 ? ['overlap'] : [];
        expect([...new Set(kinds)], `offset ${offset}`).toEqual(expected);
      }
    }),
  );
});
