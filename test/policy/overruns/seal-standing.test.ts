import { describe, expect, test } from 'vitest';
import { needAtSeal } from '../../../src/policy/segment/model/need.js';
import type { Seal } from '../../../src/control-plane/seal.js';
import type { ScannedLogFile, SealOutcome } from '../../../src/policy/overruns/seal-decision.js';
import {
  standingOfScannedCopy,
  standingOfSegment,
  standingOfSize,
  standingOnceSettled,
  UNKNOWN_COPY,
  unreachedSegment,
  type SegmentStanding,
} from '../../../src/policy/overruns/seal-standing.js';
import type { CopyAtSeal, Standing } from '../../../src/policy/overruns/copy-at-seal.js';

/** Eight records of 10 bytes, from offset 100 on. */
const seal: Seal = { startOffset: 100n, endOffset: 108n, byteSize: 80n, lost: [] };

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

  const batch = { format: 'batch', sizeBytes: 30 } as const;
  const past = { baseOffset: 108n };

  test.each<[string, ScannedLogFile[], Standing, boolean]>([
    ['an empty file past the end', [file(8), file(0, past)], 'good', false],
    ['rot past the end', [file(8, rot)], 'good_after_settle', true],
    ['compressed batches', [file(8, batch)], 'good', false],
    ['an overrun in batches', [file(9, batch)], 'good_after_settle', false],
    ['a torn batch', [file(8, { ...batch, classification: 'torn' })], 'damaged', false],
    [
      'a corrupt batch file past the end',
      [file(8), file(0, { ...past, ...rot, ...batch })],
      'damaged',
      true,
    ],
  ])('classifies a copy with every record and %s', (_, files, standing, keepsRot) => {
    expect(standingOfScannedCopy(files, seal, null)).toMatchObject({ standing, keepsRot });
  });

  test('reports that an overrun stays if a marker confirms it', () => {
    const copy = standingOfScannedCopy([file(9)], seal, { settled });
    expect(copy).toMatchObject({ standing: 'good', keepsRot: true });
  });
});

test.each<[SealOutcome, number, number, Standing, bigint | null]>([
  ['trimmed', 9, 80, 'good', 8n],
  ['damaged', 7, 79, 'damaged', 7n],
  ['damaged', 8, 79, 'damaged', null],
  ['damaged', 7, 80, 'damaged', null],
  ['failed', 8, 80, 'unknown', null],
  ['refused', 8, 80, 'unknown', null],
])(
  'after the outcome %s, %i records in %i bytes are %s',
  (outcome, heldRecords, keptBytes, standing, records) => {
    expect(standingOnceSettled({ outcome, heldRecords, keptBytes }, seal)).toMatchObject({
      standing,
      records,
      bySize: false,
      keepsRot: false,
    });
  },
);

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
  expect(standingOfSize(79n, seal, null)).toMatchObject({ bySize: true, keepsRot: false });
  expect(standingOfSize(0n, { ...seal, endOffset: 100n, byteSize: 0n }, null).standing).toBe(
    'good',
  );
});

describe('standingOfSegment', () => {
  const segment = (...copies: CopyAtSeal[]) =>
    standingOfSegment(new Map(copies.map((copy, at) => [`n${at + 1}`, copy])));
  const copy = (standing: Standing, records: bigint | null, bytes: bigint): CopyAtSeal => ({
    standing,
    records,
    bytes,
    bySize: false,
    keepsRot: false,
  });
  const good = copy('good', 8n, 80n);
  const short = copy('short', 7n, 70n);
  const past = copy('good_after_settle', 8n, 95n);
  const broken = copy('damaged', 5n, 50n);
  const missing = copy('missing', 0n, 0n);

  test.each<[string, CopyAtSeal, CopyAtSeal]>([
    ['a settled copy to a larger overrun', good, past],
    ['an overrun to a larger damaged copy', past, copy('damaged', 7n, 99n)],
    ['more intact bytes', short, broken],
    ['more intact bytes before corruption', broken, copy('short', 1n, 10n)],
    [
      'a short copy of unknown length to other records',
      copy('short', null, 10n),
      copy('damaged', null, 99n),
    ],
    ['any records to an unknown copy', broken, UNKNOWN_COPY],
  ])('prefers %s', (_, better, worse) => {
    expect(segment(better, worse).best?.replica).toBe('n1');
    expect(segment(worse, better).best?.replica).toBe('n2');
  });

  test('prefers the first of equal copies', () => {
    expect(segment(good, good)).toMatchObject({ good: ['n1', 'n2'], best: { replica: 'n1' } });
  });

  test('does not report a segment whose only corruption follows the last record', () => {
    expect(unreachedSegment('s', seal, segment(short, copy('damaged', 8n, 80n)))).toBeNull();
  });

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

  test.each([
    [[100n, 100n, 100n], false],
    [[100n, 100n, 90n], false],
    [[100n, 90n], true],
    [[80n, 80n, 80n], true],
    [[70n, 70n, 70n], true],
  ])('whether copies of %s bytes lack records of an 80-byte seal', (sizes, expected) => {
    const copies = sizes.map((bytes) => copy('damaged', null, bytes));
    expect(unreachedSegment('s', seal, segment(...copies)) !== null).toBe(expected);
  });

  test('reports nothing if no copy was checked', () => {
    expect(unreachedSegment('s', seal, segment(UNKNOWN_COPY, UNKNOWN_COPY))).toBeNull();
    expect(unreachedSegment('s', seal, segment(missing, missing))?.best).toBeNull();
  });
});
