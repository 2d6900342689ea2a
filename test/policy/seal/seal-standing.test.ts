import { describe, expect, test } from 'vitest';
import { needAtSeal } from '../../../src/policy/model/need.js';
import type { ScannedLogFile, Seal } from '../../../src/policy/seal/seal-decision.js';
import {
  standingOfScannedCopy,
  standingOfSegment,
  standingOfSize,
  UNKNOWN_COPY,
  unreachedSegment,
  type CopyAtSeal,
  type SegmentStanding,
} from '../../../src/policy/seal/seal-standing.js';

/** Eight records of 10 bytes, from offset 100 on. */
const seal: Seal = { startOffset: 100n, endOffset: 108n, byteSize: 80n };

function file(records: number, more: Partial<ScannedLogFile> = {}): ScannedLogFile {
  const below = Math.min(records, 8);
  return {
    name: '00000000000000000100.log',
    baseOffset: 100n,
    records,
    sizeBytes: records * 10,
    validBytes: records * 10,
    recordsBelowEnd: below,
    bytesBelowEnd: below * 10,
    classification: 'clean',
    framesBeyond: 0,
    format: 'record',
    logicalBytes: more.validBytes ?? records * 10,
    logicalBytesBelowEnd: more.bytesBelowEnd ?? below * 10,
    ...more,
  };
}

const rot = { classification: 'rot', sizeBytes: 95 } as const;
const settled = { endOffset: 108n, records: 8n, byteSize: 80n };

function needsOf({ copies, reached }: SegmentStanding): string[] {
  return [...copies.values()].map(({ standing }) => needAtSeal(standing, reached));
}

describe('standingOfScannedCopy', () => {
  test.each([
    ['exactly the sealed records', [file(8)], null, 'good', 8n],
    ['an overrun', [file(9)], null, 'good_after_settle', 8n],
    [
      'a blank tail',
      [file(8, { classification: 'blank', sizeBytes: 200 })],
      null,
      'good_after_settle',
      8n,
    ],
    ['trailing garbage', [file(8, rot)], null, 'good_after_settle', 8n],
    ['trailing garbage and a SETTLED marker', [file(8, rot)], settled, 'good', 8n],
    [
      'a marker of another seal',
      [file(8, rot)],
      { ...settled, endOffset: 109n },
      'good_after_settle',
      8n,
    ],
    ['one missing record', [file(7)], null, 'short', 7n],
    ['rot below the end', [file(5, rot)], null, 'damaged', 5n],
    ['a size mismatch', [file(8, { bytesBelowEnd: 81 })], null, 'damaged', null],
    ['no file', [], null, 'unknown', null],
  ] as const)('classifies a copy with %s', (_, files, marker, standing, records) => {
    expect(standingOfScannedCopy(files, seal, { settled: marker })).toMatchObject({
      standing,
      records,
      bySize: false,
    });
  });
});

test("trusts a node's SETTLED marker only if the sealed records are intact", () => {
  const byNode = { settled: null, settledByNode: true };
  const standings = [[file(8, rot)], [file(9)], [file(7)], [file(5, rot)]].map(
    (files) => standingOfScannedCopy(files, seal, byNode).standing,
  );
  expect(standings).toEqual(['good', 'good', 'short', 'damaged']);
  expect(standingOfSize(95n, seal, byNode).standing).toBe('good');
});

test('assumes the best case when only the size is known', () => {
  const at = (bytes: bigint | null): string => standingOfSize(bytes, seal, null).standing;
  expect([at(80n), at(81n), at(79n), at(0n), at(null)]).toEqual([
    ...['good', 'good_after_settle', 'short', 'missing', 'unknown'],
  ]);
  expect(standingOfSize(95n, seal, { settled }).standing).toBe('good');
  expect(standingOfSize(0n, { ...seal, endOffset: 100n, byteSize: 0n }, null).standing).toBe(
    'good',
  );
});

describe('standingOfSegment', () => {
  const segment = (...copies: CopyAtSeal[]) =>
    standingOfSegment(new Map(copies.map((copy, at) => [`n${at + 1}`, copy])));
  const short = standingOfScannedCopy([file(7)], seal, null);
  const past = standingOfScannedCopy([file(8, rot)], seal, null);
  const broken = standingOfScannedCopy([file(5, rot)], seal, null);
  const missing = standingOfSize(0n, seal, null);

  test('selects the only complete copy despite its trailing garbage', () => {
    const found = segment(past, short, broken, missing);
    expect(found).toMatchObject({ good: [], goodAfterSettle: ['n1'], reached: true });
    expect(found.best).toMatchObject({ replica: 'n1', records: 8n });
    expect(needsOf(found)).toEqual([...['settle', 'repair', 'repair', 'repair']]);
    expect(unreachedSegment('s', seal, found)).toBeNull();
  });

  test('preserves all copies and reports the best if none reaches the sealed length', () => {
    const found = segment(broken, short, missing, UNKNOWN_COPY);
    expect(unreachedSegment('s', seal, found)).toEqual({
      segment: 's',
      length: 8n,
      byteSize: 80n,
      unknown: ['n4'],
      best: { replica: 'n2', records: 7n, bytes: 70n },
    });
    expect(needsOf(found)).toEqual([...['keep', 'keep', 'keep', 'look']]);
  });

  test('reports nothing if no copy was checked', () => {
    expect(unreachedSegment('s', seal, segment(UNKNOWN_COPY, UNKNOWN_COPY))).toBeNull();
    expect(unreachedSegment('s', seal, segment(missing, missing))?.best).toBeNull();
  });
});
